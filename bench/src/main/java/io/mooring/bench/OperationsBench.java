package io.mooring.bench;

import io.mooring.bench.load.ApiScenarios;
import io.mooring.bench.load.ApiScenarios.Scenario;
import io.mooring.bench.load.ApiSession;
import io.mooring.bench.load.GeneratedData;
import io.mooring.bench.load.GeneratedData.Values;
import io.mooring.bench.load.HttpCalls;
import io.mooring.bench.report.Metric;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.ProcessUsage.ThreadUsage;
import io.mooring.bench.target.ThreadTimes;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Times each of the {@link ApiScenarios} with a single client. */
@Command(
    name = "operations",
    header = "Latency of each etcd API operation",
    description =
        "Times each operation of the etcd API with one client, with small and large inputs, at the"
            + " current revision and at an old one.")
final class OperationsBench extends Workload {

  private static final int VALUE_BYTES = 500;
  private static final String READS = "reads";
  private static final String WRITES = "writes";
  private static final String EXPLANATION = "one client";

  @Option(names = "--keys", description = "Number of keys [100000]")
  private int keys = 100_000;

  @Option(
      names = "--seconds",
      description = "How long each operation is repeated; the first half is warm-up [0.8s]")
  private double seconds = 0.8;

  @Option(
      names = "--only",
      paramLabel = "A,B",
      split = ",",
      description = "Time only the operations whose names contain one of these texts [all]")
  private List<String> only = new ArrayList<>();

  private final Map<ConnectedTarget, ApiSession.Store> stores = new HashMap<>();

  OperationsBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(members, rounds);
    loadsKeys = true;
    supportsProduction = false; // this workload toggles authentication itself
  }

  @Override
  void validateOptions() {
    List<String> names = ApiScenarios.all().stream().map(Scenario::name).toList();
    for (String text : only) {
      if (names.stream().noneMatch(name -> matches(name, text))) {
        throw new IllegalArgumentException(
            "--only: no operation matches %s; the operations are: %s"
                .formatted(text, String.join("; ", names)));
      }
    }
  }

  private static boolean matches(String name, String text) {
    return name.toLowerCase(Locale.ROOT).contains(text.toLowerCase(Locale.ROOT));
  }

  private List<Scenario> selected() {
    return ApiScenarios.all().stream()
        .filter(it -> only.isEmpty() || only.stream().anyMatch(text -> matches(it.name(), text)))
        .toList();
  }

  @Override
  double expectedSeconds() {
    return rounds.count() * seconds * selected().stream().mapToInt(Scenario::weight).sum();
  }

  @Override
  void warmUp(Turn turn) throws IOException {
    if (turn.target.filled) {
      turn.target.startEmpty();
    }
    progress.startStep(turn.name + ": loading keys");
    GeneratedData data = new GeneratedData(keys, VALUE_BYTES, Values.RECORDS);
    stores.put(turn.target, ApiSession.load(turn.target.connector, turn.target.endpoint(), data));
  }

  @Override
  void restore(ConnectedTarget connectedTarget) throws IOException {
    connectedTarget.startEmpty();
    super.restore(connectedTarget);
  }

  /** All read rounds run before any writes, so that every read round sees the same history. */
  @Override
  List<String> series() {
    return Stream.of(READS, WRITES).filter(series -> !scenariosOf(series).isEmpty()).toList();
  }

  private List<Scenario> scenariosOf(String series) {
    return selected().stream().filter(it -> it.writes() == series.equals(WRITES)).toList();
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.awaitIdle();
    ApiSession.Store store = Objects.requireNonNull(stores.get(turn.target));
    try (HttpCalls http = new HttpCalls(1);
        ApiSession session =
            new ApiSession(turn.target.connector, turn.target.endpoint(), http, store)) {
      for (Scenario scenario : scenariosOf(turn.series)) {
        measure(turn, scenario, session);
      }
    }
  }

  private void measure(Turn turn, Scenario scenario, ApiSession session) throws IOException {
    String title = scenario.name();
    progress.showStatus(title);
    if (scenario.writes()) {
      session.compact();
    }
    repeat(scenario, session); // warm-up
    ThreadTimes before = ThreadTimes.of(turn.target.processes());
    int runs = repeat(scenario, session);
    long cpuMs = ThreadTimes.of(turn.target.processes()).since(before).sum(ThreadUsage::workMs);
    if (!before.threads().isEmpty()) {
      turn.record(details.time(title + ": CPU time", EXPLANATION), 1e3 * cpuMs / runs);
    }
    session.percentilesUs(50).forEach((step, us) -> recordLatency(turn, title + step, us));
    if (scenario.reportsP99()) {
      session
          .percentilesUs(99)
          .forEach((step, us) -> recordLatency(turn, title + step + ", p99", us));
    }
  }

  private void recordLatency(Turn turn, String title, double microseconds) {
    turn.record(metrics.time(title, EXPLANATION), microseconds);
  }

  /** Repeats a scenario for half of its time, and returns the number of runs. */
  private int repeat(Scenario scenario, ApiSession session) throws IOException {
    session.clearSamples();
    IntPredicate hasTime = Waits.during(scenario.weight() * seconds / 2);
    int runs = 0;
    do {
      scenario.script().run(session);
    } while (hasTime.test(++runs));
    return runs;
  }

  @Override
  String describe() {
    return Text.format(
        "The store holds %,d records of %d bytes. Half of them were then overwritten, and"
            + " \"old\" is the revision before that. One client repeats each operation for %s"
            + " s, and the figure is the median of the second half. CPU time is the servers'"
            + " for all steps of an operation, excluding JIT compilation.",
        keys, VALUE_BYTES, Text.decimal(seconds));
  }

  @Override
  List<Metric> mainMetrics() {
    return metrics.comparedWith(Targets.ETCD);
  }

  @Override
  List<Metric> detailMetrics() {
    return details.comparedWith(Targets.ETCD);
  }
}
