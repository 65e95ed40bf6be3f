package io.mooring.bench.load;

import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.CompactionResponse;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.target.Recipients;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Compacts a target under load, and keeps the history of one period, as periodic auto-compaction
 * does. A server's own timer would also run while other targets have their turns, and would put a
 * compaction into one measurement and none into the next.
 */
public final class Compaction {
  private final Connector admin;
  private final double wantedSeconds;
  private final Set<String> problems = ConcurrentHashMap.newKeySet();
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);

  // Of the one compaction that is running.
  private long periodRevision;
  private long compactedRevision;

  /** Creates the compaction of one store, with a period of about so many seconds; 0 for none. */
  public Compaction(Connector admin, double wantedSeconds) {
    this.admin = admin;
    this.wantedSeconds = wantedSeconds;
  }

  /** Divides a phase into whole periods, and returns a watcher that compacts as each begins. */
  public Load.Progress during(double seconds, List<Endpoint> members, Load.Progress watcher) {
    long periods = wantedSeconds == 0 ? 0 : Math.max(1, Math.round(seconds / wantedSeconds));
    AtomicLong begun = new AtomicLong();
    return (elapsed, succeeded) -> {
      if (begun.get() < periods && elapsed >= begun.get() * seconds / periods && running.isDone()) {
        begun.set(1 + Math.max(begun.get(), (long) (elapsed * periods / seconds)));
        Endpoint asked = members.get((int) (begun.get() % members.size())); // one may be down
        running = CompletableFuture.runAsync(() -> compact(asked, seconds / periods));
      }
      return watcher.mayStop(elapsed, succeeded);
    };
  }

  /** Removes all history now, and waits until it is gone. Does nothing if compaction is off. */
  public void compactAll(Endpoint member) {
    if (wantedSeconds > 0) {
      running.join();
      compact(member, Double.POSITIVE_INFINITY); // notes the revision, to which the next one goes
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
      problems.add("compaction failed: " + e.getMessage());
    }
    if (System.nanoTime() - startNs > periodSeconds * 1e9) {
      problems.add("compaction is falling behind: it takes longer than the --compaction interval.");
    }
  }

  /** Waits for a running compaction, and returns what went wrong since the last call. */
  public List<String> takeProblems() {
    running.join();
    List<String> taken = List.copyOf(problems);
    problems.clear();
    return taken;
  }
}
