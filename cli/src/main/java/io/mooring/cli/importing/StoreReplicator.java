package io.mooring.cli.importing;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.Compare.CompareResult;
import io.mooring.api.etcdserverpb.Compare.CompareTarget;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.mvccpb.Event;
import io.mooring.base.StartupException;
import io.mooring.cli.importing.RevisionWatch.Revision;
import io.mooring.client.Get;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.member.bootstrap.RemoteCluster.UnavailableException;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Replays every change from a source store on a target store. Each source revision becomes one
 * request to the target, which must assign it the same revision number. Any other number means that
 * another client has written to the target.
 */
final class StoreReplicator {

  private static final long IDLE_POLL_MS = 500;
  private static final long REPORT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final RemoteCluster source;
  private final RemoteCluster target;
  private final ImportedLeases leases;
  private final StoreComparison comparison;
  private final WritePipeline pipeline;
  private final boolean allowAuthDifferences;
  private final PrintStream out;

  /** The last revision confirmed on the target, or -1 before the first comparison. */
  private long confirmedRevision = -1;

  /**
   * The last revision sent. Any revision up to this one may have been applied, even if no response
   * arrived.
   */
  private long lastSentRevision;

  StoreReplicator(
      RemoteCluster source, RemoteCluster target, boolean allowAuthDifferences, PrintStream out) {
    this.source = source;
    this.target = target;
    this.leases = new ImportedLeases(source, target);
    this.comparison = new StoreComparison(source, target);
    this.pipeline = new WritePipeline(target);
    this.allowAuthDifferences = allowAuthDifferences;
    this.out = out;
  }

  /**
   * Determines the target's revision, at startup and after each interruption. Lease renewal is
   * resumed before the source is contacted, because the leases could otherwise expire.
   *
   * @throws UnavailableException if either store is currently unreachable
   * @throws StartupException if the source cannot be replicated to this target
   */
  void connect() {
    pipeline.clear();
    long targetRevision = revisionAfterPendingWrites();
    leases.resume();
    long sourceRevision = currentRevision(source);
    if (targetRevision > sourceRevision) {
      throw new StartupException(
          ("the target (revision %s) is ahead of the source (revision %s). %s of this source,"
                  + " and restore it with --bump-revision 0")
              .formatted(targetRevision, sourceRevision, ImportCommand.START_OVER));
    }
    if (confirmedRevision < 0) {
      comparison.check(targetRevision);
      out.printf("in sync at revision %s; replicating new changes to the target%n", targetRevision);
    } else if (targetRevision < confirmedRevision || targetRevision > lastSentRevision) {
      throw unexpectedWriteError(targetRevision, confirmedRevision);
    } else {
      out.printf("reconnected at revision %s%n", targetRevision);
    }
    confirmedRevision = targetRevision;
    lastSentRevision = targetRevision;
  }

