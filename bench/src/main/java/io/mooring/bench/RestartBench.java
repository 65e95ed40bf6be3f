package io.mooring.bench;

import io.mooring.bench.load.Load;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.LocalServers;
import io.mooring.bench.target.Target;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Ends all members of a target at once, starts them again, and waits until a put is answered. */
final class RestartBench implements Workload {

  private final BenchOptions options;
  private final Progress progress;

  RestartBench(BenchOptions options, Progress progress) {
    this.options = options;
    this.progress = progress;
  }

  @Override
  public void warmUp(Subject subject) {
    // A restart begins cold by nature.
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    Metric killed =
        new Metric(
            "Back after a crash",
            "from the new start behind kill -9 to the first answered put",
            Unit.MICROSECONDS,
            false);
    Metric rested =
        new Metric("The same at rest", "killed again some seconds later", Unit.MICROSECONDS, false);
    Turns.take(
        "restart",
        options.rounds(),
        subjects,
        progress,
        subject -> {
          Target target = subject.target;
          if (target instanceof LocalServers) {
            subject.put(options.seconds(), Load.Progress.NONE);
            killed.add(target.name(), restart(subject) / 1_000.0);
            Subject.pause(SizeBench.SETTLE_MS);
            rested.add(target.name(), restart(subject) / 1_000.0);
            subject.awaitReturn();
            Subject.awaitRest(subjects);
          }
        });
    return new Section(
        "restart",
        ("Every member was killed right behind %d s of puts. The store has %,d keys with values of"
                + " %,d bytes.")
            .formatted(options.seconds(), options.keys(), options.valueBytes()),
        List.of(killed, rested),
        List.of(),
        Map.of(),
        0,
        List.of());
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
