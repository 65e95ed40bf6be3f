package io.mooring.bench;

import io.mooring.bench.load.CheckedInstances;
import io.mooring.bench.options.Converters;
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
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What health checks cost a cluster of three, and how soon a dead instance leaves DNS. */
@Command(
    name = "checks",
    header = "the CPU time of health checks, and the time from a death to DNS",
    description =
        "Three members probe instances over HTTP. It measures their CPU time, and how soon a "
            + "dead instance leaves DNS. It runs on lmdb, unless --engines names others.")
final class ChecksBench implements Workload {

  private static final int MEMBERS = 3;
  private static final int MORTALS = 10;

  @Mixin private final Turns turns;

  @Option(
      names = "--instances",
      paramLabel = "N",
      converter = Converters.Instances.class,
      description = "each with a check [10000]")
  private int instanceCount = 10_000;

  @Option(
      names = "--warm-up",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description = "of probes before the first round [15s]")
  private int warmUpSeconds = 15;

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

  ChecksBench(Setup setup) {
    turns = new Turns(setup.progress());
    progress = setup.progress();
  }

  @Override
  public Scope scope() {
    return Scope.OWN_MEMBERS;
  }

  @Override
  public double expectedSeconds() {
    return 3 * Setup.START_SECONDS
        + instanceCount / 400.0
        + warmUpSeconds
        + (turns.rounds() + 2.0) * CheckedInstances.INTERVAL_SECONDS;
  }

  @Override
  public int progressSteps() {
    return 2 + turns.rounds();
  }

  @Override
  public void measure(List<Subject> subjects) throws IOException {
    Turns.once(subjects, this::measure);
  }

  private void measure(Subject subject) throws IOException {
    InetSocketAddress dns = LocalServers.freeDnsAddress();
    String probesLoopback = "--health-check-networks=127.0.0.1";
    List<List<String>> flags =
        new ArrayList<>(Collections.nCopies(MEMBERS, List.of(probesLoopback)));
    flags.set(
        0,
        List.of(
            probesLoopback,
            "--dns-rate-limit=0",
            "--listen-dns=" + dns.getAddress().getHostAddress() + ":" + dns.getPort()));
    try (Subject cluster = subject.startVariant(name(), flags);
        CheckedInstances instances = new CheckedInstances(cluster.target.endpoints().get(0), dns)) {
      measure(subject.target.name(), cluster.target.processes(), instances);
    }
  }

  private void measure(String target, List<Long> members, CheckedInstances instances)
      throws IOException {
    progress.step("checks: the instances register, " + target);
    instances.register(instanceCount);
    Subject.pause(1_000L * warmUpSeconds);
    for (int round = 0; round < turns.rounds(); round++) {
      progress.step("checks: %s of %s, %s".formatted(round + 1, turns.rounds(), target));
      double cpuMs = ProcessUsage.of(members).cpuMs();
      long count = instances.probes();
      Subject.pause(1_000L * CheckedInstances.INTERVAL_SECONDS);
      cpu.add(
          target,
          (ProcessUsage.of(members).cpuMs() - cpuMs) / 10.0 / CheckedInstances.INTERVAL_SECONDS);
      probes.add(target, (double) (instances.probes() - count) / CheckedInstances.INTERVAL_SECONDS);
    }
    progress.step("checks: instances die, " + target);
    toDns.add(target, (double) instances.kill(MORTALS));
  }

  @Override
  public Section report() {
    String description =
        String.format(
            Locale.ROOT,
            "%,d instances on three members, each with an HTTP check every %d s over a new"
                + " connection.",
            instanceCount,
            CheckedInstances.INTERVAL_SECONDS);
    return Section.of(name(), description, List.of(probes, cpu, toDns));
  }
}
