package io.mooring.bench.load;

import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.bench.target.Recipients;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Compacts a target under load, keeping one period of history as periodic auto-compaction does. The
 * server's own timer is unsuitable: it would keep running during other targets' turns, so one
 * measurement would include a compaction and the next would not.
 */
public final class PeriodicCompactor {
  private final GrpcConnector admin;
  private final double intervalSeconds;
  private final Set<String> warnings = ConcurrentHashMap.newKeySet();
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);

  // Accessed only by the running compaction; there is at most one at a time.
  private long periodRevision;
  private long compactedRevision;

  /**
   * Creates a compactor for one store.
   *
   * @param intervalSeconds the approximate period, or 0 to disable compaction
   */
  public PeriodicCompactor(GrpcConnector admin, double intervalSeconds) {
    this.admin = admin;
    this.intervalSeconds = intervalSeconds;
  }

  /**
   * Divides a phase into a whole number of periods, and wraps the phase's listener so that it
   * compacts at the start of each period.
   */
  public ClientPool.PhaseListener wrapListener(
      double seconds, List<Endpoint> members, ClientPool.PhaseListener listener) {
    long periods = intervalSeconds == 0 ? 0 : Math.max(1, Math.round(seconds / intervalSeconds));
    AtomicLong startedPeriods = new AtomicLong();
    return (elapsed, succeeded) -> {
      if (startedPeriods.get() < periods
          && elapsed >= startedPeriods.get() * seconds / periods
          && running.isDone()) {
        startedPeriods.set(
            1 + Math.max(startedPeriods.get(), (long) (elapsed * periods / seconds)));
        Endpoint recipient =
            members.get((int) (startedPeriods.get() % members.size())); // one may be down
        running = CompletableFuture.runAsync(() -> compact(recipient, seconds / periods));
      }
      return listener.mayStop(elapsed, succeeded);
    };
  }

  /**
   * Compacts all history, and waits until it is physically removed. Does nothing if compaction is
   * off.
   */
  public void compactAll(Endpoint member) {
    if (intervalSeconds > 0) {
      running.join();
      compact(member, Double.POSITIVE_INFINITY); // records the revision for the next call
      compact(member, Double.POSITIVE_INFINITY);
    }
  }

  private void compact(Endpoint member, double periodSeconds) {
    long startNs = System.nanoTime();
    long revision = periodRevision;
    try {
      periodRevision = Recipients.status(member, admin).getHeader().getRevision();
      if (revision > compactedRevision) {
        compactedRevision = revision;
        var request = CompactionRequest.newBuilder().setRevision(revision).setPhysical(true);
        admin.call(
            member, "/etcdserverpb.KV/Compact", request.build(), CompactionResponse.parser());
      }
    } catch (IOException e) {
      warnings.add("compaction failed: " + e.getMessage());
    }
    if (System.nanoTime() - startNs > periodSeconds * 1e9) {
      warnings.add("compaction is falling behind: it takes longer than the --compaction interval.");
    }
  }

  /** Waits for any running compaction, and returns the problems recorded since the last call. */
  public List<String> takeWarnings() {
    running.join();
    List<String> taken = List.copyOf(warnings);
    warnings.clear();
    return taken;
  }
}
