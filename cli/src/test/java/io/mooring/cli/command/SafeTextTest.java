package io.mooring.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.Test;

class SafeTextTest {

  @Test
  void printableTextStaysAsItIs() {
    for (String text : new String[] {"", "a b", "{\"a\":\"b\\n\"}", "donn\u00e9es \ud83d\ude00"}) {
      assertThat(SafeText.of(text)).isEqualTo(text);
    }
  }

  @Test
  void whatATerminalWouldObeyIsEscaped() {
    assertThat(SafeText.of("a\u001b[2J\r\n\t\\")).isEqualTo("\"a\\x1b[2J\\r\\n\\t\\\\\"");
    assertThat(SafeText.of("\u009b\u202e")).isEqualTo("\"\\xc2\\x9b\\xe2\\x80\\xae\"");
    assertThat(SafeText.message("a\n\u001b\"")).isEqualTo("a\n\\x1b\"");
  }

  @Test
  void bytesThatAreNoUtf8AreEscapedOneByOne() {
    byte[] bytes = {'a', (byte) 0xff, 0, (byte) 0xc3, (byte) 0xa9, (byte) 0xe2, (byte) 0x80};
    assertThat(SafeText.of(bytes)).isEqualTo("\"a\\xff\\x00\u00e9\\xe2\\x80\"");
  }

  @Test
  void jsonIsSafeAndStillSaysTheSame() {
    JsonObject object = new JsonObject().put("a", "\u001b\u009b\u202e\udb40\udc01\u00e9");
    assertThat(SafeText.json(object)).matches("[ -~\u00e9]+");
    assertThat(new JsonObject(SafeText.json(object))).isEqualTo(object);
  }

  @Test
  void aTextNeverLooksLikeTheEscapesOfAnother() {
    assertThat(SafeText.of(SafeText.of("\n"))).isEqualTo("\"\\\"\\\\n\\\"\"");
  }
}
