package io.mooring.bench;

import static io.mooring.bench.RegistryScenario.CONCURRENT_CONNECTS;
import static io.mooring.bench.RegistryScenario.LOSS_TIMEOUT_SECONDS;
import static io.mooring.bench.RegistryScenario.TIMEOUT_SECONDS;
import static io.mooring.loadclient.Waits.await;
import static io.mooring.loadclient.Waits.during;

import io.mooring.bench.Sampler.Period;
import io.mooring.bench.load.RegistryClients;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.load.TransientClients;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.MetricTable;
import io.mooring.bench.report.Unit;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.ProcessUsage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures typical registry work: many short-lived connections, and changes with many watchers. */
@Command(
    name = "fleet",
    header = "A registry with 1,000 clients, at saturation or under normal load",
    description =
        "Simulates a fleet of clients that each have their own connection, register ten instances"
            + " and watch five services. By default, measures peak throughput for connecting,"
            + " registering, replacing instances, listing services and client startup. With"
            + " --normal-load, measures CPU time and latency while every instance renews its lease"
            + " at the default TTL. Each round starts new members. Add --production for TLS and"
            + " authentication.")
final class FleetBench extends RegistryPreset {
  private static final int DEFAULT_SECONDS = 5;
  private static final int GENERATOR_WARM_UP_CONNECTS_PER_CLIENT = 4;
  private static final int MAX_WARM_UP_PASSES = 3;

  /** Figures that explain the main ones. */
  static final List<Figure> DETAILS =
      List.of(
          Figure.cpu("JIT compiler CPU", "all members", Period::compilerCpu),
          Figure.cpu("load generator CPU", "the benchmark itself", Period::generatorCpu),
          new Figure("wakeups", "threads of all members", Unit.PER_SECOND, Period::wakeUps),
          new Figure("responses", "to all requests", Unit.PER_SECOND, Period::responses));

  @Option(
      names = "--seconds",
      description = "Duration of each phase [5s], or of the warm period with --normal-load [1m]")
  double seconds;

  @Option(
      names = "--rate",
      description =
          "With --normal-load, send a mix of this many requests per second, such as 500, instead"
              + " of renewing every instance at the default TTL")
  int rate;

  @Option(
      names = "--warm-up",
      description =
          "Time under load before measuring, with --normal-load. Its first minute is"
              + " reported separately [3m]")
  int warmUpSeconds = 180;

  @Option(
      names = "--replicas",
      description =
          "Number of read replicas, which then serve all clients. For etcd, the number of gRPC"
              + " proxies [0]")
  int replicas;

  private final NormalLoad normalLoad = new NormalLoad(this);
  private final Job replacements = job("Instances replaced", "including event delivery");
  private final Job lists = job("Lists of a service", "linearizable");
  private final Job clientStartups =
      job("Programs started", "connect, authenticate, list and watch five services");
  private final Job warmConnections = job("Connections, warm members", "each with five watches");
  private final Job coldConnections = job("Connections, new members", "each with five watches");
  private final Job registration = job("Registrations, new members", "including event delivery");

  private record Job(Metric rate, Metric cpuTime) {}

  /** Starts an asynchronous phase, whose future yields the number of operations completed. */
  private interface Work extends Supplier<CompletableFuture<? extends Number>> {}

  FleetBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS, 10_000);
    uses(normalLoad, members, rounds);
    defaultMembers = 3;
    loadsKeys = true;
  }

  private Job job(String title, String explanation) {
    return new Job(
        metrics.rate(title, explanation),
        details.time(title + ": CPU time", "all members, per operation"));
  }

  @Override
  RegistryShape shape() {
    RegistryShape shape = RegistryShape.fleet(instances);
    return normalLoad.isEnabled() ? shape.unrenewed().withTtl(normalLoad.ttlSeconds()) : shape;
  }

  @Override
  void validateOptions() {
    if (seconds == 0) {
      seconds = normalLoad.isEnabled() ? NormalLoad.DEFAULT_SECONDS : DEFAULT_SECONDS;
    }
    if (normalLoad.isEnabled()) {
      normalLoad.validateOptions();
      turnsPerRound = normalLoad.turnsPerRound();
    } else {
      unusedOptions.addAll(List.of("--restart-member", "--renewals-only", "--rate", "--warm-up"));
    }
  }

  @Override
  void restore(ConnectedTarget connectedTarget) throws IOException {
    if (replicas > 0) {
      connectedTarget.startEmpty();
    }
    super.restore(connectedTarget);
  }

  /**
   * Warms up the load generator, whose JIT compilation would otherwise count against the first
   * target. It runs against every target, because their responses take different code paths. The
   * members are then discarded, since each round starts new ones.
   */
  @Override
  void warmUp(Turn turn) throws IOException {
    progress.startStep(turn.name + ": warming up the load generator");
    try (RegistryScenario scenario = prepare(turn);
        TransientClients transientClients = transientClients(scenario)) {
      if (normalLoad.isEnabled()) {
        normalLoad.warmUpLoadGenerator(scenario);
      } else {
        scenario.connect();
        scenario.populate();
        int connects = GENERATOR_WARM_UP_CONNECTS_PER_CLIENT * shape().clients();
        await(transientClients.runConnections(number -> number < connects), TIMEOUT_SECONDS);
      }
    }
    turn.target.servers().killAndForget();
  }

  @Override
  void measure(Turn turn) throws IOException {
    if (normalLoad.isEnabled()) {
      normalLoad.measure(turn);
    } else {
      saturate(turn);
    }
  }

  /** Starts new members, and then {@link #prepare}s them. */
  private RegistryScenario start(Turn turn) throws IOException {
    turn.killAllTargets();
    turn.target.startEmpty();
    return prepare(turn);
  }

  /** Starts any replicas, and returns a scenario whose clients have not connected yet. */
  RegistryScenario prepare(Turn turn) throws IOException {
    turn.target.startReplicas(replicas);
    ConnectedTarget.awaitIdle(List.of(turn.target));
    return RegistryScenario.withManyClients(this, turn.target);
  }

  private TransientClients transientClients(RegistryScenario scenario) {
    return new TransientClients(
        scenario.connector, scenario.cluster.clientEndpoints(), shape(), CONCURRENT_CONNECTS);
  }

  /**
   * Adds the CPU use of the voters, the leader and the replicas. JIT compilation is left out,
   * because in a short period it would hide the differences between them.
   */
  void addCpuByRole(MetricTable table, String name, String target, int leader, Period period) {
    int voters = members.count();
    List<Figure> figures = new ArrayList<>();
    figures.add(
        Figure.cpu("voters' CPU", "all voters, without JIT", it -> it.cpuWithoutJit(0, voters)));
    figures.add(
        Figure.cpu("leader's CPU", "without JIT", it -> it.cpuWithoutJit(leader, leader + 1)));
    if (replicas > 0) {
      figures.add(
          Figure.cpu(
              "replicas' CPU",
              "all replicas, without JIT",
              it -> it.cpuWithoutJit(voters, voters + replicas)));
    }
    figures.forEach(it -> it.addTo(table, name + ": " + it.title(), target, period));
  }

  void addDetails(String name, String target, Period period) {
    DETAILS.forEach(it -> it.addTo(details, name + ": " + it.title(), target, period).unranked());
  }

  private void saturate(Turn turn) throws IOException {
    RegistryShape shape = shape();
    try (RegistryScenario scenario = start(turn);
        TransientClients transientClients = transientClients(scenario)) {
      RegistryClients registry = scenario.clients;
      measure(
          coldConnections,
          turn,
          () ->
              registry
                  .connect(CONCURRENT_CONNECTS)
                  .thenCompose(open -> registry.watch())
                  .thenApply(watching -> shape.clients()));
      measure(
          registration,
          turn,
          withEventDelivery(registry, () -> registry.register().thenApply(done -> instances)));

      Map<Job, Work> warmJobs = new LinkedHashMap<>();
      warmJobs.put(
          replacements,
          withEventDelivery(registry, () -> registry.replaceAtFullSpeed(during(seconds))));
      warmJobs.put(lists, () -> registry.listAtFullSpeed(during(seconds)));
      warmJobs.put(warmConnections, () -> transientClients.runConnections(during(seconds)));
      warmJobs.put(clientStartups, () -> transientClients.runStartups(during(seconds)));
      warmUpMembers(turn, warmJobs.values());
      for (Map.Entry<Job, Work> job : warmJobs.entrySet()) {
        measure(job.getKey(), turn, job.getValue());
      }
      scenario.verify(turn.name);
    }
  }

  private static Work withEventDelivery(RegistryClients registry, Work writes) {
    return () ->
        writes
            .get()
            .thenCompose(count -> registry.outcome(LOSS_TIMEOUT_SECONDS).thenApply(seen -> count));
  }

  /**
   * Repeats all jobs until the JIT compilers are idle, up to {@link #MAX_WARM_UP_PASSES} times. The
   * jobs share code, so a member's first run of one job makes it recompile code for the others.
   */
  private void warmUpMembers(Turn turn, Collection<Work> jobs) throws IOException {
    List<Long> members = turn.target.processes();
    double idleCompilerMs =
        TargetWarmUp.IDLE_COMPILER_MS_PER_SECOND * members.size() * seconds * jobs.size();
    for (int pass = 0; pass < MAX_WARM_UP_PASSES; pass++) {
      long compilerMs = ProcessUsage.compilerMs(members);
      for (Work job : jobs) {
        await(job.get(), seconds + TIMEOUT_SECONDS);
      }
      if (ProcessUsage.compilerMs(members) - compilerMs <= idleCompilerMs) {
        return;
      }
    }
  }

  private void measure(Job job, Turn turn, Work work) throws IOException {
    List<Long> processes = turn.target.processes();
    double cpuMs = ProcessUsage.of(processes).cpuMs();
    long beganNs = System.nanoTime();
    double count = await(work.get(), seconds + TIMEOUT_SECONDS).doubleValue();
    turn.record(job.rate, count * 1e9 / (System.nanoTime() - beganNs));
    turn.record(job.cpuTime, 1e3 * (ProcessUsage.of(processes).cpuMs() - cpuMs) / count);
  }

  @Override
  List<Metric> mainMetrics() {
    return normalLoad.isEnabled() ? metrics.comparedWith(Targets.ETCD) : metrics.list();
  }

  @Override
  String describe() {
    @SuppressWarnings("InlineFormatString") // too long to read well inline
    String topology =
        " The clients use %s read replicas, or gRPC proxies for etcd. Figures for all members"
            + " include them.";
    return describeLoad() + (replicas == 0 ? "" : topology.formatted(replicas));
  }

  private String describeLoad() {
    RegistryShape shape = shape();
    if (normalLoad.isEnabled()) {
      return normalLoad.describe(shape);
    }
    return Text.format(
        "%,d clients with one connection each watch %d services and register %,d instances of"
            + " %,d services, with %d-byte records. %d operations run concurrently, or %d in"
            + " the phases that open connections. Replacing an instance takes a lease revoke, a"
            + " lease grant and a put of a new key.",
        shape.clients(),
        TransientClients.SERVICES_PER_CLIENT,
        instances,
        shape.services(),
        shape.valueBytes(),
        shape.concurrency(),
        CONCURRENT_CONNECTS);
  }
}
