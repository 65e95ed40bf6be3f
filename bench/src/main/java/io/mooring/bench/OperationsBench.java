package io.mooring.bench;

import io.mooring.bench.load.ApiScenarios;
import io.mooring.bench.load.ApiScenarios.Scenario;
import io.mooring.bench.load.ApiSession;
import io.mooring.bench.load.GeneratedData;
import io.mooring.bench.load.GeneratedData.Values;
import io.mooring.bench.load.HttpCalls;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.ProcessUsage.ThreadUsage;
import io.mooring.bench.target.ThreadTimes;
import io.mooring.loadclient.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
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
  private final Map<String, Metric> latencies = new LinkedHashMap<>();
  private final Map<String, Metric> cpuTimes = new LinkedHashMap<>();

  OperationsBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(members, roundRunner);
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
    return roundRunner.rounds() * seconds * selected().stream().mapToInt(Scenario::weight).sum();
  }

  @Override
  void warmUp(ConnectedTarget connectedTarget) throws IOException {
    if (connectedTarget.filled) {
      connectedTarget.startEmpty();
    }
    progress.startStep(connectedTarget.name() + ": loading keys");
    GeneratedData data = new GeneratedData(keys, VALUE_BYTES, Values.RECORDS);
    stores.put(
        connectedTarget,
        ApiSession.load(connectedTarget.connector, connectedTarget.endpoint(), data));
  }

  @Override
  void restore(ConnectedTarget connectedTarget) throws IOException {
    connectedTarget.startEmpty();
    super.restore(connectedTarget);
  }

  /** Runs all read rounds before any writes, so that every read round sees the same history. */
  @Override
  void measure(List<ConnectedTarget> targets) throws IOException {
    try (HttpCalls http = new HttpCalls(1)) {
      for (boolean writes : List.of(false, true)) {
        List<Scenario> phase = selected().stream().filter(it -> it.writes() == writes).toList();
        if (!phase.isEmpty()) {
          roundRunner.runAll(
              writes ? "writes" : "reads", targets, it -> run(phase, it, targets, http));
        }
      }
    }
  }

  private void run(
      List<Scenario> phase,
      ConnectedTarget connectedTarget,
      List<ConnectedTarget> allTargets,
      HttpCalls http)
      throws IOException {
    ConnectedTarget.awaitIdle(allTargets);
    ApiSession.Store store = Objects.requireNonNull(stores.get(connectedTarget));
    try (ApiSession session =
        new ApiSession(connectedTarget.connector, connectedTarget.endpoint(), http, store)) {
      for (Scenario scenario : phase) {
        progress.showStatus(scenario.name());
        if (scenario.writes()) {
          session.compact();
        }
        repeat(scenario, session); // warm-up
        ThreadTimes before = ThreadTimes.of(connectedTarget.target.processes());
        int runs = repeat(scenario, session);
        long cpuMs =
            ThreadTimes.of(connectedTarget.target.processes())
                .since(before)
                .sum(ThreadUsage::workMs);
        if (!before.threads().isEmpty()) {
          add(cpuTimes, scenario.name() + ": CPU time", connectedTarget, 1e3 * cpuMs / runs);
        }
        session
            .percentilesUs(50)
            .forEach((step, us) -> add(latencies, scenario.name() + step, connectedTarget, us));
        if (scenario.reportsP99()) {
          session
              .percentilesUs(99)
              .forEach(
                  (step, us) ->
                      add(latencies, scenario.name() + step + ", p99", connectedTarget, us));
        }
      }
    }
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

  private static void add(
      Map<String, Metric> table, String title, ConnectedTarget connectedTarget, double us) {
    table
        .computeIfAbsent(title, it -> Metric.time(it, "one client"))
        .add(connectedTarget.name(), us);
  }

  @Override
  Section report() {
    String description =
        Text.format(
            "The store holds %,d records of %d bytes. Half of them were then overwritten, and"
                + " \"old\" is the revision before that. One client repeats each operation for %s"
                + " s, and the figure is the median of the second half. CPU time is the servers'"
                + " for all steps of an operation, excluding JIT compilation.",
            keys, VALUE_BYTES, Text.decimal(seconds));
    return section(description, comparedWithEtcd(latencies))
        .withDetails(comparedWithEtcd(cpuTimes));
  }

  private static List<Metric> comparedWithEtcd(Map<String, Metric> table) {
    return table.values().stream().map(metric -> metric.comparedWith(Targets.ETCD)).toList();
  }
}
