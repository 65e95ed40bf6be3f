package io.mooring.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.bench.report.Recommendation.Candidate;
import io.mooring.bench.target.HostInfo;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Makes every kind of page from fixed results. */
class ReportTest {

  private static final Metric RATE =
      new Metric("Throughput", "", Unit.PER_SECOND, true)
          .forCriterion(Criterion.SPEED)
          .add("lmdb", 61_180)
          .add("lmdb", 60_000)
          .add("lmdb", 64_000)
          .add("rocksdb", 30_000)
          .add("rocksdb", 31_000)
          .add("rocksdb", 29_000);

  private static final Metric MEMORY =
      new Metric("Memory", "resident", Unit.BYTES, false)
          .add("lmdb", 700 << 20)
          .add("rocksdb", 350 << 20);

  private static Section section(Metric... metrics) {
    Histogram samples = new Histogram(3);
    samples.recordValueWithCount(200, 90);
    samples.recordValueWithCount(1_500, 10);
    Latencies latencies = new Latencies("Puts");
    latencies.add("lmdb", samples);
    latencies.add("lmdb", samples);
    return Section.of("put", "Puts <only>", List.of(metrics))
        .withOrder(List.of(List.of("lmdb", "rocksdb"), List.of("rocksdb", "lmdb")))
        .withLatencies(latencies)
        .withCurves(new Section.Curves(Map.of("lmdb", List.of(1_000.0, 2_000.0)), List.of(), 500))
        .withWarnings(List.of("the machine was busy"));
  }

  private static Report report() {
    return report(null);
  }

  private static Report report(@Nullable Verdict verdict) {
    return new Report(
        "2026-12-18 18:30 UTC",
        true,
        "./mooring bench put",
        "0a1b2c3d",
        new HostInfo(2, "Some CPU", 24_000, "Linux 6", "ext4"),
        200_000,
        List.of(
            new Report.TargetInfo("lmdb", "Mooring 1", "java -jar mooring.jar"),
            new Report.TargetInfo("rocksdb", "Mooring 1", "java -jar mooring.jar")),
        List.of(section(RATE, MEMORY)),
        List.of(),
        verdict,
        List.of());
  }

  @Test
  void aHeadlineHasTheFirstMetricAlone() {
    assertThat(section(RATE, MEMORY).headline())
        .isEqualTo("Throughput: lmdb at 61,200/s, 2.0× rocksdb.");
  }

  @Test
  void timesAreNotGivenAsRatios() {
    Metric restart =
        new Metric("Restart", "", Unit.MICROSECONDS, false)
            .add("a", 2_000_000)
            .add("b", 1_000_000)
            .add("c", 4_000_000);
    assertThat(section(restart).headline()).isEqualTo("Restart: b at 1 s, a at 2 s and c at 4 s.");
  }

  @Test
  void aMedianOfZeroIsNoTie() {
    Metric rate = new Metric("Throughput", "", Unit.PER_SECOND, true).add("a", 300).add("b", 0);
    assertThat(section(rate).headline()).endsWith(": a at 300/s, b at 0/s.");
    rate.add("b", 0).add("b", 300);
    assertThat(section(rate).headline()).endsWith("(no significant difference).");
  }

  @Test
  void saysWhenNoDifferenceIsShown() {
    Metric close =
        new Metric("Throughput", "", Unit.PER_SECOND, true)
            .add("a", 100)
            .add("a", 120)
            .add("b", 105)
            .add("b", 110);
    assertThat(section(close).headline()).contains("a at 110/s", "(no significant difference)");
    close.add("a", 300).add("a", 300);
    assertThat(section(close).headline()).endsWith("(no significant difference).");
  }

  @Test
  void thePageNeedsNoOtherFile() throws IOException {
    String page = HtmlReport.of(report());
    assertThat(page)
        .contains("<h1>Throughput: lmdb at", "Puts &lt;only>", "the machine was busy")
        .contains("uPlot=function", "\"warmUp\":{\"lmdb\":[1000.0,2000.0]}")
        .doesNotContain("src=\"", "<link", "@import");
  }

