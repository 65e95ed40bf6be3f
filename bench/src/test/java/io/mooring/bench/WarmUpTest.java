package io.mooring.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class WarmUpTest {

  private static final int MOST_SECONDS = 12;

  private final PrintStream nowhere =
      new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
  private final WarmUp warmUp = new WarmUp(MOST_SECONDS, new Progress(nowhere));

  private int compilingSeconds;

  /** Warms up a target with one rate for each second, and returns how many seconds that took. */
  private int seconds(String target, int... rates) throws IOException {
    int[] taken = {rates.length};
    long[] compilerMs = {0};
    warmUp.run(
        target,
        () -> compilerMs[0],
        watcher -> {
          long done = 0;
          for (int tenth = 1; tenth <= 10 * rates.length; tenth++) {
            compilerMs[0] += tenth <= 10 * compilingSeconds ? 50 : 0;
            done += rates[(tenth - 1) / 10] / 10;
            if (watcher.mayStop(tenth / 10.0, done)) {
              taken[0] = tenth / 10;
              return;
            }
          }
        });
    return taken[0];
  }

  @Test
  void endsWhenTheRateNoLongerRises() throws IOException {
    assertThat(seconds("a", 100, 200, 300, 400, 400, 400, 400, 400, 400, 400)).isEqualTo(9);
    assertThat(warmUp.warnings()).isEmpty();
    assertThat(warmUp.curves().warmUp().get("a"))
        .startsWith(100.0, 100.0, 200.0, 200.0)
        .hasSize(18);
  }

  @Test
  void takesTheLongestTimeIfAskedTo() throws IOException {
    warmUp.runForLongestTime(
        "a",
        () -> 0,
        watcher -> {
          for (int half = 1; half <= 2 * MOST_SECONDS; half++) {
            assertThat(watcher.mayStop(half / 2.0, 50L * half)).isFalse();
          }
        });
    assertThat(warmUp.curves().warmUp().get("a")).containsOnly(100.0).hasSize(2 * MOST_SECONDS);
    assertThat(warmUp.warnings()).isEmpty();
  }

  @Test
  void waitsForBusyCompilers() throws IOException {
    compilingSeconds = 8;
    assertThat(seconds("a", 100, 100, 100, 100, 100, 100, 100, 100, 100, 100)).isEqualTo(9);
  }

  @Test
  void namesTargetsThatStillGetFaster() throws IOException {
    assertThat(seconds("a", 10, 20, 40, 80, 160, 320, 640, 1_280)).isEqualTo(8);
    assertThat(warmUp.warnings()).singleElement().asString().contains("of warm-up: a.");
  }

  @Test
  void aWarmUpOfOneSecondGivesARate() throws IOException {
    WarmUp brief = new WarmUp(1, new Progress(nowhere));
    brief.run(
        "a",
        () -> 0,
        watcher -> {
          // The watcher is called about every 100 ms, so never at the whole second.
          for (int call = 1; call <= 10; call++) {
            assertThat(watcher.mayStop(0.101 * call, 505L * call + 1)).isFalse();
          }
        });
    assertThat(brief.commonRate(1)).isEqualTo(2_500);
  }

  @Test
  void comparesLatenciesAtHalfTheRateOfTheSlowest() throws IOException {
    seconds("fast", 9_000, 9_000, 9_000, 9_000, 9_000, 9_000);
    seconds("slow", 2_500, 2_500, 2_500, 2_500, 2_500, 2_500);
    assertThat(warmUp.commonRate(1)).isEqualTo(1_200);
    assertThat(warmUp.commonRate(100)).isEqualTo(12);
  }
}
