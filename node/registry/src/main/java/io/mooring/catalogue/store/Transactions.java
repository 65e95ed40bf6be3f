package io.mooring.catalogue.store;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.MooringError;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.base.Budget.Priority;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.local.LocalClient;
import io.vertx.core.Future;
import java.security.SecureRandom;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Executes the registry's reads and writes. Futures fail with the KV service's error, such as
 * permission denied or no leader. A write that times out may still be applied, and is never retried
 * here.
 *
 * <p>One instance per event loop, and confined to it.
 */
public final class Transactions {

  /**
   * The outcome of a transaction.
   *
   * @param succeeded whether its conditions held
   * @param nestedSucceeded whether the conditions of the first nested transaction in the executed
   *     branch held; false if there is none
   * @param deletedCount the number of keys that the branch deleted, excluding nested transactions
   * @param revision the store's revision afterward
   */
  public record Result(
      boolean succeeded, boolean nestedSucceeded, long deletedCount, long revision) {

    private static Result of(TxnResponse response) {
      TxnResponse firstNested = null;
      long deletedCount = 0;
      for (ResponseOp step : response.getResponsesList()) {
        if (firstNested == null && step.hasResponseTxn()) {
          firstNested = step.getResponseTxn();
        }
        deletedCount += step.getResponseDeleteRange().getDeleted();
      }
      boolean nestedSucceeded = firstNested != null && firstNested.getSucceeded();
      return new Result(
          response.getSucceeded(),
          nestedSucceeded,
          deletedCount,
          response.getHeader().getRevision());
    }
  }

  /**
   * The result of an update.
   *
   * @param revision the revision of its write, or of its reads if it wrote nothing
   */
  public record Updated<T>(T result, long revision) {}

  private final LocalClient client;
  private final int maxReplyBytes;
  private final LeaseIdGenerator leaseIds;
  private final PerKeyQueue contentionQueue;

  public Transactions(LocalClient client) {
    this(client, new SecureRandom());
  }

  private Transactions(LocalClient client, Random random) {
    this(client, Integer.MAX_VALUE, new LeaseIdGenerator(random), new PerKeyQueue(random));
  }

  private Transactions(
      LocalClient client,
      int maxReplyBytes,
      LeaseIdGenerator leaseIds,
      PerKeyQueue contentionQueue) {
    this.client = client;
    this.maxReplyBytes = maxReplyBytes;
    this.leaseIds = leaseIds;
    this.contentionQueue = contentionQueue;
  }

  /**
   * Returns a variant whose reads fail with {@link Code#RESOURCE_EXHAUSTED} if the response exceeds
   * the given size.
   */
  public Transactions withMaxReplyBytes(int bytes) {
    return new Transactions(client, bytes, leaseIds, contentionQueue);
  }

  /** Executes the reads atomically. */
  public Future<ReadResult> read(Requester requester, Consistency consistency, Read... reads) {
    return read(requester, consistency, List.of(reads));
  }

