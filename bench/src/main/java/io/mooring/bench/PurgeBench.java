package io.mooring.bench;

import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Load;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.options.ClientOptions;
import io.mooring.bench.options.ClusterOptions;
import io.mooring.bench.options.Converters;
import io.mooring.bench.options.StoreOptions;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures how long puts wait while one request deletes all keys, and while a compaction removes
 * them. The puts arrive at a fixed rate and go to the deleted range.
 */
@Command(
    name = "purge",
    header = "puts beside a delete of all keys, and beside their compaction",
    description =
        "Measures how long puts wait while one request deletes all keys, and while a "
            + "compaction removes them.")
final class PurgeBench implements Workload {
  private static final int DEFAULT_RATE = 1_000;
  private static final int LONGEST_SECONDS = 300;

  @Mixin private final StoreOptions store;
  @Mixin private final ClientOptions clients;
  @Mixin private final ClusterOptions cluster;
  @Mixin private final Turns turns;

  @Option(
      names = "--rate",
      paramLabel = "N",
      converter = Converters.Rate.class,
      description = "puts a second [1000]")
  private int rate;

  @Option(
      names = "--seconds",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description = "of puts alone, and after each answer [3s]")
  private int seconds = 3;

  @Option(
      names = "--warm-up",
      paramLabel = "TIME",
      converter = Converters.Seconds.class,
      description = "of puts before the first round [15s]")
  private int warmUpSeconds = 15;

  private final Setup setup;
  private final Latencies latencies = new Latencies("Puts beside the delete and the compaction");
  private final List<String> warnings = new ArrayList<>();
  private final Metric alone = time("Slowest put alone", "");
  private final Phase delete = Phase.of("delete");
  private final Phase compaction = Phase.of("compaction");

  private record Phase(String name, Metric slowestPut, Metric medianPut, Metric duration) {
    static Phase of(String name) {
      return new Phase(
          name,
          time("Slowest put, " + name, "during it, and some seconds after its answer"),
          time("Median put, " + name, "in the same time"),
          time("The " + name + " itself", "until its answer"));
    }
  }

  PurgeBench(Setup setup) {
    this.setup = setup;
    store = setup.store();
    clients = setup.clients();
    cluster = setup.cluster();
    turns = new Turns(setup.progress());
  }

  @Override
  public Scope scope() {
    return Scope.DISPOSABLE_SERVERS;
  }

  @Override
  public double expectedSeconds() {
    return warmUpSeconds + turns.rounds() * (3 * seconds + 2 * setup.fillSeconds());
  }

  @Override
  public int progressSteps() {
    return turns.rounds();
  }

  private int putsPerSecond() {
    return rate == 0 ? DEFAULT_RATE : rate;
  }

  private static Metric time(String title, String explanation) {
    return new Metric(title, explanation, Unit.MICROSECONDS, false);
  }

  @Override
  public void warmUp(Subject subject) throws IOException {
    subject.load().run(Mix.parse("put", subject.space), 0, warmUpSeconds, Load.Progress.NONE);
  }

  @Override
  public void measure(List<Subject> subjects) throws IOException {
    turns.take(
        "purge",
        subjects,
        subject -> {
          String target = subject.target.name();
          Subject.awaitRest(subjects);
          Recorder puts = put(subject, seconds, Load.Progress.NONE);
          alone.add(target, (double) puts.allLatencies().getMaxValue());
          putBeside(subject, delete, "DeleteRange", KeySpace.deleteAll());
          CompactionRequest physical =
              CompactionRequest.newBuilder()
                  .setRevision(subject.revision())
                  .setPhysical(true)
                  .build();
          putBeside(subject, compaction, "Compact", physical);
          subject.fill();
        });
  }

  @Override
  public Section report() {
    String description =
        String.format(
            Locale.ROOT,
            "One request deletes %s, and another compacts the store. Meanwhile %s send %,d puts a"
                + " second to the same keys.%s",
            store.data().describe(),
            clients.describe(),
            putsPerSecond(),
            cluster.describe());
    List<Metric> metrics =
        List.of(
            delete.slowestPut,
            delete.medianPut,
            delete.duration,
            compaction.slowestPut,
            compaction.medianPut,
            compaction.duration,
            alone);
    return Section.of(name(), description, metrics).withLatencies(latencies).withWarnings(warnings);
  }

  /** Sends a request, and goes on putting while the target finishes its work behind the answer. */
  private void putBeside(Subject subject, Phase phase, String method, MessageLite request)
      throws IOException {
    String target = subject.target.name();
    Call call =
        new Call(subject.admin, subject.recipients().get(0), "/etcdserverpb.KV/" + method, request);
    Recorder puts = put(subject, LONGEST_SECONDS, call);
    latencies.add(target, puts.allLatencies());
    phase.slowestPut.add(target, (double) puts.allLatencies().getMaxValue());
    phase.medianPut.add(target, (double) puts.allLatencies().getValueAtPercentile(50));
    if (call.succeeded) {
      phase.duration.add(target, (call.answeredNs - call.sentNs) / 1_000.0);
    } else {
      warnings.add("%s: the %s has failed or timed out.".formatted(target, phase.name));
    }
  }

  private Recorder put(Subject subject, int seconds, Load.Progress watcher) throws IOException {
    Recorder puts =
        subject.load().run(Mix.parse("put", subject.space), putsPerSecond(), seconds, watcher);
    warnings.addAll(subject.failures(puts));
    return puts;
  }

  /** Sends a request once the puts are under way, and ends them some seconds after its answer. */
  private final class Call implements Load.Progress {
    private final Connector connector;
    private final Endpoint member;
    private final String path;
    private final MessageLite request;
    private long sentNs;
    private volatile long answeredNs;
    private volatile boolean succeeded;

    Call(Connector connector, Endpoint member, String path, MessageLite request) {
      this.connector = connector;
      this.member = member;
      this.path = path;
      this.request = request;
    }

    @Override
    public boolean mayStop(double elapsedSeconds, long answeredPuts) {
      if (sentNs == 0 && answeredPuts > 0) {
        sentNs = System.nanoTime();
        CompletableFuture<?> unused =
            connector
                .send(member, path, request)
                .whenComplete(
                    (reply, failure) -> {
                      answeredNs = System.nanoTime();
                      succeeded = failure == null;
                    });
      }
      long afterNs = TimeUnit.SECONDS.toNanos(seconds);
      return answeredNs != 0 && System.nanoTime() - answeredNs > afterNs;
    }
  }
}
