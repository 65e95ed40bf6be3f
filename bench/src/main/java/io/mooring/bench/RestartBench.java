package io.mooring.bench;

import io.mooring.bench.load.Load;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.support.Waits;
import io.mooring.bench.target.LocalServers;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Ends all members of a target at once, starts them again, and waits until a put is answered. */
@Command(
    name = "restart",
    header = "kill -9 to the first answered put",
    description =
        "Kills all members right after a time of puts, starts them again, and waits until a "
            + "put is answered. Then it does so once more, at rest.")
final class RestartBench extends RoundsWorkload {

  @Option(names = "--seconds", description = "of puts before the kill [3s]")
  private int seconds = 3;

  private final Metric killed =
      Metric.time(
          "Back after a crash", "from the new start behind kill -9 to the first answered put");
  private final Metric rested = Metric.time("The same at rest", "killed again some seconds later");

  RestartBench(Setup setup) {
    super(setup, Scope.STARTED_SERVERS);
    uses(store, clients, cluster, compaction, turns);
    suitsProduction = false;
  }

  @Override
  void turn(Subject subject, List<Subject> all) throws IOException {
    if (subject.target instanceof LocalServers) {
      subject.put(seconds, Load.Progress.NONE);
      killed.add(subject.name(), restart(subject) / 1_000.0);
      Waits.pause(SizeBench.SETTLE_MS);
      rested.add(subject.name(), restart(subject) / 1_000.0);
      subject.awaitReturn();
      subject.compactionWarnings(); // the kill may have ended a compaction
      Subject.awaitRest(all);
    }
  }

  @Override
  Section report() {
    String description =
        "Every member was killed right after %s s of puts from %s. The store has %s.%s"
            .formatted(seconds, clients.describe(), store.data().describe(), cluster.describe());
    return section(description, List.of(killed, rested));
  }

  private static long restart(Subject subject) throws IOException {
    LocalServers servers = subject.servers();
    servers.killAll();
    long startNs = System.nanoTime();
    servers.startAll();
    subject.awaitWrite(servers.endpoints().get(0));
    return System.nanoTime() - startNs;
  }
}
