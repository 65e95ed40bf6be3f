package io.mooring.service.call;

import static io.mooring.service.call.DenialLog.LINES_PER_MINUTE;
import static io.mooring.service.call.DenialLog.USER_LINES_PER_MINUTE;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.base.CapturedLog;
import io.mooring.machine.mvcc.KeyRange;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DenialLogTest {

  private final DenialLog denials = new DenialLog();
  private final CapturedLog log = CapturedLog.of(DenialLog.class);

  @AfterEach
  void close() {
    log.close();
  }

  private void deny(int minute, String user, String action) {
    denials.record(MINUTES.toNanos(minute), CallOrigin.FORWARDED, user, action);
  }

  @Test
  void aDenialIsRepeatedEveryTenMinutes() {
    IntStream.range(0, 10).forEach(minute -> deny(minute, "ann", "read a"));
    assertThat(log.take()).hasSize(1);
    deny(10, "ann", "read a");
    assertThat(log.take()).hasSize(1);
  }

  @Test
  void oneUserCannotUseAllLines() {
    IntStream.range(0, 100).forEach(key -> deny(0, "ann", "read " + key));
    assertThat(log.take()).hasSize(USER_LINES_PER_MINUTE);
    IntStream.range(0, 100).forEach(user -> deny(0, "user" + user, "read a"));
    assertThat(log.take()).hasSize(LINES_PER_MINUTE - USER_LINES_PER_MINUTE);
    deny(1, "ann", "read 99");
    assertThat(log.take()).as("a denial that was dropped earlier").hasSize(1);
  }

  @Test
  void namesAndKeysCannotForgeALine() {
    KeyRange keys = KeyRange.ofPrefix(ByteString.copyFromUtf8("\"\n" + "k".repeat(1_000)));
    deny(0, "a\nb", "read " + KeyText.describe(keys));
    assertThat(log.take())
        .singleElement()
        .asString()
        .contains("user \"a\\nb\" may not read prefix \"\\\"\\nkkk", "kkk\"...;")
        .hasSizeLessThan(250);
  }
}
