package io.mooring.bench;

import io.mooring.bench.client.Connector;
import io.mooring.bench.load.CheckedInstances;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.ProcessUsage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** What health checks cost a cluster of three, and how soon a dead instance leaves DNS. */
final class ChecksBench implements Workload {

  static final String NAME = "checks";

  private static final int MEMBERS = 3;
  private static final int INSTANCES = 10_000;
  private static final int MORTALS = 10;

  private final BenchOptions options;
  private final Connector connector;
  private final Progress progress;
  private final Metric probes =
      new Metric("Probes", "as the instances count them", Unit.PER_SECOND, true);
  private final Metric cpu =
      new Metric("CPU time, in % of a core", "of all members together", Unit.COUNT, false);
  private final Metric toDns =
      new Metric(
          "Death to DNS",
          "the slowest of those that die right after a probe",
          Unit.MICROSECONDS,
          false);

  ChecksBench(BenchOptions options, Connector connector, Progress progress) {
    this.options = options;
    this.connector = connector;
    this.progress = progress;
  }

  /** Returns about how long one target takes, beside the start of its members. */
  static double seconds(BenchOptions options) {
    return options.instances(INSTANCES) / 400.0
        + options.warmUpSeconds()
        + (options.rounds() + 2.0) * CheckedInstances.INTERVAL_SECONDS;
  }

  @Override
  public void warmUp(Subject subject) {
    // The members that are measured do not run yet.
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    for (Subject subject : subjects) {
      InetSocketAddress dns = LocalServers.freeDnsAddress();
      List<List<String>> flags =
          new ArrayList<>(
              Collections.nCopies(MEMBERS, List.of("--health-check-networks=127.0.0.1")));
      flags.set(
          0,
          List.of(
              flags.get(0).get(0),
              "--dns-rate-limit=0",
              "--listen-dns=" + dns.getAddress().getHostAddress() + ":" + dns.getPort()));
      try (Subject cluster =
              Subject.prepare(
                  subject.servers().startCluster(NAME, flags),
                  connector,
                  options.space(),
                  options);
          CheckedInstances instances =
              new CheckedInstances(cluster.target.endpoints().get(0), dns)) {
        measure(subject.target.name(), cluster.target.processes(), instances);
      }
    }
    return new Section(
        NAME,
        "%,d instances on three members, each with an HTTP check every %d s over a new connection."
            .formatted(options.instances(INSTANCES), CheckedInstances.INTERVAL_SECONDS),
        List.of(probes, cpu, toDns),
        List.of(),
        Map.of(),
        0,
        List.of());
  }

  private void measure(String target, List<Long> members, CheckedInstances instances)
      throws IOException {
    progress.step("checks: the instances register, " + target);
    instances.register(options.instances(INSTANCES));
    pause(options.warmUpSeconds());
    for (int round = 0; round < options.rounds(); round++) {
      progress.step("checks: %d of %d, %s".formatted(round + 1, options.rounds(), target));
      long cpuMs = ProcessUsage.of(members).cpuMs();
      long count = instances.probes();
      pause(CheckedInstances.INTERVAL_SECONDS);
      cpu.add(
          target,
          (ProcessUsage.of(members).cpuMs() - cpuMs) / 10.0 / CheckedInstances.INTERVAL_SECONDS);
      probes.add(target, (double) (instances.probes() - count) / CheckedInstances.INTERVAL_SECONDS);
    }
    progress.step("checks: instances die, " + target);
    toDns.add(target, (double) instances.kill(MORTALS));
  }

  private static void pause(int seconds) throws IOException {
    try {
      TimeUnit.SECONDS.sleep(seconds);
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
  }
}
