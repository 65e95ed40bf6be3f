package io.mooring.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.bench.report.Metric;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TargetWarmUpTest {

  private static final int MOST_SECONDS = 12;

  private final PrintStream nowhere =
      new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
  private final TargetWarmUp warmUp = warmUp(MOST_SECONDS);

  private int compilingSeconds;

  private TargetWarmUp warmUp(int mostSeconds) {
    TargetWarmUp made = new TargetWarmUp(new ProgressDisplay(nowhere));
    made.setDefault(mostSeconds);
    return made;
  }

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
    warmUp.runForMaxTime(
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
    assertThat(seconds("a", 100, 100, 100, 100, 100, 100, 100, 100, 100, 100, 100, 100))
        .isEqualTo(11);
  }

  @Test
  void namesTargetsThatStillGetFaster() throws IOException {
    assertThat(seconds("a", 10, 20, 40, 80, 160, 320, 640, 1_280)).isEqualTo(8);
    assertThat(warmUp.warnings()).singleElement().asString().contains("after the warm-up: a.");
  }

  private Set<String> risingIn(Map<String, List<Integer>> rounds, int compilerMsOfA) {
    Metric rates = Metric.rate("", "");
    rounds.forEach((target, values) -> values.forEach(value -> rates.add(target, value)));
    warmUp.useRoundMetrics(rates, Metric.count("", "").add("a", compilerMsOfA));
    return warmUp.stillWarmingUp();
  }

  @Test
  void theRoundsShowAWarmUpThatEndedTooEarly() {
    List<Integer> level = List.of(95, 110, 90, 100, 105, 92, 108, 100);
    List<Integer> rising = List.of(60, 66, 75, 82, 90, 97, 104, 110);
    assertThat(risingIn(Map.of("a", level, "b", level), 0)).isEmpty();
    assertThat(risingIn(Map.of("a", level, "b", rising), 0)).containsExactly("b");
    assertThat(risingIn(Map.of("a", level, "b", level), 300)).containsExactly("a");
  }

  @Test
  void aMachineThatSpeedsUpIsNoWarmUp() {
    // Thousands of calls a second, on cores that other machines share.
    List<Integer> lmdb = List.of(26, 33, 29, 22, 30, 32, 25, 37, 36, 36, 37, 40, 34, 37);
    List<Integer> memory = List.of(51, 52, 46, 45, 60, 45, 49, 58, 54, 67, 64, 49, 71, 69);
    assertThat(risingIn(Map.of("a", lmdb, "b", memory), 0)).isEmpty();
    assertThat(risingIn(Map.of("a", lmdb), 0)).as("with none to compare").containsExactly("a");
  }

  @Test
  void noticesAFirstRoundThatIsSlowForAll() {
    // Puts of lmdb and rocksdb, after curves that had looked flat.
    List<Integer> lmdb = List.of(16_700, 29_500, 26_900);
    List<Integer> rocksdb = List.of(19_400, 25_500, 28_500);
    assertThat(risingIn(Map.of("a", lmdb, "b", rocksdb), 0)).containsOnly("a", "b");
    assertThat(risingIn(Map.of("a", lmdb, "b", List.of(26_000, 25_500, 28_500)), 0)).isEmpty();
  }

  @Test
  void aWarmUpOfOneSecondGivesARate() throws IOException {
    TargetWarmUp brief = warmUp(1);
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
