package io.mooring.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class Crc32cChainTest {

  @Test
  void partsHaveTheCrcOfTheirConcatenation() {
    Random random = new Random(1);
    CRC32C whole = new CRC32C();
    Crc32cChain chain = new Crc32cChain();
    for (int i = 0; i < 300; i++) {
      byte[] part = new byte[random.nextInt(i % 20 == 0 ? 100_000 : 200)];
      random.nextBytes(part);
      whole.update(part);
      CRC32C crc = new CRC32C();
      crc.update(part);
      chain.append((int) crc.getValue(), part.length);
      assertThat(chain.value()).isEqualTo((int) whole.getValue());
    }
  }
}
