package io.mooring.client.vertx.internal;

import static io.mooring.client.vertx.internal.SerialExecutor.LOG;

import io.mooring.client.Bytes;
import io.mooring.client.Delete;
import io.mooring.client.Lease;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Op;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import io.mooring.client.TxnResult;
import io.vertx.core.Completable;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the keys that live as long as this node: the node's own key, and one for each of its
 * consumers.
 *
 * <p>It tracks the keys that should exist and writes those that may differ, one transaction at a
 * time. This keeps each key's changes in order and batches bursts, and rejoining after the lease
 * has expired is just a matter of rewriting all keys. Confined to the cluster manager's {@link
 * SerialExecutor}.
 */
public final class NodeKeyWriter {
  /** Keeps a batch below a server's default limits of 128 operations and 1.5 MiB. */
  private static final int MAX_BATCH_KEYS = 100;

  private static final int MAX_KEY_CHARS = 8192;

  private final MooringClient client;
  private final SerialExecutor executor;
  private final NodeLease lease;
  private final SharedLocks locks;

  /** In insertion order, so that the node's key is always written before its consumers. */
  private final Map<String, Bytes> desired = new LinkedHashMap<>();

  private final Set<String> dirty = new LinkedHashSet<>();
  private final Map<String, List<Completable<Long>>> waiters = new LinkedHashMap<>();
  private long lastChangeRevision;
  private boolean writing;
  private boolean closed;

  public NodeKeyWriter(
      MooringClient client, Duration ttl, SerialExecutor executor, SharedLocks locks) {
    this.client = client;
    this.executor = executor;
    this.locks = locks;
    lease =
        new NodeLease(
            client.leases(), ttl, executor, () -> rejoin("its lease expired or was revoked"));
  }

  /**
   * Writes a key, or deletes it if {@code value} is null. The promise receives a revision by which
   * a watcher will have seen the change. If the promise fails, the change is still retried until it
   * succeeds.
   */
  public void set(String key, @Nullable Bytes value, Completable<Long> promise) {
    if (value == null && (desired.remove(key) == null || closed)) {
      promise.succeed(0L);
    } else if (closed) {
      promise.fail(nodeLeftError());
    } else if (key.length() > MAX_KEY_CHARS) {
      promise.fail(
          new IllegalArgumentException(
              "the address is too long: its key exceeds " + MAX_KEY_CHARS + " bytes"));
    } else {
      if (value != null) {
        desired.put(key, value);
      }
      dirty.add(key);
      waiters.computeIfAbsent(key, _ -> new ArrayList<>()).add(promise);
      write();
    }
  }

  /**
   * Repairs one of this node's keys if the stored value (null if absent) is not the desired one.
   */
  void onStored(String key, @Nullable Bytes value) {
    if (!Objects.equals(desired.get(key), value)) {
      dirty.add(key);
      write();
    }
  }

  /** Releases the locks, which other nodes may hold by now, and rewrites all keys. */
  void rejoin(String reason) {
    if (closed) {
      return;
    }
    LOG.log(Level.WARNING, "this node lost its locks and is rejoining the cluster: " + reason);
    var _ = locks.releaseAll();
    moveToFrontOfQueue(desired.keySet());
    write();
  }

  /** Releases the node's locks and deletes its keys. Never fails. */
  public CompletableFuture<Void> close() {
    closed = true;
    failWaiters(nodeLeftError());
    return CompletableFuture.allOf(locks.close(), lease.revoke());
  }

  private void moveToFrontOfQueue(Set<String> keys) {
    List<String> later = List.copyOf(dirty);
    dirty.clear();
    dirty.addAll(keys);
    dirty.addAll(later);
  }

  private void write() {
    if (writing || closed || dirty.isEmpty()) {
      return;
    }
    writing = true;
    Map<String, @Nullable Bytes> batch = new LinkedHashMap<>();
    List<Completable<Long>> promises = new ArrayList<>();
    for (String key : dirty.stream().limit(MAX_BATCH_KEYS).toList()) {
      dirty.remove(key);
      batch.put(key, desired.get(key));
      promises.addAll(waiters.getOrDefault(key, List.of()));
      waiters.remove(key);
    }
    CompletableFuture<Lease> usedLease = lease.get();
    VertxFutures.relay(
        usedLease.thenCompose(granted -> commit(batch, granted.id())),
        executor,
        (commit, failure) -> {
          if (failure == null) {
            if (commit.changed()) {
              lastChangeRevision = commit.revision();
            } else if (commit.revision() < lastChangeRevision) {
              lastChangeRevision = 0; // The recorded revision predates a restore.
            }
            promises.forEach(promise -> promise.succeed(lastChangeRevision));
            writeNext();
            return;
          }
          moveToFrontOfQueue(batch.keySet());
          promises.forEach(promise -> promise.fail(failure));
          failWaiters(failure);
          lease.onFailure(usedLease, failure);
          closed |= VertxFutures.isReason(failure, Reason.CLOSED);
          if (!closed) {
            LOG.log(Level.WARNING, "cannot write this node's keys; retrying: " + failure);
            long delayMs = ThreadLocalRandom.current().nextLong(250, 750);
            executor.schedule(Duration.ofMillis(delayMs), this::writeNext);
          }
        });
  }

  private void writeNext() {
    writing = false;
    write();
  }

  /**
   * Records whether any key changed, because watchers are not notified of a transaction that
   * changed none.
   */
  private record Commit(long revision, boolean changed) {}

  private CompletableFuture<Commit> commit(Map<String, @Nullable Bytes> batch, long leaseId) {
    List<Op<?>> ops = new ArrayList<>();
    batch.forEach((key, value) ->
        ops.add(value == null ? Delete.key(key) : Put.of(Bytes.of(key), value).withLease(leaseId)));
    return client
        .executeOnce(Txn.of(ops.toArray(Op<?>[]::new)))
        .thenApply(
            done -> new Commit(done.revision(), ops.stream().anyMatch(op -> changed(op, done))));
  }

  private static boolean changed(Op<?> op, TxnResult done) {
    return !(op instanceof Delete delete) || done.result(delete).deleted() > 0;
  }

  private void failWaiters(Throwable failure) {
    List<Completable<Long>> all = waiters.values().stream().flatMap(List::stream).toList();
    waiters.clear();
    all.forEach(promise -> promise.fail(failure));
  }

  static IllegalStateException nodeLeftError() {
    return new IllegalStateException("this node has left the cluster");
  }
}
