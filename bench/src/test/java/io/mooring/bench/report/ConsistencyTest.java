package io.mooring.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.mooring.bench.report.Recommendation.Candidate;
import io.mooring.bench.target.HostInfo;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Reads reports of random results as a user would, and checks their arithmetic. */
class ConsistencyTest {

  private static final List<String> ENGINES = List.of("lmdb", "memory", "rocksdb");
  private static final List<String> TARGETS = List.of("lmdb", "memory", "rocksdb", "etcd");
  private static final Map<String, Double> SCALES =
      Map.of("ms", 1e3, "s", 1e6, "KiB", 0x1p10, "MiB", 0x1p20, "GiB", 0x1p30);

  /** A row of the verdict, in any format. */
  private static final Pattern LEAD =
      Pattern.compile("([0-9.]+)×, (\\w+) over (\\w+)[^0-9u]+(?:unknown|([0-9.]+) to ([0-9.]+))");

  /** Has a metric for each need, with noisy rounds, outliers and targets that miss rounds. */
  private static Section randomSection(Random random) {
    List<Metric> metrics =
        List.of(
            Metric.rate("Throughput", "").forCriterion(Criterion.SPEED),
            Metric.time("Latency", "").forCriterion(Criterion.LATENCY),
            Metric.bytes("RAM", "").forCriterion(Criterion.MEMORY),
            Metric.bytes("Files", "").forCriterion(Criterion.DISK));
    int rounds = 1 + random.nextInt(8);
    for (Metric metric : metrics) {
      double level = random.nextDouble(6, 21);
      double noise = random.nextDouble(0.5);
      for (String target : TARGETS) {
        double own = level + 0.5 * random.nextGaussian();
        for (int i = random.nextInt(8) == 0 ? random.nextInt(rounds) : 0; i < rounds; i++) {
          double outlier = random.nextInt(10) == 0 ? -2 : 0;
          metric.add(target, Math.exp(own + outlier + noise * random.nextGaussian()));
        }
      }
    }
    return Section.of("put", "", metrics);
  }

  private static Stream<Report> reports() {
    List<Candidate> engines =
        ENGINES.stream().map(it -> new Candidate(it, it, Map.of(), it.equals("lmdb"))).toList();
    Random random = new Random(1);
    return IntStream.range(0, 200)
        .mapToObj(i -> List.of(randomSection(random)))
        .map(sections ->
            new Report(
                "",
                true,
                "",
                "",
                new HostInfo(2, "", 1, "", ""),
                1,
                TARGETS.stream().map(it -> new Report.TargetInfo(it, "", "")).toList(),
                sections,
                List.of(),
                Verdict.of(
                    sections, engines, Set.of(), new ReliabilityIssues(Set.of(), Set.of()), 0),
                List.of()));
  }

  private static List<Metric> metrics(Report report) {
    return report.sections().get(0).metrics();
  }

  /** Parses the figure that is printed for a target. */
  private static double printed(Metric metric, String target) {
    String[] words = metric.format(target).replace(",", "").replace("/s", "").split(" ", -1);
    return Double.parseDouble(words[0])
        * (words.length > 1 ? SCALES.getOrDefault(words[1], 1.0) : 1);
  }

  private static double lead(Metric metric, String one, String other) {
    double quotient = printed(metric, one) / printed(metric, other);
    return metric.moreIsBetter ? quotient : 1 / quotient;
  }

  private static void assertRounds(String text, double exact) {
    int decimals = text.length() - text.indexOf('.') - 1;
    assertThat(Double.parseDouble(text)).isCloseTo(exact, within(0.5001 / Math.pow(10, decimals)));
  }

  private static List<MatchResult> find(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().toList();
  }

  @Test
  void everyFormatGivesTheRatioOfThePrintedFiguresWithinItsInterval() throws IOException {
    for (Report report : reports().toList()) {
      String page = HtmlReport.of(report);
      for (String text :
          List.of(
              TextReport.of(report),
              MarkdownReport.of(report),
              page.substring(page.indexOf("<body>"), page.indexOf("</main>")))) {
        List<MatchResult> rows = LEAD.matcher(text).results().toList();
        assertThat(rows).hasSameSizeAs(metrics(report));
        for (int i = 0; i < rows.size(); i++) {
          Metric metric = metrics(report).get(i);
          MatchResult row = rows.get(i);
          assertRounds(row.group(1), lead(metric, row.group(2), row.group(3)));
          assertThat(ENGINES).allMatch(other -> lead(metric, row.group(2), other) >= 1);
          if (row.group(4) != null) {
            assertThat(Double.parseDouble(row.group(1)))
                .isBetween(Double.parseDouble(row.group(4)), Double.parseDouble(row.group(5)));
          }
        }
      }
    }
  }

  @Test
  void headlinesAdviceAndNotesGiveTheRatioOfThePrintedFigures() {
    for (Report report : reports().toList()) {
      Metric rate = metrics(report).get(0);
      String headline = report.sections().get(0).headline();
      String best = find(": (\\w+) at", headline).get(0).group(1);
      assertThat(find("([0-9.]+)× (\\w+)", headline))
          .hasSize(TARGETS.size() - 1)
          .allSatisfy(it -> assertRounds(it.group(1), lead(rate, best, it.group(2))));
      String advice = Objects.requireNonNull(report.verdict()).recommendation().text();
      for (Metric metric : metrics(report)) {
        String wish = Objects.requireNonNull(metric.criterion).benefit;
        for (MatchResult reason : find(wish + " \\((\\w+), ([0-9.]+)×", advice)) {
          assertRounds(reason.group(2), lead(metric, reason.group(1), "lmdb"));
        }
        assertRounds(
            metric.comparedWith("etcd").note("lmdb").replace("× etcd", ""),
            printed(metric, "lmdb") / printed(metric, "etcd"));
      }
    }
  }

  @Test
  void aWinnerHasTheBestBarOrNamesTheTargetThatDoes() {
    for (Report report : reports().toList()) {
      Verdict verdict = Objects.requireNonNull(report.verdict());
      List<String> winners = new ArrayList<>();
      for (CriterionResult answer : verdict.results()) {
        if (answer.hasWinner()) {
          boolean beaten = lead(answer.metric(), "etcd", answer.best()) > 1;
          winners.add(
              answer.criterion().title + ": " + answer.best() + (beaten ? " (behind etcd)." : "."));
        }
      }
      assertThat(winners).allMatch(verdict.headline()::contains);
    }
  }

  @Test
  void theJsonAgreesWithThePrintedFigures() {
    for (Report report : reports().toList()) {
      JsonObject json = new JsonObject(JsonReport.of(report));
      for (int i = 0; i < metrics(report).size(); i++) {
        Metric metric = metrics(report).get(i);
        JsonObject answer = json.getJsonObject("verdict").getJsonArray("answers").getJsonObject(i);
        for (String other : answer.getJsonObject("leads").fieldNames()) {
          JsonObject lead = answer.getJsonObject("leads").getJsonObject(other);
          assertThat(lead.getDouble("ratio"))
              .isCloseTo(lead(metric, answer.getString("best"), other), within(1e-9))
              .isBetween(
                  lead.getDouble("low"),
                  Objects.requireNonNullElse(lead.getDouble("high"), Double.MAX_VALUE));
        }
      }
    }
  }
}
