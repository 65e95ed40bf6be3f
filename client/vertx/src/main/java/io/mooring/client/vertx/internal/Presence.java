package io.mooring.client.vertx.internal;

import static io.mooring.client.vertx.internal.Loop.LOG;

import io.mooring.client.Bytes;
import io.mooring.client.Delete;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Op;
import io.mooring.client.Put;
import io.mooring.client.Session;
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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The keys that live as long as this node: its own, and one for each of its consumers.
 *
 * <p>It knows the keys that should exist, and writes those that may differ, one transaction at a
 * time. That keeps the changes of a key in order, batches bursts, and makes the return after a lost
 * session nothing but a write of all keys. Belongs to the loop.
 */
public final class Presence {
  /** A batch stays below a server's default limits of 128 operations and 1.5 MiB. */
  private static final int BATCH = 100;

  private static final int MAX_KEY_CHARS = 8192;

  private final MooringClient client;
  private final Duration ttl;
  private final Loop loop;

  /** In order of creation, so that the node's key is always written before its consumers. */
  private final Map<String, Bytes> wanted = new LinkedHashMap<>();

  private final Set<String> dirty = new LinkedHashSet<>();
  private final Map<String, List<Completable<Long>>> waiters = new LinkedHashMap<>();
  private @Nullable CompletableFuture<Session> session;
  private long lastChange;
  private boolean writing;
  private boolean closed;

  public Presence(MooringClient client, Duration ttl, Loop loop) {
    this.client = client;
    this.ttl = ttl;
    this.loop = loop;
  }

  /**
   * Writes a key, or deletes it if {@code value} is null. The promise gets a revision at which a
   * watcher has seen that. After a failure the change is still made, as soon as it can be.
   */
  public void set(String key, @Nullable Bytes value, Completable<Long> promise) {
    if (value == null && (wanted.remove(key) == null || closed)) {
      promise.succeed(0L);
    } else if (closed) {
      promise.fail(left());
    } else if (key.length() > MAX_KEY_CHARS) {
      promise.fail(
          new IllegalArgumentException(
              "the address is too long: its key exceeds " + MAX_KEY_CHARS + " bytes"));
    } else {
      if (value != null) {
        wanted.put(key, value);
      }
      dirty.add(key);
      waiters.computeIfAbsent(key, unused -> new ArrayList<>()).add(promise);
      write();
    }
  }

  /** Writes a key again if it is this node's, since something has deleted it. */
  public void restore(String key) {
    if (wanted.containsKey(key)) {
      dirty.add(key);
      write();
    }
  }

  /** The node's session; a new one if the last has ended. */
  public CompletableFuture<Session> session() {
    if (closed) {
      return CompletableFuture.failedFuture(left());
    }
    if (session == null || session.isCompletedExceptionally()) {
      session = client.openSession(ttl);
      var unused = session.thenCompose(Session::ended).thenRunAsync(this::sessionEnded, loop);
    }
    return session;
  }

  /** Revokes the lease, which deletes the keys and releases the node's locks. Never fails. */
  public CompletableFuture<Void> close() {
    closed = true;
    failWaiters(left());
    return session == null
        ? CompletableFuture.completedFuture(null)
        : session.thenCompose(Session::closeAsync).exceptionally(notOpened -> null);
  }

  private void sessionEnded() {
    if (closed) {
      return;
    }
    LOG.log(Level.WARNING, "this node has lost its session and its locks, and joins again");
    session = null;
    Set<String> pending = Set.copyOf(dirty);
    dirty.clear();
    dirty.addAll(wanted.keySet());
    dirty.addAll(pending);
    write();
  }

  private void write() {
    if (writing || closed || dirty.isEmpty()) {
      return;
    }
    writing = true;
    Map<String, @Nullable Bytes> batch = new LinkedHashMap<>();
    List<Completable<Long>> promises = new ArrayList<>();
    for (String key : dirty.stream().limit(BATCH).toList()) {
      dirty.remove(key);
      batch.put(key, wanted.get(key));
      promises.addAll(waiters.getOrDefault(key, List.of()));
      waiters.remove(key);
    }
    CompletableFuture<Session> used = session();
    Futures.relay(
        used.thenCompose(open -> commit(batch, open.leaseId())),
        loop,
        (revision, failure) -> {
          if (failure == null) {
            lastChange = Math.max(lastChange, revision);
            promises.forEach(promise -> promise.succeed(lastChange));
            writeNext();
            return;
          }
          dirty.addAll(batch.keySet());
          promises.forEach(promise -> promise.fail(failure));
          failWaiters(failure);
          if (Futures.isReason(failure, Reason.NOT_FOUND)) {
            // The lease is gone, which its next renewal would tell only later.
            var unused = used.thenCompose(Session::closeAsync);
          }
          closed |= Futures.isReason(failure, Reason.CLOSED);
          if (!closed) {
            LOG.log(Level.WARNING, "cannot write this node's keys, will retry: " + failure);
            long delayMs = ThreadLocalRandom.current().nextLong(250, 750);
            loop.schedule(Duration.ofMillis(delayMs), this::writeNext);
          }
        });
  }

  private void writeNext() {
    writing = false;
    write();
  }

  /** Returns the revision, or 0 if no key changed, so that no watcher will hear of it. */
  private CompletableFuture<Long> commit(Map<String, @Nullable Bytes> batch, long lease) {
    List<Op<?>> ops = new ArrayList<>();
    batch.forEach(
        (key, value) ->
            ops.add(
                value == null ? Delete.key(key) : Put.of(Bytes.of(key), value).withLease(lease)));
    return client
        .executeOnce(Txn.of(ops.toArray(Op<?>[]::new)))
        .thenApply(done -> ops.stream().anyMatch(op -> changed(op, done)) ? done.revision() : 0);
  }

  private static boolean changed(Op<?> op, TxnResult done) {
    return !(op instanceof Delete delete) || done.result(delete).deleted() > 0;
  }

  private void failWaiters(Throwable failure) {
    List<Completable<Long>> all = waiters.values().stream().flatMap(List::stream).toList();
    waiters.clear();
    all.forEach(promise -> promise.fail(failure));
  }

  private static IllegalStateException left() {
    return new IllegalStateException("this node has left the cluster");
  }
}
