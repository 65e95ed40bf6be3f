package io.mooring.bench;

import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.CompactionOptions;
import io.mooring.bench.options.MemberOptions;
import io.mooring.bench.options.StoreOptions;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Restarts one member after the other, while the cluster has half of the load that it can take. */
@Command(
    name = "rolling",
    header = "a rolling restart under half of the best rate",
    description =
        "Measures the best rate of each target, offers half of it, and restarts one member after "
            + "the other. When a member serves again, it gets its share of the clients at once.")
final class RollingBench implements Workload {
  private static final String CALLS = "put=3,compare-and-put=1,get=4,renew-each=2";
  private static final int FULL_SECONDS = 16;
  private static final int PAUSE_SECONDS = 4;
  private static final int LONGEST_SECONDS = 600;

  @Mixin private final StoreOptions store;
  @Mixin private final ClientOptions clients;
  @Mixin private final MemberOptions members;
  @Mixin private final CompactionOptions compaction;
  @Mixin private final Turns turns;

  private final Progress progress;
  private final Metric slowest = new Metric("Slowest second", "requests", Unit.PER_SECOND, true);
  private final Metric offered =
      new Metric("Offered", "half of the best rate", Unit.PER_SECOND, true);
  private final Metric failed =
      new Metric("Failed requests", "they are not repeated", Unit.COUNT, false);
  private final Metric duration =
      new Metric("All restarts", "with the pauses", Unit.MICROSECONDS, false);
  private final Metric timeline = new Metric("Requests", "answered", Unit.PER_SECOND, true);

  RollingBench(Setup setup) {
    store = setup.store();
    clients = setup.clients();
    members = setup.cluster().members();
    compaction = setup.compaction();
    turns = new Turns(setup.progress());
    progress = setup.progress();
  }

  @Override
  public Scope scope() {
    return Scope.DISPOSABLE_SERVERS;
  }

  @Override
  public int usualMembers() {
    return 3;
  }

  @Override
  public void check() {
    members.requireCluster(name());
  }

  @Override
  public double expectedSeconds() {
    return turns.rounds()
        * (FULL_SECONDS + members.count() * (PAUSE_SECONDS + 2.0 * Setup.START_SECONDS));
  }

  @Override
  public int progressSteps() {
    return turns.rounds();
  }

  @Override
  public void measure(List<Subject> subjects) throws IOException {
    turns.take(name(), subjects, subject -> round(subject, subjects));
  }

  private void round(Subject subject, List<Subject> all) throws IOException {
    Subject.awaitRest(all);
    Mix mix = Mix.parse(CALLS, subject.space);
    Timeline full = new Timeline(progress);
    subject.run(mix, 0, FULL_SECONDS, full);
    double rate = Math.max(1, full.rate(FULL_SECONDS / 2.0, FULL_SECONDS) / 2);

    Timeline answers = new Timeline(progress);
    long startNs = System.nanoTime();
    FutureTask<Long> restarts = new FutureTask<>(() -> restartAll(subject));
    new Thread(restarts, "restarts").start();
    Recorder phase =
        subject.run(
            mix,
            rate,
            LONGEST_SECONDS,
            (elapsed, count) -> answers.mayStop(elapsed, count) || restarts.isDone());
    double seconds = (RegistryBench.await(restarts, 1) - startNs) / 1e9;

    String target = subject.target.name();
    List<Double> rates =
        IntStream.range(0, (int) seconds).mapToObj(i -> answers.rate(i, i + 1)).toList();
    slowest.add(target, Collections.min(rates));
    offered.add(target, rate);
    failed.add(target, phase.failures().values().stream().mapToDouble(count -> count).sum());
    duration.add(target, seconds * 1e6);
    if (timeline.values(target).isEmpty()) {
      rates.forEach(each -> timeline.add(target, each));
    }
  }

  /** Returns the time of its end. */
  private long restartAll(Subject subject) throws IOException {
    for (int member = 0; member < members.count(); member++) {
      subject.servers().stop(member);
      subject.servers().startMember(member);
      subject.awaitReady(LONGEST_SECONDS);
      subject.load().spread();
      Subject.pause(1_000L * PAUSE_SECONDS);
    }
    return System.nanoTime();
  }

  @Override
  public Section report() {
    String description =
        "%s send %s to %s. Each member stops %s s after the one before serves again."
            .formatted(clients.describe(), CALLS, store.data().describe(), PAUSE_SECONDS);
    return Section.of(name(), description, List.of(slowest, offered, failed, duration))
        .withCurves(new Section.Curves(Map.of(), List.of(timeline), 1_000));
  }
}