  /**
   * Returns the target's revision after all requests sent so far. A read could miss a write that is
   * in the leader's Raft log but not yet committed. This method therefore sends a no-op write,
   * which is applied after any such write.
   */
  private long revisionAfterPendingWrites() {
    TxnRequest noOp =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(ZERO)
                    .setTarget(CompareTarget.VERSION)
                    .setResult(CompareResult.LESS)
                    .setVersion(0))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(ZERO)))
            .build();
    return send(noOp);
  }

  /**
   * Replays the source's changes until the operator requests the cutover and both stores are equal.
   *
   * @throws UnavailableException after an interruption; call {@link #connect} next
   * @throws StartupException if replication cannot continue
   */
  void replicate(BooleanSupplier cutoverRequested) {
    try (RevisionWatch watch = new RevisionWatch(source, confirmedRevision + 1)) {
      replicate(watch, cutoverRequested);
    }
  }

  private void replicate(RevisionWatch watch, BooleanSupplier cutoverRequested) {
    long lastReportNs = System.nanoTime();
    long lastReportedRevision = confirmedRevision;
    while (true) {
      Revision next = watch.next(pipeline.isEmpty() ? IDLE_POLL_MS : 0);
      if (next != null) {
        leases.checkNoneExpired();
        next.events().forEach(event -> leases.ensureGranted(event.getKv().getLease()));
        apply(next);
      } else if (!pipeline.isEmpty()) {
        confirmOldest();
      } else if (cutoverRequested.getAsBoolean() && currentRevision(source) == confirmedRevision) {
        leases.reconcile();
        String hash = comparison.check(confirmedRevision);
        if (currentRevision(source) == confirmedRevision) {
          checkAuth();
          out.printf(
              "in sync at revision %s, HashKV %s: start the clients with the new endpoints%n",
              confirmedRevision, hash);
          return;
        }
        out.println("the source is still receiving writes; stop its clients");
      }
      long nowNs = System.nanoTime();
      if (nowNs - lastReportNs >= REPORT_INTERVAL_NS) {
        confirmAll(); // pending writes may attach keys to a lease that looks empty
        leases.checkNoneExpired();
        leases.reconcile();
        // This call also detects a source that has failed without closing the connection.
        long behind = currentRevision(source) - confirmedRevision;
        if (confirmedRevision != lastReportedRevision) {
          out.printf(
              Locale.ROOT,
              "revision %d, %d behind, %.0f revisions per second%n",
              confirmedRevision,
              behind,
              (confirmedRevision - lastReportedRevision) * 1e9 / (nowNs - lastReportNs));
        }
        lastReportedRevision = confirmedRevision;
        lastReportNs = nowNs;
      }
    }
  }

  private void checkAuth() {
    List<String> differences = comparison.authDifferences(out);
    if (differences.isEmpty()) {
      return;
    }
    String problem = "users or roles differ (" + String.join("; ", differences) + ")";
    if (!allowAuthDifferences) {
      throw new StartupException(
          problem
              + ". The keys are in sync, but changes to users and roles are not imported. Run this"
              + " command again immediately to keep the target's leases alive, and apply those"
              + " changes to the target before the cutover, or add --allow-auth-differences");
    }
    out.println(problem);
  }

  /** Replays a revision on the target, which must assign it the same revision number. */
  private void apply(Revision next) {
    if (next.number() != lastSentRevision + 1) {
      throw new StartupException(
          "the source sent revision %s after %s. %s"
              .formatted(next.number(), lastSentRevision, ImportCommand.START_OVER));
    }
    if (WritePipeline.accepts(next)) {
      while (pipeline.mustWait()) {
        confirmOldest();
      }
      lastSentRevision = next.number();
      pipeline.send(next);
    } else {
      confirmAll();
      Message request = buildRequest(next.events());
      lastSentRevision = next.number();
      recordApplied(send(request));
    }
  }

  private void confirmAll() {
    while (!pipeline.isEmpty()) {
      confirmOldest();
    }
  }

  private void confirmOldest() {
    recordApplied(pipeline.confirmOldest());
  }

  /** Records a revision that the target has applied, and checks that it is the expected one. */
  private void recordApplied(long targetRevision) {
    if (targetRevision != confirmedRevision + 1) {
      throw unexpectedWriteError(targetRevision, confirmedRevision + 1);
    }
    confirmedRevision = targetRevision;
  }

  private static StartupException unexpectedWriteError(long targetRevision, long expected) {
    return new StartupException(
        "another client has written to the target: it is at revision %s instead of %s. %s"
            .formatted(targetRevision, expected, ImportCommand.START_OVER));
  }

  private Message buildRequest(List<Event> events) {
    if (events.size() > RevisionRequest.MAX_OPS && RevisionRequest.looksLikeRangeDelete(events)) {
      ByteString first = events.get(0).getKv().getKey();
      ByteString last = events.getLast().getKv().getKey();
      ByteString end = last.concat(ZERO);
      RangeRequest count =
          RangeRequest.newBuilder().setKey(first).setRangeEnd(end).setCountOnly(true).build();
      if (target.call(Rpc.RANGE, count).getCount() == events.size()) {
        return DeleteRangeRequest.newBuilder().setKey(first).setRangeEnd(end).build();
      }
    }
    return RevisionRequest.of(events);
  }

  /** Sends a request to the target and returns the resulting revision. */
  private long send(Message request) {
    if (request instanceof PutRequest put) {
      return target.call(Rpc.PUT, put).getHeader().getRevision();
    }
    if (request instanceof TxnRequest txn) {
      return target.call(Rpc.TXN, txn).getHeader().getRevision();
    }
    return target.call(Rpc.DELETE_RANGE, (DeleteRangeRequest) request).getHeader().getRevision();
  }

  /** Returns a cluster's current revision, using a linearizable read. */
  static long currentRevision(RemoteCluster cluster) {
    return cluster.await(cluster.client().execute(Get.key("\0").countOnly())).revision();
  }
}
