package io.mooring.bench;

import io.mooring.bench.client.Endpoint;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LocalServers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Kills the leader of a cluster, waits until another member answers a put, and measures how fast
 * the new leader is at first. It has only followed so far, so a JVM has not compiled its new work.
 */
final class FailoverBench implements Workload {
  private static final int AFTER_SECONDS = 2;

  private final BenchOptions options;
  private final Progress progress;
  private final Metric outage =
      new Metric(
          "Without writes", "from kill -9 to the first answered put", Unit.MICROSECONDS, false);
  private final Metric before = new Metric("Old leader", "puts", Unit.PER_SECOND, true);
  private final Metric after =
      new Metric(
          "New leader", "puts from one to two seconds after its first", Unit.PER_SECOND, true);
  private final List<String> warnings = new ArrayList<>();

  FailoverBench(BenchOptions options, Progress progress) {
    this.options = options;
    this.progress = progress;
  }

  @Override
  public void warmUp(Subject subject) {
    // Each round begins with a warm-up, since the last one has restarted a member.
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    Turns.take(
        "failover",
        options.rounds(),
        subjects,
        progress,
        subject -> {
          Subject.awaitRest(subjects);
          failOver(subject);
        });
    return new Section(
        "failover",
        ("The leader is killed after %d s of puts from %,d clients.%s The new leader has one"
                + " follower less to share the machine with.")
            .formatted(
                options.warmUpSeconds(),
                options.clients(),
                options.recipients().describe(options.clusterSize())),
        List.of(outage, before, after),
        List.of(),
        Map.of(),
        0,
        warnings);
  }

  private void failOver(Subject subject) throws IOException {
    LocalServers servers = subject.servers();
    before.add(servers.name(), rateInLastSecond(subject, options.warmUpSeconds()));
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
