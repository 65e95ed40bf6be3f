package io.mooring.bench;

import static io.mooring.bench.support.Waits.await;
import static io.mooring.bench.support.Waits.during;

import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.Programs;
import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.ProcessUsage;
import io.mooring.bench.target.Production;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A registry's own work: many connections that come and go, and changes with many watchers. */
@Command(
    name = "fleet",
    header = "A registry with 1,000 clients, at saturation or under normal load",
    description =
        "Simulates a fleet of clients that each have their own connection, register ten instances"
            + " and watch five services. By default, measures peak throughput for connecting,"
            + " registering, replacing instances, listing services and client startup. With"
            + " --normal-load, measures CPU time and latency at a fixed request rate instead. Each"
            + " round starts new members. Add --production for TLS and authentication.")
final class FleetBench extends RoundsWorkload {
  private static final int USUAL_SECONDS = 5;
  private static final int PATIENCE_SECONDS = 600;
  private static final int EVENT_PATIENCE_SECONDS = 30;
  private static final int CONNECTING_AT_ONCE = 32;
  private static final int MOST_WARM_UP_PASSES = 3;

  @Option(names = "--instances", description = "Number of instances, ten per client [10000]")
  private int instances = 10_000;

  @Option(
      names = "--seconds",
      description = "Duration of each phase [5s], or of the warm period with --normal-load [1m]")
  private double seconds;

  private final NormalLoad normal = new NormalLoad(this);
  private boolean rehearsed;

  private final Job firstClients = new Job("Connections, new members", "each with five watches");
  private final Job registration =
      new Job("Registrations, new members", "including event delivery");
  private final Job deploy = new Job("Instances replaced", "including event delivery");
  private final Job lists = new Job("Lists of a service", "linearizable");
  private final Job laterClients = new Job("Connections, warm members", "each with five watches");
  private final Job starts =
      new Job("Programs started", "connect, authenticate, list and watch five services");

  private record Job(Metric rate, Metric cpuTime) {
    Job(String title, String explanation) {
      this(
          Metric.rate(title, explanation),
          Metric.time(title + ": CPU time", "all members, per operation"));
    }
  }

  /** Begins some work, whose result is how much it has done. */
  private interface Work extends Supplier<CompletableFuture<? extends Number>> {}

  FleetBench(Setup setup) {
    super(setup, Scope.DISPOSABLE_SERVERS);
    uses(normal, members, turns);
    usualMembers = 3;
    loadsKeys = true;
  }

  @Override
  void check() {
    if (seconds == 0) {
      seconds = normal.isEnabled() ? NormalLoad.USUAL_SECONDS : USUAL_SECONDS;
    }
    if (normal.isEnabled()) {
      normal.check();
    } else {
      unusedOptions.addAll(NormalLoad.OPTIONS);
    }
  }

  @Override
  void turn(Subject subject, List<Subject> all) throws IOException {
    if (!normal.isEnabled()) {
      saturate(subject, startNewMembers(subject, all));
      return;
    }
    RegistryShape shape = RegistryShape.fleet(instances).unrenewed();
    if (!rehearsed) {
      normal.rehearse(subject, startNewMembers(subject, all), shape);
      rehearsed = true;
    }
    normal.measure(subject, startNewMembers(subject, all), shape, (int) Math.ceil(seconds));
  }

  /** Returns the connector for their clients. */
  private static Connector startNewMembers(Subject subject, List<Subject> all) throws IOException {
    all.forEach(one -> one.servers().dismiss());
    subject.startEmpty();
    Subject.awaitRest(List.of(subject));
    Production production = subject.servers().production();
    return production == null ? subject.connector : production.forCrowd(subject.connector);
  }

  private void saturate(Subject subject, Connector connector) throws IOException {
    List<Endpoint> endpoints = subject.target.endpoints();
    RegistryShape shape = RegistryShape.fleet(instances);
    try (Registry registry = new Registry(connector, endpoints, shape);
        Programs programs = new Programs(connector, endpoints, shape, CONNECTING_AT_ONCE)) {
      measure(
          firstClients,
          subject,
          () ->
              registry
                  .connect(CONNECTING_AT_ONCE)
                  .thenCompose(open -> registry.watch())
                  .thenApply(watching -> shape.clients()));
      measure(
          registration,
          subject,
          withEvents(registry, () -> registry.register().thenApply(done -> instances)));

      Map<Job, Work> warmJobs = new LinkedHashMap<>();
      warmJobs.put(deploy, withEvents(registry, () -> registry.replaceAtOnce(during(seconds))));
      warmJobs.put(lists, () -> registry.list(during(seconds)));
      warmJobs.put(laterClients, () -> programs.connect(during(seconds)));
      warmJobs.put(starts, () -> programs.start(during(seconds)));
      warmUp(subject, warmJobs.values());
      for (Map.Entry<Job, Work> job : warmJobs.entrySet()) {
        measure(job.getKey(), subject, job.getValue());
      }
      warnings.addAll(await(registry.outcome(0), PATIENCE_SECONDS).warnings(subject.name()));
      warnings.addAll(await(registry.calls(), PATIENCE_SECONDS).warnings(subject.name()));
    }
  }

  private static Work withEvents(Registry registry, Work writes) {
    return () ->
        writes
            .get()
            .thenCompose(
                count -> registry.outcome(EVENT_PATIENCE_SECONDS).thenApply(seen -> count));
  }

  /**
   * Runs all jobs until the compilers rest. The jobs share code, so one that is new to a member
   * makes it compile the others again.
   */
  private void warmUp(Subject subject, Collection<Work> jobs) throws IOException {
    List<Long> members = subject.target.processes();
    double restingMs = WarmUp.IDLE_COMPILER_MS_PER_SECOND * members.size() * seconds * jobs.size();
    for (int pass = 0; pass < MOST_WARM_UP_PASSES; pass++) {
      long compilerMs = ProcessUsage.compilerMs(members);
      for (Work job : jobs) {
        await(job.get(), seconds + PATIENCE_SECONDS);
      }
      if (ProcessUsage.compilerMs(members) - compilerMs <= restingMs) {
        return;
      }
    }
  }

  private void measure(Job job, Subject subject, Work work) throws IOException {
    List<Long> processes = subject.target.processes();
    double cpuMs = ProcessUsage.of(processes).cpuMs();
    long beganNs = System.nanoTime();
    double count = await(work.get(), seconds + PATIENCE_SECONDS).doubleValue();
    job.rate.add(subject.name(), count * 1e9 / (System.nanoTime() - beganNs));
    job.cpuTime.add(subject.name(), 1e3 * (ProcessUsage.of(processes).cpuMs() - cpuMs) / count);
  }

  @Override
  Section report() {
    RegistryShape shape = RegistryShape.fleet(instances);
    if (normal.isEnabled()) {
      return normal.report(shape, (int) Math.ceil(seconds));
    }
    String description =
        Text.format(
            "%,d clients with one connection each watch %d services and register %,d instances of"
                + " %,d services, with %d-byte records. %d operations run concurrently, or %d in"
                + " the phases that open connections. Replacing an instance takes a lease revoke, a"
                + " lease grant and a put of a new key.",
            shape.clients(),
            Programs.SERVICES,
            instances,
            shape.services(),
            shape.valueBytes(),
            shape.callsAtOnce(),
            CONNECTING_AT_ONCE);
    List<Job> jobs = List.of(deploy, lists, starts, laterClients, firstClients, registration);
    return section(description, jobs.stream().map(Job::rate).toList())
        .withDetails(jobs.stream().map(Job::cpuTime).toList());
  }
}
