package io.mooring.bench;

import io.mooring.bench.load.Load;
import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.ClusterOptions;
import io.mooring.bench.options.CompactionOptions;
import io.mooring.bench.options.Converters;
import io.mooring.bench.options.StoreOptions;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.Target;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Ends all members of a target at once, starts them again, and waits until a put is answered. */
@Command(
    name = "restart",
    header = "kill -9 to the first answered put",
    description =
        "Kills all members right after a time of puts, starts them again, and waits until a "
            + "put is answered. Then it does so once more, at rest.")
final class RestartBench implements Workload {

  @Mixin private final StoreOptions store;
  @Mixin private final ClientOptions clients;
  @Mixin private final ClusterOptions cluster;
  @Mixin private final CompactionOptions compaction;
  @Mixin private final Turns turns;

  @Option(
      names = "--seconds",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description = "of puts before the kill [3s]")
  private int seconds = 3;

  private final Metric killed =
      new Metric(
          "Back after a crash",
          "from the new start behind kill -9 to the first answered put",
          Unit.MICROSECONDS,
          false);
  private final Metric rested =
      new Metric("The same at rest", "killed again some seconds later", Unit.MICROSECONDS, false);

  RestartBench(Setup setup) {
    store = setup.store();
    clients = setup.clients();
    cluster = setup.cluster();
    compaction = setup.compaction();
    turns = new Turns(setup.progress());
  }

  @Override
  public Scope scope() {
    return Scope.STARTED_SERVERS;
  }

  @Override
  public boolean suitsProduction() {
    return false;
  }

  @Override
  public double expectedSeconds() {
    return turns.rounds() * (seconds + 3.0 * Setup.START_SECONDS);
  }

  @Override
  public int progressSteps() {
    return turns.rounds();
  }

  @Override
  public void measure(List<Subject> subjects) throws IOException {
    turns.take(
        "restart",
        subjects,
        subject -> {
          Target target = subject.target;
          if (target instanceof LocalServers) {
            subject.put(seconds, Load.Progress.NONE);
            killed.add(target.name(), restart(subject) / 1_000.0);
            Subject.pause(SizeBench.SETTLE_MS);
            rested.add(target.name(), restart(subject) / 1_000.0);
            subject.awaitReturn();
            Subject.awaitRest(subjects);
          }
        });
  }

  @Override
  public Section report() {
    String description =
        "Every member was killed right after %s s of puts from %s. The store has %s.%s"
            .formatted(seconds, clients.describe(), store.data().describe(), cluster.describe());
    return Section.of(name(), description, List.of(killed, rested));
  }

  private static long restart(Subject subject) throws IOException {
    LocalServers servers = subject.servers();
    int members = servers.endpoints().size();
    for (int i = 0; i < members; i++) {
      servers.kill(i);
    }
    long startNs = System.nanoTime();
    for (int i = 0; i < members; i++) {
      servers.startMember(i);
    }
    subject.awaitWrite(servers.endpoints().get(0));
    return System.nanoTime() - startNs;
  }
}