  @Test
  void theDataHasEveryRound() {
    JsonObject json = new JsonObject(JsonReport.of(report()));
    JsonObject metric =
        json.getJsonArray("sections").getJsonObject(0).getJsonArray("metrics").getJsonObject(0);
    assertThat(metric.getJsonObject("rounds").getJsonArray("lmdb"))
        .containsExactly(61_180.0, 60_000.0, 64_000.0);
  }

  @Test
  void showsTheOrderOfTheTargetsInEachRound() throws IOException {
    assertThat(JsonReport.of(report()))
        .contains("\"order\":[[\"lmdb\",\"rocksdb\"],[\"rocksdb\",\"lmdb\"]]");
    assertThat(HtmlReport.of(report()))
        .contains("<td>Order of the targets</td>\n<td>lmdb, rocksdb</td>\n<td>rocksdb, lmdb</td>");
  }

  @Test
  void everyFormHasTheSamplesOfAllRounds() throws IOException {
    assertThat(JsonReport.of(report()))
        .contains("\"samples\":{\"lmdb\":200},\"upperBoundsUs\":[200,500,1000,2000]")
        .contains("\"counts\":{\"lmdb\":[180,0,0,20]}");
    assertThat(TextReport.of(report())).containsPattern("Latency samples +200");
    assertThat(MarkdownReport.of(report())).contains("| up to 2 ms | 20 |");
    assertThat(HtmlReport.of(report())).contains("--share:90.0%\">180<");
  }

  private static Report withVerdict(String current, Set<ReliabilityIssue> doubts) {
    List<Candidate> engines =
        Stream.of("lmdb", "rocksdb")
            .map(name -> new Candidate(name, name, Map.of(), name.equals(current)))
            .toList();
    return report(
        Verdict.of(
            List.of(section(RATE)), engines, Set.of(), new ReliabilityIssues(doubts, Set.of()), 0));
  }

  private static List<String> forms(Report report) throws IOException {
    String page = HtmlReport.of(report);
    return List.of(
        TextReport.of(report),
        MarkdownReport.of(report),
        page.substring(page.indexOf("<body>"), page.indexOf("</main>")).replace("&nbsp;", " "));
  }

  @Test
  void everyFormHasWarningsAnswersAdviceAndFiguresInThatOrder() throws IOException {
    for (String form : forms(withVerdict("rocksdb", Set.of()))) {
      assertThat(form)
          .containsSubsequence(
              "the machine was busy",
              "Highest throughput",
              "2.04×, lmdb over rocksdb",
              "Keep rocksdb, unless you need higher throughput (lmdb, 2.04×).",
              "storage-engine: rocksdb",
              "Throughput")
          .doesNotContain("To switch", "Memory");
    }
  }

  @Test
  void aBadRunHasTheSettingOfTheBaselineAndNoAdvice() throws IOException {
    Report report = withVerdict("rocksdb", Set.of(ReliabilityIssue.BUSY_MACHINE));
    assertThat(HtmlReport.of(report)).contains("<h1>No recommendation from this run");
    assertThat(forms(report))
        .allSatisfy(form ->
            assertThat(form)
                .contains(
                    "No recommendation from this run", "unreliable", "storage-engine: rocksdb")
                .doesNotContain("Keep", "Switch", "To switch"));
  }

  @Test
  void theVerdictHasItsFieldsInJson() {
    JsonObject verdict =
        new JsonObject(JsonReport.of(withVerdict("lmdb", Set.of()))).getJsonObject("verdict");
    assertThat(verdict.fieldNames())
        .contains("target", "engine", "decided", "reasons", "scores", "setting");
    JsonObject percent = JsonObject.of("lmdb", 100, "rocksdb", 49);
    assertThat(verdict.getJsonObject("scores"))
        .isEqualTo(JsonObject.of("speed", percent, "all together", percent));
    JsonObject speed = verdict.getJsonArray("answers").getJsonObject(0);
    assertThat(speed.getBoolean("shown")).isTrue();
    assertThat(speed.getJsonObject("leads").getJsonObject("rocksdb").getDouble("low"))
        .isBetween(1.5, 2.0);
  }

