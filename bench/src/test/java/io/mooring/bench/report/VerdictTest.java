package io.mooring.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.mooring.bench.report.Recommendation.Candidate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VerdictTest {

  private static final double MIB = 1 << 20;
  private static final int ROUNDS = 12;
  private static final String ZSTD = "rocksdb:compression=zstd";
  private static final List<Candidate> ENGINES =
      List.of(
          new Candidate("lmdb", "lmdb", Map.of(), true),
          new Candidate("memory", "memory", Map.of(), false),
          new Candidate(ZSTD, "rocksdb", Map.of("compression", "zstd"), false));

  /** Gives each of the engines its value in all rounds. */
  private static Metric steady(Metric metric, Criterion need, double unit, double... values) {
    for (int i = 0; i < ROUNDS * values.length; i++) {
      metric.add(ENGINES.get(i % values.length).name(), unit * values[i % values.length]);
    }
    return metric.forCriterion(need);
  }

  private static Metric speed(double... perSecond) {
    return steady(Metric.rate("Throughput", ""), Criterion.SPEED, 1, perSecond);
  }

  private static Metric size(Criterion need, double... mib) {
    return steady(Metric.bytes("Size", ""), need, MIB, mib);
  }

  private static Section put(Metric... metrics) {
    return Section.of("put", "", List.of(metrics));
  }

  private static Section usual(double demand) {
    return put(
        speed(40_000, 60_000, 30_000).withRequiredRate(demand),
        size(Criterion.MEMORY, 430, 730, 460),
        size(Criterion.DISK, 510, 750, 170));
  }

  private static Verdict verdict(
      Set<String> lost, Set<ReliabilityIssue> doubts, Section... sections) {
    return Objects.requireNonNull(
        Verdict.of(List.of(sections), ENGINES, lost, new ReliabilityIssues(doubts, Set.of()), 640));
  }

  private static Verdict verdict(Section... sections) {
    return verdict(Set.of(), Set.of(), sections);
  }

  @Test
  void answersEachNeedAndSaysWhenToLeaveTheDefault() {
    Verdict verdict = verdict(usual(0));
    assertThat(verdict.headline())
        .isEqualTo("Highest throughput: memory. Least disk: " + ZSTD + ".");
    assertThat(verdict.table().subList(1, 3))
        .containsExactly(
            List.of("Highest throughput", "memory", "1.50×, memory over lmdb", "1.43 to 1.58"),
            List.of(
                "Least RAM",
                "no significant difference",
                "1.07×, lmdb over " + ZSTD,
                "0.89 to 1.28"));
    assertThat(verdict.recommendation().text())
        .isEqualTo(
            "Keep lmdb, unless you need higher throughput (memory, 1.50×) or less disk space"
                + " (rocksdb:compression=zstd, 3.00×). The memory engine needs -Xmx640m for this"
                + " data.");
    assertThat(verdict.recommendation().instructions()).doesNotContain("switch");
  }

  @ParameterizedTest
  @CsvSource({
    "5000, rocksdb:compression=zstd, true, true",
    "14900, lmdb, true, false", // the cheaper one is not shown to reach 29,800
    "25000, memory, true, true",
    "40000, lmdb, false, false"
  })
  void namesTheCheapestEngineThatCarriesTwiceTheRate(
      int rate, String engine, boolean decided, boolean isSwitch) {
    Recommendation advice = verdict(usual(rate)).recommendation();
    assertThat(advice.choice().name()).isEqualTo(engine);
    assertThat(advice.decided()).isEqualTo(decided);
    assertThat(advice.instructions().startsWith("To switch")).isEqualTo(isSwitch);
    assertThat(advice.text()).contains("twice your rate of " + Unit.PER_SECOND.format(rate));
  }

  @Test
  void theSettingHasTheOptionsOfTheEngine() {
    assertThat(verdict(usual(5_000)).recommendation().configYaml())
        .isEqualTo("storage-engine: rocksdb\nengine-option:\n  rocksdb.compression: zstd\n");
  }

  @Test
  void theDiskOfASmallStoreIsNoReasonToSwitch() {
    Verdict verdict =
        verdict(put(speed(90, 90, 90).withRequiredRate(1), size(Criterion.DISK, 40, 60, 10)));
    assertThat(verdict.headline()).startsWith("Least disk: rocksdb");
    assertThat(verdict.recommendation().text()).startsWith("Keep lmdb");
  }

  @Test
  void aSurvivorIsAdvisedOnlyIfTheOthersWereAtFault() {
    Set<String> lost = Set.of("lmdb", "memory");
    assertThat(verdict(lost, Set.of(), usual(0)).headline())
        .isEqualTo("Switch to " + ZSTD + ": it is the only one shown to hold this store.");
    Recommendation none =
        verdict(lost, Set.of(ReliabilityIssue.LOST_CANDIDATE), usual(5_000)).recommendation();
    assertThat(none.text())
        .isEqualTo("No recommendation from this run: an engine could not be measured.");
    assertThat(none.configYaml()).isEqualTo("storage-engine: lmdb\n");
    assertThat(none.decided()).isFalse();
  }

  private static Verdict withDoubt(ReliabilityIssue doubt, String rising) {
    ReliabilityIssues doubts = new ReliabilityIssues(Set.of(doubt), Set.of(rising));
    return Objects.requireNonNull(
        Verdict.of(List.of(usual(5_000)), ENGINES, Set.of(), doubts, 640));
  }

  @Test
  void aLeaderThatStillRisesStillLeads() {
    Verdict verdict = withDoubt(ReliabilityIssue.WARMING_UP, "memory");
    assertThat(verdict.headline()).startsWith("Highest throughput: memory.");
    assertThat(verdict.recommendation()).isEqualTo(verdict(usual(5_000)).recommendation());
  }

  @ParameterizedTest
  @CsvSource({"17000, true", "30000, false"})
  void aRisingEngineVoidsOnlyALeadWithinItsReach(int perSecond, boolean stands) {
    ReliabilityIssues doubts =
        new ReliabilityIssues(Set.of(ReliabilityIssue.WARMING_UP), Set.of(ZSTD));
    CriterionResult fastest = verdict(put(speed(40_000, 60_000, perSecond))).results().get(0);
    assertThat(doubts.isReliable(fastest)).isEqualTo(stands);
  }

  @ParameterizedTest
  @CsvSource({"WARMING_UP", "ONE_ROUND", "BUSY_MACHINE"})
  void aDoubtAboutSpeedLeavesTheSizes(ReliabilityIssue doubt) {
    Verdict verdict = withDoubt(doubt, "lmdb");
    assertThat(verdict.headline()).isEqualTo("Least disk: " + ZSTD + ".");
    assertThat(verdict.table())
        .map(row -> row.get(0))
        .containsExactly("Criterion", "Highest throughput (unreliable)", "Least RAM", "Least disk");
    assertThat(verdict.recommendation().decided())
        .as("no engine is shown to carry the rate")
        .isFalse();
    assertThat(verdict.recommendation().text())
        .startsWith("Keep lmdb, unless you need less disk")
        .endsWith("No recommendation on speed: " + doubt.cause + ".");
  }

  @Test
  void eachLoadHasItsOwnFastestEngine() {
    Section get = Section.of("get", "", List.of(speed(90, 50, 50), size(Criterion.DISK, 1, 1, 1)));
    assertThat(verdict(usual(0), get).headline())
        .isEqualTo("Highest throughput under put: memory. Highest throughput under get: lmdb.");
  }

  @Test
  void onlyEnginesAndOnlyFiguresThatAllHaveCount() {
    assertThat(verdict(put(speed(100, 150, 90).add("etcd", 900))).headline())
        .isEqualTo("Highest throughput: memory (behind etcd).");
    assertThat(
            Verdict.of(
                List.of(put(speed(1, 2))),
                ENGINES,
                Set.of(),
                new ReliabilityIssues(Set.of(), Set.of()),
                0))
        .isNull();
  }

  @Test
  void aSizeNamesItsLoadIfOthersReportItToo() {
    Section get = Section.of("get", "", List.of(size(Criterion.DISK, 100, 900, 900)));
    assertThat(verdict(usual(0), get).headline()).endsWith("Least disk under get: lmdb.");
  }

  @Test
  void aLeadOverZeroIsInfinite() {
    assertThat(verdict(put(speed(500, 0, 0))).table().get(1))
        .containsExactly("Highest throughput", "lmdb", "∞×, lmdb over memory", "476.19 to ∞");
  }

  @Test
  void aWinnersIntervalDoesNotSeemToIncludeOne() {
    assertThat(new Ratio(1.2, 1.0001, 1.44).interval()).isEqualTo(">1.00 to 1.44");
    assertThat(new Ratio(1.2, 0.9999, 1.44).interval()).isEqualTo("1.00 to 1.44");
    assertThat(new Ratio(1.2, 1.005, 1.44).interval()).isEqualTo("1.01 to 1.44");
  }

  @Test
  void oneRoundShowsNoDifferenceInSpeed() {
    Ratio ratio = Ratio.of(List.of(900.0), List.of(100.0), Criterion.SPEED);
    assertThat(ratio.isSignificant()).isFalse();
    assertThat(ratio.interval()).isEqualTo("unknown");
  }

  @ParameterizedTest
  @CsvSource({"2, 12.706", "4, 3.182", "8, 2.365", "12, 2.201", "16, 2.131"})
  void theIntervalIsThatOfStudent(int rounds, double quantile) {
    // The logarithms are 1 and -1 in turn, so their standard error is 1 / sqrt(rounds - 1).
    List<Double> values =
        IntStream.range(0, rounds).mapToObj(i -> Math.exp(i % 2 * 2 - 1)).toList();
    Ratio ratio = Ratio.of(values, values.stream().map(any -> 1.0).toList(), null);
    assertThat(Math.log(ratio.high()) * Math.sqrt(rounds - 1)).isCloseTo(quantile, within(0.01));
  }

  /**
   * Simulates a run of two copies of an engine. The deviations are those of logarithms. The machine
   * deviates by 0.15 from round to round, and a turn by 0.13, as on two noisy cores.
   */
  private static List<CriterionResult> twins(Random random, double speedOfSecond) {
    List<Metric> metrics = new ArrayList<>();
    for (Criterion need : Criterion.values()) {
      double ofProcess = List.of(0.02, 0.08, 0.04, 0.04).get(need.ordinal());
      double ofTurn = List.of(0.13, 0.6, 0.01, 0.0).get(need.ordinal());
      double first = ofProcess * random.nextGaussian();
      double second = ofProcess * random.nextGaussian();
      second += need == Criterion.SPEED ? Math.log(speedOfSecond) : 0;
      Metric metric = new Metric("", "", Unit.COUNT, need == Criterion.SPEED).forCriterion(need);
      for (int round = 0; round < (need == Criterion.DISK ? 1 : ROUNDS); round++) {
        double machine = 10 + 0.15 * random.nextGaussian();
        metric.add("a", Math.exp(machine + first + ofTurn * random.nextGaussian()));
        metric.add("b", Math.exp(machine + second + ofTurn * random.nextGaussian()));
      }
      metrics.add(metric);
    }
    return CriterionResult.all(List.of(Section.of("put", "", metrics)), List.of("a", "b"));
  }

  @Test
  void anEngineAgainstItselfHasNoWinnerInNineRunsOfTen() {
    Random random = new Random(1);
    assertThat(IntStream.range(0, 1_000).mapToObj(run -> twins(random, 1)))
        .filteredOn(answers -> answers.stream().anyMatch(CriterionResult::hasWinner))
        .hasSizeLessThanOrEqualTo(100);
  }

  @Test
  void oneThatIsSlowedByAFifthIsFoundInNineRunsOfTen() {
    Random random = new Random(1);
    assertThat(IntStream.range(0, 1_000).mapToObj(run -> twins(random, 0.8).get(0)))
        .filteredOn(speed -> speed.hasWinner() && speed.best().equals("a"))
        .hasSizeGreaterThanOrEqualTo(900);
  }
}
