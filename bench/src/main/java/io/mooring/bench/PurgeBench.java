package io.mooring.bench;

import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Load;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.report.Unit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Measures how long puts wait while one request deletes all keys, and while a compaction removes
 * them. The puts arrive at a fixed rate and go to the deleted range.
 */
final class PurgeBench implements Workload {
  private static final int DEFAULT_RATE = 1_000;
  private static final int LONGEST_SECONDS = 300;

  private final BenchOptions options;
  private final Connector connector;
  private final Progress progress;
  private final int rate;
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

  PurgeBench(BenchOptions options, Connector connector, Progress progress) {
    this.options = options;
    this.connector = connector;
    this.progress = progress;
    this.rate = options.rate() == 0 ? DEFAULT_RATE : options.rate();
  }

  private static Metric time(String title, String explanation) {
    return new Metric(title, explanation, Unit.MICROSECONDS, false);
  }

  @Override
  public void warmUp(Subject subject) throws IOException {
    subject.put(options.warmUpSeconds(), Load.Progress.NONE);
  }

  @Override
  public Section measure(List<Subject> subjects) throws IOException {
    Turns.take(
        "purge",
        options.rounds(),
        subjects,
        progress,
        subject -> {
          String target = subject.target.name();
          Subject.awaitRest(subjects);
          Recorder puts = put(subject, options.seconds(), Load.Progress.NONE);
          alone.add(target, (double) puts.allLatencies().getMaxValue());
          putBeside(subject, delete, "DeleteRange", KeySpace.deleteAll());
          Endpoint member = subject.recipients().get(0);
          long revision = Recipients.status(member, connector).getHeader().getRevision();
          CompactionRequest physical =
              CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
          putBeside(subject, compaction, "Compact", physical);
          subject.fill();
        });
    return new Section(
        "purge",
        ("One request deletes %,d keys with values of %,d bytes, and another compacts the store."
                + " %,d puts a second go to the same keys meanwhile.%s")
            .formatted(
                options.keys(),
                options.valueBytes(),
                rate,
                options.recipients().describe(options.clusterSize())),
        List.of(
            delete.slowestPut,
            delete.medianPut,
            delete.duration,
            compaction.slowestPut,
            compaction.medianPut,
            compaction.duration,
            alone),
        List.of(),
        Map.of(),
        0,
        warnings);
  }

  /** Sends a request, and goes on putting while the target finishes its work behind the answer. */
  private void putBeside(Subject subject, Phase phase, String method, MessageLite request)
      throws IOException {
    String target = subject.target.name();
    Call call = new Call(subject.recipients().get(0), "/etcdserverpb.KV/" + method, request);
    Recorder puts = put(subject, LONGEST_SECONDS, call);
    phase.slowestPut.add(target, (double) puts.allLatencies().getMaxValue());
    phase.medianPut.add(target, (double) puts.allLatencies().getValueAtPercentile(50));
    if (call.succeeded) {
      phase.duration.add(target, (call.answeredNs - call.sentNs) / 1_000.0);
    } else {
      warnings.add("%s: the %s has failed or timed out.".formatted(target, phase.name));
    }
  }

  private Recorder put(Subject subject, int seconds, Load.Progress watcher) throws IOException {
    Recorder puts = subject.load().run(Mix.parse("put", subject.space), rate, seconds, watcher);
    warnings.addAll(subject.failures(puts));
    return puts;
  }

  /** Sends a request once the puts are under way, and ends them some seconds after its answer. */
  private final class Call implements Load.Progress {
    private final Endpoint member;
    private final String path;
    private final MessageLite request;
    private long sentNs;
    private volatile long answeredNs;
    private volatile boolean succeeded;

    Call(Endpoint member, String path, MessageLite request) {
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
      long afterNs = TimeUnit.SECONDS.toNanos(options.seconds());
      return answeredNs != 0 && System.nanoTime() - answeredNs > afterNs;
    }
  }
}
