package io.mooring.api.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EngineOptionTest {

  private static final EngineOption<Long> CACHE = EngineOption.bytes("cache", "", 1024, 3L << 30);

  @Test
  void bytesMayHaveAUnit() {
    assertThat(CACHE.parse("1025")).isEqualTo(1025);
    assertThat(CACHE.parse("2 MiB")).isEqualTo(2L << 20);
    assertThat(CACHE.parse("3Gi")).isEqualTo(3L << 30);
    assertRefused(CACHE, "2MB", "must be a whole number of bytes, optionally with the unit KiB");
    assertRefused(CACHE, "", "must be a whole number of bytes");
  }

  @Test
  void aValueOutOfRangeIsRefusedEvenIfItOverflowsIntoIt() {
    assertRefused(CACHE, "1023", "must be from 1KiB to 3GiB");
    assertRefused(CACHE, "17179869185GiB", "must be from 1KiB to 3GiB");
    EngineOption<Long> jobs = EngineOption.number("jobs", "", -1, 4);
    assertThat(jobs.parse("-1")).isEqualTo(-1);
    assertRefused(jobs, "18446744073709551617", "must be from -1 to 4");
    assertRefused(jobs, "1.5", "must be a whole number");
  }

  @Test
  void wordsHaveAnyCase() {
    assertThat(EngineOption.oneOf("kind", "", "lz4", "zstd").parse("ZSTD")).isEqualTo("zstd");
    assertThat(EngineOption.bool("on", "").parse("True")).isTrue();
    assertRefused(EngineOption.bool("on", ""), "maybe", "must be one of true, false");
  }

  @Test
  void aNameThatUsersCouldNotWriteIsRefused() {
    assertThatIllegalArgumentException().isThrownBy(() -> EngineOption.bool("a.b", ""));
  }

  @Test
  void aConfigurationHasTheOptionsThatWereSet() {
    EngineConfig config = new EngineConfig(Path.of("."), e -> {}, new PinRegistry(), 1, 2, 3);
    assertThat(config.option(CACHE)).isEmpty();
    assertThat(config.syncs()).isTrue();
    assertThat(config.withOptions(Map.of("cache", "1MiB")).option(CACHE)).contains(1L << 20);
  }

  private static void assertRefused(EngineOption<?> option, String text, String rule) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> option.parse(text))
        .withMessageStartingWith(rule);
  }
}
