package io.mooring.registry.web;

import io.mooring.base.BoundedCache;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.ClientShares.Resource;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Charges the memory of all {@link WebApi} requests to the member's ledger: a request body as it is
 * parsed, a response until it has been written, and the state of a blocking query while it waits.
 * Small requests, large requests, waiting queries and the {@link #cache} have separate accounts, so
 * that none can starve the others.
 *
 * <p>A request that does not fit is rejected. Response parts are charged once, regardless of how
 * many requests share them, so that a thousand clients can fetch the same list. Thread-safe.
 */
public final class HttpMemory {

  /**
   * Each request may use this much without being charged, so that heartbeats never touch the
   * accounts.
   */
  static final int UNCOUNTED_BYTES = 4 << 10;

  /** The maximum memory usage of a small request. */
  private static final int MAX_SMALL_REQUEST_BYTES = 256 << 10;

  /**
   * The overhead of a part: its array header, its list slot and its entry in {@link SharedParts}.
   */
  private static final int PART_OVERHEAD_BYTES = 64;

  /** The overhead of a waiting query: its request, timer and subscription. */
  private static final int WAITING_QUERY_BYTES = 1 << 10;

  private final MemoryAccount small;
  private final MemoryAccount large;
  private final MemoryAccount waiting;
  private final SharedParts smallParts;
  private final SharedParts largeParts;
  private final SharedParts waitingParts;
  private final MemoryAccount nodeIndex;
  private final BoundedCache cache;
  private final AtomicLong rejections = new AtomicLong();

  public HttpMemory(MemoryLedger ledger) {
    this.small = ledger.account(MemoryUse.SMALL_HTTP);
    this.large = ledger.account(MemoryUse.LARGE_HTTP);
    this.waiting = ledger.account(MemoryUse.WAITING_QUERIES);
    this.smallParts = new SharedParts(small);
    this.largeParts = new SharedParts(large);
    this.waitingParts = new SharedParts(waiting);
    this.nodeIndex = ledger.account(MemoryUse.NODE_INDEX);
    this.cache = new BoundedCache(ledger.account(MemoryUse.HTTP_CACHE));
  }

  /** Returns the cache that all APIs share. */
  public BoundedCache cache() {
    return cache;
  }

  /** Records the current size of the node index. Must not be called concurrently. */
  public void resizeNodeIndex(long bytes) {
    nodeIndex.resize(bytes);
  }

  /** Returns the memory that requests are using, excluding the cache. */
  public long requestBytes() {
    return small.usedBytes() + large.usedBytes() + waiting.usedBytes();
  }

  /** Returns the number of requests that were rejected for lack of memory. */
  public long rejections() {
    return rejections.get();
  }

  /** Opens an empty reservation for a request. */
  Reservation open() {
    return new Reservation();
  }

  private boolean reject() {
    rejections.incrementAndGet();
    return false;
  }

  /** The reference-counted response parts that are charged to one account. */
  private static final class SharedParts {

    private final MemoryAccount account;

    @SuppressWarnings("ArrayAsKeyOfSetOrMap") // identity comparison is intended
    private final Map<byte[], Integer> referenceCounts = new ConcurrentHashMap<>();

    SharedParts(MemoryAccount account) {
      this.account = account;
    }

    static long sizeOf(byte[] part) {
      return (long) part.length + PART_OVERHEAD_BYTES;
    }

    /** Returns the total size of the parts that no request references yet. */
    long unchargedBytes(List<byte[]> body) {
      return body.stream()
          .filter(part -> !referenceCounts.containsKey(part))
          .distinct()
          .mapToLong(SharedParts::sizeOf)
          .sum();
    }

    /**
     * Adds a reference to each part. Parts that had no references are charged to the client. If
     * other requests still reference those parts after this one ends, the parts remain in the
     * account without counting toward any client's share.
     *
     * @param acquiredBytes the memory that the client has already acquired for the parts;
     *     concurrent requests may have made that estimate stale
     * @return an action that releases the parts and that memory
     */
    Runnable retain(ClientIdentity client, List<byte[]> body, long acquiredBytes) {
      long bytes = 0;
      for (byte[] part : body) {
        bytes += referenceCounts.merge(part, 1, Integer::sum) == 1 ? sizeOf(part) : 0;
      }
      account.acquire(bytes - acquiredBytes);
      return () -> {
        account.acquire(acquiredBytes);
        client.release(account, acquiredBytes);
        release(body);
      };
    }

    /**
     * Adds a reference to each part of a response. Returns an action that releases them, or null if
     * they don't fit.
     */
    @Nullable Runnable tryRetain(ClientIdentity client, List<byte[]> body) {
      long bytes = unchargedBytes(body);
      return bytes == 0 || client.tryAcquireReply(account, bytes, 1)
          ? retain(client, body, bytes)
          : null;
    }

    private void release(List<byte[]> body) {
      long bytes = 0;
      for (byte[] part : body) {
        Integer left =
            referenceCounts.computeIfPresent(part, (same, count) -> count > 1 ? count - 1 : null);
        bytes += left == null ? sizeOf(part) : 0;
      }
      account.release(bytes);
    }
  }

  /**
   * The memory charged to one request. Thread-safe: a reader thread may still add to it while the
   * event loop closes it. Each method that adds memory therefore checks afterward whether the
   * reservation is closed, and if so releases the memory.
   */
  final class Reservation {

    private final AtomicLong uncountedBytes = new AtomicLong();
    private final AtomicLong smallBytes = new AtomicLong();
    private final AtomicLong largeBytes = new AtomicLong();
    private final Queue<Runnable> releases = new ConcurrentLinkedQueue<>();
    private volatile boolean isLarge;
    private volatile boolean closed;

    /** Returns the account that most of this reservation is charged to. */
    MemoryAccount account() {
      return isLarge ? large : small;
    }

    /** Returns whether this much additional memory would fit if there were no other requests. */
    boolean couldEverFit(long bytes) {
      long totalBytes = ownBytes() + bytes;
      return totalBytes <= MAX_SMALL_REQUEST_BYTES || totalBytes <= large.maxCapacityBytes();
    }

    private long ownBytes() {
      return smallBytes.get() + largeBytes.get();
    }

    /** Charges bytes until the reservation is closed. Returns false if they don't fit. */
    boolean tryReserve(long bytes) {
      if (uncountedBytes.get() + bytes <= UNCOUNTED_BYTES) {
        uncountedBytes.addAndGet(bytes);
        return true;
      }
      if (ownBytes() + bytes <= MAX_SMALL_REQUEST_BYTES && small.tryAcquire(bytes)) {
        smallBytes.addAndGet(bytes);
      } else if (large.tryAcquire(bytes)) {
        largeBytes.addAndGet(bytes);
        isLarge = true;
      } else {
        return reject();
      }
      return checkOpenOrRelease();
    }

    /** Like {@link #tryReserve}, for optional memory that only speeds up the request. */
    boolean tryReserveSpare(long bytes) {
      if (!large.canSpare(bytes) || !large.tryAcquire(bytes)) {
        return false;
      }
      largeBytes.addAndGet(bytes);
      return checkOpenOrRelease();
    }

    /**
     * Charges the parts of a response until the reservation is closed. Returns false if they don't
     * fit.
     */
    boolean tryRetain(ClientIdentity client, List<byte[]> body) {
      long bodyBytes = body.stream().mapToLong(SharedParts::sizeOf).sum();
      Runnable release =
          ownBytes() + bodyBytes <= MAX_SMALL_REQUEST_BYTES
              ? smallParts.tryRetain(client, body)
              : null;
      if (release == null) {
        release = largeParts.tryRetain(client, body);
        if (release == null) {
          return reject();
        }
        isLarge = true;
      }
      releases.add(release);
      return checkOpenOrRelease();
    }

    /**
     * Moves the request's reserved memory to its client's share of the account for waiting queries,
     * and charges the response parts in {@code body} there too. Both stay charged until the
     * reservation is closed. Returns false if they don't fit.
     */
    boolean tryMoveToWaiting(ClientIdentity client, List<byte[]> body) {
      if (!client.tryAcquire(Resource.WAITING_QUERIES)) {
        return reject();
      }
      long queryBytes = WAITING_QUERY_BYTES + uncountedBytes.get() + ownBytes();
      long partBytes = waitingParts.unchargedBytes(body);
      if (!client.tryAcquire(waiting, queryBytes + partBytes)) {
        client.release(Resource.WAITING_QUERIES);
        return reject();
      }
      releaseAll();
      releases.add(waitingParts.retain(client, body, partBytes));
      releases.add(() -> {
        client.release(waiting, queryBytes);
        client.release(Resource.WAITING_QUERIES);
      });
      return checkOpenOrRelease();
    }

    private boolean checkOpenOrRelease() {
      if (closed) {
        releaseAll();
        return false;
      }
      return true;
    }

    /** Releases all memory. Idempotent. */
    void close() {
      closed = true;
      releaseAll();
    }

    private void releaseAll() {
      release(small, smallBytes.getAndSet(0));
      release(large, largeBytes.getAndSet(0));
      for (Runnable next = releases.poll(); next != null; next = releases.poll()) {
        next.run();
      }
    }

    private static void release(MemoryAccount account, long bytes) {
      if (bytes > 0) {
        account.release(bytes);
      }
    }
  }
}
