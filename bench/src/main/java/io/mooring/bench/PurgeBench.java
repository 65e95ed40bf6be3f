package io.mooring.bench;

import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Section;
import io.mooring.bench.support.Text;
import io.mooring.loadclient.Endpoint;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures put latency while one request deletes all keys, and while a compaction removes them. The
 * puts arrive at a fixed rate and go to the deleted range.
 */
@Command(
    name = "purge",
    header = "Put latency during a delete of all keys and the following compaction",
    description =
        "Measures put latency while one request deletes all keys, and while a compaction removes"
            + " them.")
final class PurgeBench extends RoundsWorkload {
  private static final int MAX_SECONDS = 300;

  @Option(names = "--rate", description = "Puts per second [1000]")
  private int rate = 1_000;

  @Option(
      names = "--seconds",
      description = "Duration of the baseline, and of the measurement after each operation [3s]")
  private double seconds = 3;

  @Option(names = "--warm-up", description = "Time to send puts before the first round [15s]")
  private double warmUpSeconds = 15;

  private final Latencies latencies = new Latencies("Puts during the delete and the compaction");
  private final Metric slowestBaselinePut = Metric.time("Slowest put alone", "");
  private final Phase delete = Phase.of("delete");
  private final Phase compact = Phase.of("compaction");

  private record Phase(String name, Metric slowestPut, Metric medianPut, Metric duration) {
    static Phase of(String name) {
      return new Phase(
          name,
          Metric.time(
              "Slowest put, " + name, "during the operation and for a few seconds afterward"),
          Metric.time("Median put, " + name, "over the same period"),
          Metric.time("The " + name + " itself", "from request to response"));
    }
  }

  PurgeBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store, clients, cluster, roundRunner);
  }

  @Override
  void warmUp(ConnectedTarget connectedTarget) throws IOException {
    connectedTarget
        .clientPool()
        .run(
            Mix.parse("put", connectedTarget.keySpace),
            0,
            warmUpSeconds,
            ClientPool.PhaseListener.NONE);
  }

  @Override
  void measureTarget(ConnectedTarget connectedTarget, List<ConnectedTarget> allTargets)
      throws IOException {
    String target = connectedTarget.name();
    ConnectedTarget.awaitIdle(allTargets);
    Recorder puts = put(connectedTarget, seconds, ClientPool.PhaseListener.NONE);
    slowestBaselinePut.add(target, (double) puts.allLatencies().getMaxValue());
    measurePutsDuring(connectedTarget, delete, "DeleteRange", KeySpace.deleteAllRequest());
    CompactionRequest physical =
        CompactionRequest.newBuilder()
            .setRevision(connectedTarget.revision())
            .setPhysical(true)
            .build();
    measurePutsDuring(connectedTarget, compact, "Compact", physical);
    connectedTarget.fill();
  }

  @Override
  Section report() {
    String description =
        Text.format(
            "One request deletes %s, and another compacts the store. Meanwhile, %s send %,d puts"
                + " per second to the same keys.%s",
            store.data().describe(), clients.describe(), rate, cluster.describe());
    List<Metric> metrics =
        List.of(
            delete.slowestPut,
            delete.medianPut,
            delete.duration,
            compact.slowestPut,
            compact.medianPut,
            compact.duration,
            slowestBaselinePut);
    return section(description, metrics).withLatencies(latencies);
  }

  /**
   * Sends a request while puts are running. The puts continue after its response, while the target
   * finishes the work in the background.
   */
  private void measurePutsDuring(
      ConnectedTarget connectedTarget, Phase phase, String method, MessageLite request)
      throws IOException {
    String target = connectedTarget.name();
    Endpoint member = connectedTarget.recipients().get(0);
    RequestTrigger trigger =
        new RequestTrigger(
            () -> connectedTarget.admin.send(member, "/etcdserverpb.KV/" + method, request));
    Recorder puts = put(connectedTarget, MAX_SECONDS, trigger);
    latencies.add(target, puts.allLatencies());
    phase.slowestPut.add(target, (double) puts.allLatencies().getMaxValue());
    phase.medianPut.add(target, (double) puts.allLatencies().getValueAtPercentile(50));
    if (trigger.succeeded) {
      phase.duration.add(target, (trigger.respondedNs - trigger.sentNs) / 1_000.0);
    } else {
      warnings.add("%s: the %s failed or timed out.".formatted(target, phase.name));
    }
  }

  private Recorder put(
      ConnectedTarget connectedTarget, double seconds, ClientPool.PhaseListener listener)
      throws IOException {
    Recorder puts =
        connectedTarget
            .clientPool()
            .run(Mix.parse("put", connectedTarget.keySpace), rate, seconds, listener);
    warnings.addAll(connectedTarget.failureWarnings(puts));
    return puts;
  }

  /**
   * Sends a request after the first put succeeds, and stops the puts {@code --seconds} after its
   * response.
   */
  private final class RequestTrigger implements ClientPool.PhaseListener {
    private final Supplier<CompletableFuture<?>> request;
    private long sentNs;
    private volatile long respondedNs;
    private volatile boolean succeeded;

    RequestTrigger(Supplier<CompletableFuture<?>> request) {
      this.request = request;
    }

    @Override
    public boolean mayStop(double elapsedSeconds, long acknowledgedPuts) {
      if (sentNs == 0 && acknowledgedPuts > 0) {
        sentNs = System.nanoTime();
        CompletableFuture<?> unused =
            request
                .get()
                .whenComplete(
                    (reply, failure) -> {
                      respondedNs = System.nanoTime();
                      succeeded = failure == null;
                    });
      }
      long afterNs = (long) (seconds * 1e9);
      return respondedNs != 0 && System.nanoTime() - respondedNs > afterNs;
    }
  }
}
