package io.mooring.read;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseRows;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import it.unimi.dsi.fastutil.longs.LongArrays;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lists that the Lease service returns: the keys of one lease, and the IDs of all leases.
 */
public final class LeaseReader {

  /**
   * The maximum number of leases to list on the client event loop. Listing more would delay its
   * other clients.
   */
  private static final int MAX_LEASES_ON_LOOP = 1000;

  /**
   * Heap needed to list one lease: its remaining time, its entries in the sort arrays, and its part
   * of the response.
   */
  private static final long LISTED_LEASE_BYTES = 48;

  /**
   * Keys are charged to the response budget in steps, because a reservation costs more than
   * appending a key.
   */
  private static final int RESERVATION_STEP_BYTES = 16 << 10;

  private final Loop loop;
  private final ReaderPool readers;
  private List<Work<?>> waiting = new ArrayList<>();

  /** Creates the reader for a client event loop, on which its futures complete. */
  public LeaseReader(Loop loop, ReaderPool readers) {
    this.loop = loop;
    this.readers = readers;
  }

  /**
   * Appends a lease's keys to a {@code LeaseTimeToLiveResponse}, in key order, as of the view or
   * slightly later.
   *
   * @param reply already contains all other fields; closed by this method on failure
   * @return the same buffer; fails if the response exceeds the budget
   */
  public Future<ReplyBuffer> appendKeys(View view, long leaseId, ReplyBuffer reply) {
    return readers
        .submit(
            loop,
            () -> {
              try (Snapshot snapshot = view.engine().snapshot()) {
                if (!LeaseRows.allAttachedMatch(snapshot, leaseId, key -> append(reply, key))
                    || !reply.reserve()) {
                  throw ReplyBuffer.TOO_MANY_REPLY_BYTES.exception();
                }
                return reply;
              }
            },
            EtcdError.TOO_MANY_REQUESTS)
        .onFailure(cause -> reply.close());
  }

  private static boolean append(ReplyBuffer reply, byte[] key) {
    int step = reply.size() / RESERVATION_STEP_BYTES;
    reply.bytes().writeBytesField(LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER, key);
    return reply.size() / RESERVATION_STEP_BYTES == step || reply.reserve();
  }

  /**
   * Runs a computation that needs the keys of a few leases. After a failover, thousands of renewals
   * per second need this, so all computations from one event loop iteration share a snapshot and a
   * reader task.
   *
   * @param work runs on another thread, and must not use its argument after returning
   * @return the result of {@code work}
   */
  public <T extends @Nullable Object> Future<T> withKeys(
      View view, Function<Authorizer.AttachedKeys, T> work) {
    Promise<T> promise = loop.promise();
    waiting.add(new Work<>(work, promise));
    if (waiting.size() == 1) {
      loop.execute(() -> runWaiting(view));
    }
    return promise.future();
  }

  /** A computation, and the promise for its result. */
  private record Work<T extends @Nullable Object>(
      Function<Authorizer.AttachedKeys, T> work, Promise<T> promise) {

    /** Runs on a reader thread. Returns the action that completes the promise on the event loop. */
    Runnable run(Authorizer.AttachedKeys keys) {
      T result = work.apply(keys);
      return () -> promise.complete(result);
    }
  }

  private void runWaiting(View view) {
    List<Work<?>> batch = waiting;
    waiting = new ArrayList<>();
    withKeysUnbatched(view, keys -> batch.stream().map(work -> work.run(keys)).toList())
        .onSuccess(results -> results.forEach(Runnable::run))
        .onFailure(cause -> batch.forEach(work -> work.promise().fail(cause)));
  }

  /**
   * Like {@link #withKeys}, but for a computation that needs the keys of many leases, which gets
   * its own reader task.
   */
  public <T extends @Nullable Object> Future<T> withKeysUnbatched(
      View view, Function<Authorizer.AttachedKeys, T> work) {
    return readers.submit(
        loop,
        () -> {
          try (Snapshot snapshot = view.engine().snapshot()) {
            return work.apply(
                (leaseId, test) -> LeaseRows.allAttachedMatch(snapshot, leaseId, test));
          }
        },
        EtcdError.TOO_MANY_REQUESTS);
  }

  /**
   * Reserves the memory for {@link #appendIds} and its arguments. A list of any size is admitted if
   * nothing else is reserved, because an operator needs it to shrink a store that has too many
   * leases.
   *
   * @return false if the budget is insufficient, in which case the caller must close the buffer
   */
  public static boolean reserveIds(View view, ReplyBuffer reply) {
    return reply.reserveOrIfEmpty(view.leases().size() * LISTED_LEASE_BYTES);
  }

  /**
   * Appends all leases to a {@code LeaseLeasesResponse}. The leases in {@code remaining} come
   * first, ordered by remaining time. The rest follow in ascending ID order.
   *
   * @param remaining pairs of lease ID and remaining nanoseconds, for the leases whose remaining
   *     time this member knows
   * @return the same buffer
   */
  public Future<ReplyBuffer> appendIds(View view, long[] remaining, ReplyBuffer reply) {
    return view.leases().size() <= MAX_LEASES_ON_LOOP
        ? Future.succeededFuture(append(reply, sortedIds(view, remaining)))
        : readers.submit(
            loop, () -> append(reply, sortedIds(view, remaining)), EtcdError.TOO_MANY_REQUESTS);
  }

  private static ReplyBuffer append(ReplyBuffer reply, long[] ids) {
    WireBuffer bytes = reply.bytes();
    for (long id : ids) {
      bytes.beginDelimitedField(
          LeaseLeasesResponse.LEASES_FIELD_NUMBER, WireBuffer.int64FieldSize(id));
      bytes.writeInt64Field(LeaseStatus.ID_FIELD_NUMBER, id);
    }
    return reply;
  }

  private static long[] sortedIds(View view, long[] remaining) {
    long[] ids = new long[Math.toIntExact(view.leases().size())];
    TreeCursor<Lease> cursor = view.leases().cursor();
    for (int i = 0; i < ids.length && cursor.next(); i++) {
      ids[i] = cursor.value().id();
    }
    long[] remainingNs = new long[ids.length];
    Arrays.fill(remainingNs, Long.MAX_VALUE);
    for (int i = 0; i < remaining.length; i += 2) {
      int at = Arrays.binarySearch(ids, remaining[i]);
      if (at >= 0) {
        remainingNs[at] = remaining[i + 1];
      }
    }
    LongArrays.quickSort(remainingNs, ids);
    return ids;
  }
}