  /** Executes the reads atomically. */
  public Future<ReadResult> read(Requester requester, Consistency consistency, List<Read> reads) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (Read read : reads) {
      RangeRequest.Builder range =
          read.request().toBuilder().setSerializable(consistency == Consistency.LOCAL);
      txn.addSuccess(RequestOp.newBuilder().setRequestRange(range));
    }
    return client
        .txn(requester.context(), txn.build(), maxReplyBytes)
        .map(found -> new ReadResult(reads, found));
  }

  /**
   * Reads the data for the response to a write that has been applied. Any failure becomes {@link
   * ReplyBuffer#WRITE_APPLIED}, because a rejection would imply that the write was not applied
   * (P7).
   */
  public Future<ReadResult> readAfterWrite(Requester requester, List<Read> reads) {
    return read(requester, Consistency.LINEARIZABLE, reads)
        .recover(cause -> Future.failedFuture(ReplyBuffer.WRITE_APPLIED.exception()));
  }

  /** Executes a transaction once, without retrying. */
  public Future<Result> commit(Requester requester, TxnBuilder transaction) {
    return client
        .txn(requester.context(transaction.priority()), transaction.request())
        .map(Result::of);
  }

  /**
   * Reads keys, decides on a write, and commits it. If a condition of the write fails, the update
   * is retried until the requester's deadline. Contending updates are serialized by {@link
   * PerKeyQueue}.
   *
   * @param reads executed linearizably
   * @param decide called once per attempt; an exception from it fails the update
   */
  public <T> Future<T> update(
      Requester requester, List<Read> reads, Function<ReadResult, Decision<T>> decide) {
    return updateAsync(requester, reads, found -> Future.succeededFuture(decide.apply(found)));
  }

  /** Like {@link #update}, for a decision that needs additional requests, such as a lease grant. */
  public <T> Future<T> updateAsync(
      Requester requester, List<Read> reads, Function<ReadResult, Future<Decision<T>>> decide) {
    return new Update<>(requester, reads, decide).run().map(Updated::result);
  }

  /** Like {@link #update}, but also returns the revision. */
  public <T> Future<Updated<T>> updateWithRevision(
      Requester requester, List<Read> reads, Function<ReadResult, Decision<T>> decide) {
    return new Update<>(requester, reads, decide.andThen(Future::succeededFuture)).run();
  }

  /** Returns whether updates of these keys are queued after a conflict; see {@link PerKeyQueue}. */
  public boolean isContended(List<Read> reads) {
    return contentionQueue.hasQueueFor(reads);
  }

  /** Returns whether a write was rejected because the store is full, for any reason. */
  public static boolean isStoreFull(Throwable cause) {
    return EtcdException.is(cause, EtcdError.NO_SPACE)
        || MooringError.TOO_LITTLE_SPACE.caused(cause)
        || MooringError.QUOTA_EXCEEDED.caused(cause);
  }

  /**
   * Grants a lease, and returns its ID.
   *
   * @param priority the priority of the write that needs the lease
   */
  public Future<Long> grant(Requester requester, long ttlSeconds, Priority priority) {
    return client.grant(requester.context(priority), ttlSeconds);
  }

  /** Grants a lease with ordinary priority, so a full store rejects it. */
  public Future<Long> grant(Requester requester, long ttlSeconds) {
    return grant(requester, ttlSeconds, Priority.ORDINARY);
  }

  /** Grants a lease for a transaction that is marked {@link TxnBuilder#onReserve}. */
  public Future<Long> grantOnReserve(Requester requester, long ttlSeconds) {
    return grant(requester, ttlSeconds, Priority.REMOVAL);
  }

  /**
   * Revokes a lease unless it has keys, even if the client has disconnected. Failures are ignored,
   * because an unused lease expires anyway.
   */
  public Future<Void> revokeIfUnused(Requester requester, long leaseId) {
    return client.revokeIfEmpty(requester.forCleanup().context(), leaseId).otherwiseEmpty();
  }

  /**
   * Proposes a lease grant, and returns the lease ID immediately. A transaction that is submitted
   * immediately afterward can use the lease in the same Raft round. If the grant is rejected, lost
   * or overtaken, that transaction fails with {@code LEASE_NOT_FOUND} and has no effect.
   */
  public long beginGrant(Requester requester, long ttlSeconds, Priority priority) {
    long leaseId = leaseIds.next(requester.context().loop().nowNs());
    var _ = client.grant(requester.context(priority), leaseId, ttlSeconds);
    return leaseId;
  }

  private final class Update<T> {
    private final Requester requester;

    private final List<Read> reads;
    private final Function<ReadResult, Future<Decision<T>>> decide;

    Update(
        Requester requester, List<Read> reads, Function<ReadResult, Future<Decision<T>>> decide) {
      this.requester = requester;

      this.reads = reads;
      this.decide = decide;
    }

    Future<Updated<T>> run() {
      return contentionQueue.hasQueueFor(reads) ? enqueue() : attempt(this::enqueue);
    }

    private Future<Updated<T>> enqueue() {
      return contentionQueue.enqueue(requester.context().loop(), reads, this::retryUntilDeadline);
    }

    private Future<Updated<T>> retryUntilDeadline() {
      CallContext call = requester.context();
      return call.loop().nowNs() >= call.deadlineNs()
          ? Future.failedFuture(EtcdError.DEADLINE_EXCEEDED.exception())
          : attempt(this::retryUntilDeadline);
    }

    private Future<Updated<T>> attempt(Supplier<Future<Updated<T>>> afterConflict) {
      return read(requester, Consistency.LINEARIZABLE, reads)
          .compose(found -> {
            long readRevision = found.revision();
            return decide
                .apply(found)
                .compose(decision -> execute(decision, readRevision, afterConflict));
          });
    }

    private Future<Updated<T>> execute(
        Decision<T> decision, long readRevision, Supplier<Future<Updated<T>>> afterConflict) {
      TxnBuilder write = decision.write();
      if (write == null) {
        return Future.succeededFuture(new Updated<>(decision.result(), readRevision));
      }
      return commit(requester, write)
          .compose(outcome ->
              outcome.succeeded()
                  ? Future.succeededFuture(new Updated<>(decision.result(), outcome.revision()))
                  : afterConflict.get());
    }
  }
}
