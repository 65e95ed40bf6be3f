package io.mooring.bench;

import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.bench.load.ClientPool;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.report.Latencies;
import io.mooring.bench.report.Metric;
import io.mooring.bench.support.Text;
import io.mooring.loadclient.Endpoint;
import java.io.IOException;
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
final class PurgeBench extends Workload {
  private static final int MAX_SECONDS = 300;

  @Option(names = "--rate", description = "Puts per second [1000]")
  private int rate = 1_000;

  @Option(
      names = "--seconds",
      description = "Duration of the baseline, and of the measurement after each operation [3s]")
  private double seconds = 3;

  @Option(names = "--warm-up", description = "Time to send puts before the first round [15s]")
  private double warmUpSeconds = 15;

  private final Phase delete = phase("delete");
  private final Phase compact = phase("compaction");
  private final Metric slowestBaselinePut = metrics.time("Slowest put alone", "");

  private record Phase(String name, Metric slowestPut, Metric medianPut, Metric duration) {}

  PurgeBench(WorkloadContext context) {
    super(context, Scope.DISPOSABLE_SERVERS);
    uses(store, clients, cluster, rounds);
    latencies = new Latencies("Puts during the delete and the compaction");
  }

  private Phase phase(String name) {
    return new Phase(
        name,
        metrics.time(
            "Slowest put, " + name, "during the operation and for a few seconds afterward"),
        metrics.time("Median put, " + name, "over the same period"),
        metrics.time("The " + name + " itself", "from request to response"));
  }

  @Override
  void warmUp(Turn turn) throws IOException {
    turn.target.putWithoutCompaction(0, warmUpSeconds, ClientPool.PhaseListener.NONE);
  }

  @Override
  void measure(Turn turn) throws IOException {
    turn.awaitIdle();
    Recorder puts = put(turn, seconds, ClientPool.PhaseListener.NONE);
    turn.record(slowestBaselinePut, puts.allLatencies().getMaxValue());
    measurePutsDuring(turn, delete, "DeleteRange", KeySpace.deleteAllRequest());
    CompactionRequest physical =
        CompactionRequest.newBuilder()
            .setRevision(turn.target.revision())
            .setPhysical(true)
            .build();
    measurePutsDuring(turn, compact, "Compact", physical);
    turn.target.fill();
  }

  @Override
  String describe() {
    return Text.format(
        "One request deletes %s, and another compacts the store. Meanwhile, %s send %,d puts"
            + " per second to the same keys.%s",
        store.data().describe(), clients.describe(), rate, cluster.describe());
  }

  /**
   * Sends a request while puts are running. The puts continue after its response, while the target
   * finishes the work in the background.
   */
  private void measurePutsDuring(Turn turn, Phase phase, String method, MessageLite request)
      throws IOException {
    Endpoint member = turn.target.recipients().get(0);
    RequestTrigger trigger =
        new RequestTrigger(
            () -> turn.target.admin.send(member, "/etcdserverpb.KV/" + method, request));
    Recorder puts = put(turn, MAX_SECONDS, trigger);
    turn.recordLatencies(puts.allLatencies());
    turn.record(phase.slowestPut, puts.allLatencies().getMaxValue());
    turn.record(phase.medianPut, puts.allLatencies().getValueAtPercentile(50));
    if (trigger.succeeded) {
      turn.record(phase.duration, (trigger.respondedNs - trigger.sentNs) / 1_000.0);
    } else {
      warnings.add("%s: the %s failed or timed out.".formatted(turn.name, phase.name));
    }
  }

  private Recorder put(Turn turn, double seconds, ClientPool.PhaseListener listener)
      throws IOException {
    return turn.check(turn.target.putWithoutCompaction(rate, seconds, listener));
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
        CompletableFuture<?> _ =
            request
                .get()
                .whenComplete((reply, failure) -> {
                  respondedNs = System.nanoTime();
                  succeeded = failure == null;
                });
      }
      long afterNs = (long) (seconds * 1e9);
      return respondedNs != 0 && System.nanoTime() - respondedNs > afterNs;
    }
  }
}
