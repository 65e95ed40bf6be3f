package io.mooring.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyEscaperTest {

  @Test
  void readableTextStaysAndAllElseIsEncoded() {
    assertThat(KeyEscaper.of("/config/größe \"a\"")).isEqualTo("/config/größe \"a\"");
    assertThat(KeyEscaper.of("100%\n" + Character.toString(0x202e)))
        .isEqualTo("100%25%0A%E2%80%AE");
    assertThat(KeyEscaper.of(ByteString.fromHex("2fff00c3"))).isEqualTo("/%FF%00%C3");
  }

  @Test
  void aLongKeyIsCutAndMarked() {
    String longest = "k".repeat(KeyEscaper.MAX_BYTES);
    assertThat(KeyEscaper.of(longest)).isEqualTo(longest);
    assertThat(KeyEscaper.of(longest + "k")).isEqualTo(longest + "%...");
  }

  @Test
  void anyBytesCanBeRestored() {
    Random random = new Random(1);
    for (int i = 0; i < 5000; i++) {
      byte[] key = new byte[random.nextInt(6)];
      random.nextBytes(key);
      assertThat(decode(KeyEscaper.of(ByteString.copyFrom(key)))).isEqualTo(key);
    }
  }

  private static byte[] decode(String text) {
    String[] parts = text.split("%", -1);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.writeBytes(parts[0].getBytes(UTF_8));
    for (int i = 1; i < parts.length; i++) {
      bytes.write(HexFormat.fromHexDigits(parts[i], 0, 2));
      bytes.writeBytes(parts[i].substring(2).getBytes(UTF_8));
    }
    return bytes.toByteArray();
  }
}