  @Test
  void aSnapshotKeepsItsRoundsAndHasNoEmptyMetric() {
    Metric rate = new Metric("Throughput", "", Unit.PER_SECOND, true).add("a", 1);
    Section snapshot =
        section(new Metric("Later", "", Unit.COUNT, true), rate).snapshot(text -> text);
    rate.add("a", 2);
    assertThat(snapshot.metrics()).hasSize(1);
    assertThat(snapshot.metrics().get(0).values("a")).containsExactly(1.0);
  }

  @Test
  void aFigureHasTheNoteOfMostRounds() {
    Metric time = Metric.time("Its time", "");
    Stream.of("log", "apply", "apply").forEach(name -> time.add("a", 6.4).note("a", name));
    assertThat(section(time).snapshot(text -> text).metrics().get(0).format("a"))
        .isEqualTo("6.40 µs (apply)");
  }

  @Test
  void markdownShowsTheSpread() {
    assertThat(MarkdownReport.of(report()))
        .contains("| Throughput | 61,200/s (60,000/s to 64,000/s) |")
        .contains("    ./mooring bench put");
  }

  @Test
  void valuesHaveAboutThreeDigits() {
    assertThat(Unit.MICROSECONDS.format(350)).isEqualTo("350 µs");
    assertThat(Unit.MICROSECONDS.format(1_234)).isEqualTo("1.23 ms");
    assertThat(Unit.MICROSECONDS.format(2_500_000)).isEqualTo("2.50 s");
    assertThat(Unit.PER_SECOND.format(8_277)).isEqualTo("8,280/s");
    assertThat(Unit.BYTES.format(5L << 30)).isEqualTo("5 GiB");
  }

  @Test
  void whatCannotBeMeasuredIsNamedAndDecidesNothing() {
    Metric unknown =
        new Metric("Memory", "", Unit.BYTES, false)
            .forCriterion(Criterion.MEMORY)
            .add("lmdb", Double.NaN)
            .add("rocksdb", Double.NaN);

    Section shown = section(unknown, RATE).snapshot(text -> text);

    assertThat(shown.metrics()).map(metric -> metric.title).containsExactly("Throughput");
    assertThat(shown.warnings()).contains("Not measurable on this system: Anonymous RSS.");
    assertThat(shown.headline()).isEqualTo(section(RATE).headline());
    assertThat(section(unknown).snapshot(text -> text).headline())
        .isEqualTo("No target could be measured.");
  }

  @Test
  void eachFormNamesTheCommit() throws Exception {
    assertThat(HtmlReport.of(report())).contains(">0a1b2c3d<");
    assertThat(MarkdownReport.of(report())).contains("- commit: 0a1b2c3d");
    assertThat(JsonReport.of(report())).contains("\"commit\":\"0a1b2c3d\"");
  }

  @Test
  void theJsonKeepsTheTitleOfARenamedMetric() {
    assertThat(MarkdownReport.of(report())).contains("| Anonymous RSS |");
    assertThat(JsonReport.of(report())).contains("\"title\":\"Memory\"").doesNotContain("RSS");
  }

  @Test
  void aMetricNotesItsRatioToABaseline() {
    Metric time = Metric.time("Get", "").add("lmdb", 300).add("etcd", 400);
    assertThat(time.comparedWith("etcd").format("lmdb")).isEqualTo("300 µs (0.75× etcd)");
    assertThat(time.comparedWith("etcd").format("etcd")).isEqualTo("400 µs");
    assertThat(time.comparedWith("absent").format("lmdb")).isEqualTo("300 µs");
  }

  @Test
  void aMemberOnTheEngineMemoryKeepsItsName() {
    assertThat(Labels.of("memory: memory, last third"))
        .isEqualTo("memory: anonymous RSS, last third");
    assertThat(Labels.of("memory 3: memory, last third"))
        .isEqualTo("memory 3: anonymous RSS, last third");
  }
}
