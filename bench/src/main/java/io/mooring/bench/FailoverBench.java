package io.mooring.bench;

import io.mooring.bench.client.Endpoint;
import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.ClusterOptions;
import io.mooring.bench.options.CompactionOptions;
import io.mooring.bench.options.Converters;
import io.mooring.bench.options.StoreOptions;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LocalServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Kills the leader of a cluster, waits until another member answers a put, and measures how fast
 * the new leader is at first. It has only followed so far, so a JVM has not compiled its new work.
 */
@Command(
    name = "failover",
    header = "kill -9 of the leader to the first answered put, and the speed after it",
    description =
        "Kills the leader of a cluster, waits until another member answers a put, and "
            + "measures how fast the new leader is at first. It needs --members 3.")
final class FailoverBench implements Workload {
  private static final int AFTER_SECONDS = 2;

  @Mixin private final StoreOptions store;
  @Mixin private final ClientOptions clients;
  @Mixin private final ClusterOptions cluster;
  @Mixin private final CompactionOptions compaction;
  @Mixin private final Turns turns;

  @Option(
      names = "--warm-up",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description = "of puts before each kill [15s]")
  private int warmUpSeconds = 15;

  private final Progress progress;
  private final Metric outage =
      new Metric(
          "Without writes", "from kill -9 to the first answered put", Unit.MICROSECONDS, false);
  private final Metric before = new Metric("Old leader", "puts", Unit.PER_SECOND, true);
  private final Metric after =
      new Metric(
          "New leader", "puts from one to two seconds after its first", Unit.PER_SECOND, true);
  private final List<String> warnings = new ArrayList<>();

  FailoverBench(Setup setup) {
    store = setup.store();
    clients = setup.clients();
    cluster = setup.cluster();
    compaction = setup.compaction();
    turns = new Turns(setup.progress());
    progress = setup.progress();
  }

  @Override
  public Scope scope() {
    return Scope.DISPOSABLE_SERVERS;
  }

  @Override
  public void check() {
    cluster.members().requireCluster(name());
  }

  @Override
  public double expectedSeconds() {
    return turns.rounds() * (warmUpSeconds + 2.0 * Setup.START_SECONDS);
  }

  @Override
  public int progressSteps() {
    return turns.rounds();
  }

  @Override
  public void measure(List<Subject> subjects) throws IOException {
    turns.take(
        "failover",
        subjects,
        subject -> {
          Subject.awaitRest(subjects);
          failOver(subject);
        });
  }

  @Override
  public Section report() {
    String description =
        ("The leader is killed after %s s of puts from %s, to %s.%s The new leader has one"
                + " follower less to share the machine with.")
            .formatted(
                warmUpSeconds, clients.describe(), store.data().describe(), cluster.describe());
    return Section.of(name(), description, List.of(outage, before, after)).withWarnings(warnings);
  }

  private void failOver(Subject subject) throws IOException {
    LocalServers servers = subject.servers();
    before.add(servers.name(), rateInLastSecond(subject, warmUpSeconds));
    int leader = subject.leader();
    List<Endpoint> survivors = new ArrayList<>(servers.endpoints());
    survivors.remove(leader);
    long killedNs = System.nanoTime();
    servers.kill(leader);
    subject.awaitWrite(survivors.get(0));
    outage.add(servers.name(), (System.nanoTime() - killedNs) / 1_000.0);
    subject.connectAmong(survivors);
    after.add(servers.name(), rateInLastSecond(subject, AFTER_SECONDS));
    servers.startMember(leader);
    subject.awaitReturn();
    subject.awaitWrite(servers.endpoints().get(leader)); // it has caught up
  }

  private double rateInLastSecond(Subject subject, int seconds) throws IOException {
    Timeline puts = new Timeline(progress);
    warnings.addAll(subject.failures(subject.put(seconds, puts)));
    return puts.rate(seconds - 1, seconds);
  }
}
