package io.mooring.registry.web;

import io.mooring.base.BoundedCache;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Enters what the requests of all {@link WebApi APIs} hold into the member's ledger: a body as it
 * is parsed, a reply until it is written, and what a query keeps while it waits for a change. Small
 * requests, large ones, waiting ones and the {@link #cache} have an account each, so that none of
 * them can starve the others.
 *
 * <p>A request that does not fit is refused. The parts of a reply count once, however many requests
 * hold them, so that a thousand clients can fetch one list. Any thread.
 */
public final class HttpMemory {

  /** A request holds this much without being counted, which keeps heartbeats off the accounts. */
  static final int FREE_BYTES = 4 << 10;

  /** A request that holds no more than this is small. */
  private static final int SMALL_BYTES = 256 << 10;

  /** The header of a part's array, its place in a list, and its entry in {@link SharedParts}. */
  private static final int PART_OVERHEAD_BYTES = 64;

  /** The objects of a query that waits: its request, its timer and its subscription. */
  private static final int WAITING_QUERY_BYTES = 1 << 10;

  /** The waiting queries of a namespace leave the others one byte for so many that they hold. */
  private static final int HELD_PER_FREE_BYTE = 3;

  private final MemoryAccount small;
  private final MemoryAccount large;
  private final MemoryAccount waiting;
  private final SharedParts smallParts;
  private final SharedParts largeParts;
  private final BoundedCache cache;
  private final AtomicLong refusals = new AtomicLong();

  /** The namespaces that have a waiting query. */
  private final Map<String, NamespaceShare> shares = new ConcurrentHashMap<>();

  /** What the waiting queries of a namespace hold. Changed only within the map's compute. */
  private final class NamespaceShare {
    final SharedParts parts = new SharedParts(waiting);
    long heldBytes;
  }

  public HttpMemory(MemoryLedger ledger) {
    this.small = ledger.account(MemoryUse.SMALL_HTTP);
    this.large = ledger.account(MemoryUse.LARGE_HTTP);
    this.waiting = ledger.account(MemoryUse.WAITING_QUERIES);
    this.smallParts = new SharedParts(small);
    this.largeParts = new SharedParts(large);
    this.cache = new BoundedCache(ledger.account(MemoryUse.HTTP_CACHE));
  }

  /** Returns the one cache of all APIs. */
  public BoundedCache cache() {
    return cache;
  }

  /** Returns the bytes that requests hold, without the cache. */
  public long requestBytes() {
    return small.usedBytes() + large.usedBytes() + waiting.usedBytes();
  }

  /** Returns how often a request did not fit. */
  public long refusals() {
    return refusals.get();
  }

  /** Opens the reservation of a request. */
  Reservation open() {
    return new Reservation();
  }

  private boolean refuse() {
    refusals.incrementAndGet();
    return false;
  }

  /** Counts a waiting query, unless its namespace would exceed its share. */
  private boolean tryEnter(String namespace, long ownBytes, List<byte[]> body) {
    AtomicBoolean entered = new AtomicBoolean();
    shares.compute(
        namespace,
        (same, known) -> {
          NamespaceShare share = known == null ? new NamespaceShare() : known;
          long newBytes = share.parts.missingBytes(body);
          long bytes = ownBytes + newBytes;
          long leftToOthersBytes = (share.heldBytes + bytes) / HELD_PER_FREE_BYTE;
          if (!waiting.requestCapacity(bytes + leftToOthersBytes) || !waiting.tryAcquire(bytes)) {
            return known;
          }
          share.heldBytes += ownBytes + share.parts.hold(body, newBytes);
          entered.set(true);
          return share;
        });
    return entered.get();
  }

  private void leave(String namespace, long ownBytes, List<byte[]> body) {
    shares.computeIfPresent(
        namespace,
        (same, share) -> {
          waiting.release(ownBytes);
          share.heldBytes -= ownBytes + share.parts.release(body);
          return share.heldBytes == 0 ? null : share;
        });
  }

  /** The parts of replies that count in one account, each with the number of its holders. */
  private static final class SharedParts {

    private final MemoryAccount account;

    @SuppressWarnings("ArrayAsKeyOfSetOrMap") // the same array is meant, and not an equal one
    private final Map<byte[], Integer> holders = new ConcurrentHashMap<>();

    SharedParts(MemoryAccount account) {
      this.account = account;
    }

    static long sizeOf(byte[] part) {
      return (long) part.length + PART_OVERHEAD_BYTES;
    }

    /** Returns the size of the parts that no request holds yet. */
    long missingBytes(List<byte[]> body) {
      return body.stream()
          .filter(part -> !holders.containsKey(part))
          .distinct()
          .mapToLong(SharedParts::sizeOf)
          .sum();
    }

    boolean tryHold(List<byte[]> body) {
      long bytes = missingBytes(body);
      if (bytes > 0 && !account.tryAcquire(bytes)) {
        return false;
      }
      hold(body, bytes);
      return true;
    }

    /**
     * Holds parts, and returns the size of those that no request held.
     *
     * @param acquiredBytes what the caller has acquired for them, which others may have outdated
     */
    long hold(List<byte[]> body, long acquiredBytes) {
      long bytes = 0;
      for (byte[] part : body) {
        bytes += holders.merge(part, 1, Integer::sum) == 1 ? sizeOf(part) : 0;
      }
      account.acquire(bytes - acquiredBytes);
      return bytes;
    }

    /** Releases parts, and returns the size of those that no request holds any more. */
    long release(List<byte[]> body) {
      long bytes = 0;
      for (byte[] part : body) {
        Integer left =
            holders.computeIfPresent(part, (same, count) -> count > 1 ? count - 1 : null);
        bytes += left == null ? sizeOf(part) : 0;
      }
      account.release(bytes);
      return bytes;
    }
  }

  /**
   * What one request holds. Any thread: a reader thread may still add to it while its loop closes
   * it. So each method that adds checks for that afterwards, and then releases what it has added.
   */
  final class Reservation {

    private final AtomicLong freeBytes = new AtomicLong();
    private final AtomicLong smallBytes = new AtomicLong();
    private final AtomicLong largeBytes = new AtomicLong();
    private final Queue<Runnable> releases = new ConcurrentLinkedQueue<>();
    private volatile boolean isLarge;
    private volatile boolean closed;

    /** Returns the account that has most of it. */
    MemoryAccount account() {
      return isLarge ? large : small;
    }

    /** Returns whether a request could hold so much more, if it were the only one. */
    boolean couldHold(long bytes) {
      long totalBytes = ownBytes() + bytes;
      return totalBytes <= SMALL_BYTES || totalBytes <= large.maxCapacityBytes();
    }

    private long ownBytes() {
      return smallBytes.get() + largeBytes.get();
    }

    /** Counts bytes until it is closed; false if they do not fit. */
    boolean tryReserve(long bytes) {
      if (freeBytes.get() + bytes <= FREE_BYTES) {
        freeBytes.addAndGet(bytes);
        return true;
      }
      if (ownBytes() + bytes <= SMALL_BYTES && small.tryAcquire(bytes)) {
        smallBytes.addAndGet(bytes);
      } else if (large.tryAcquire(bytes)) {
        largeBytes.addAndGet(bytes);
        isLarge = true;
      } else {
        return refuse();
      }
      return isStillOpen();
    }

    /** Like {@link #tryReserve}, for what only makes a request faster. */
    boolean tryReserveSpare(long bytes) {
      if (!large.canSpare(bytes) || !large.tryAcquire(bytes)) {
        return false;
      }
      largeBytes.addAndGet(bytes);
      return isStillOpen();
    }

    /** Counts the parts of a reply until it is closed; false if they do not fit. */
    boolean tryRetain(List<byte[]> body) {
      long bodyBytes = body.stream().mapToLong(SharedParts::sizeOf).sum();
      if (ownBytes() + bodyBytes <= SMALL_BYTES && smallParts.tryHold(body)) {
        releases.add(() -> smallParts.release(body));
      } else if (largeParts.tryHold(body)) {
        releases.add(() -> largeParts.release(body));
        isLarge = true;
      } else {
        return refuse();
      }
      return isStillOpen();
    }

    /**
     * Moves what the request has reserved to the share of a namespace, and adds the parts of a
     * reply, until it is closed. Returns false if they do not fit.
     */
    boolean tryWait(String namespace, List<byte[]> body) {
      long bytes = WAITING_QUERY_BYTES + freeBytes.get() + ownBytes();
      if (!tryEnter(namespace, bytes, body)) {
        return refuse();
      }
      releaseAll();
      releases.add(() -> leave(namespace, bytes, body));
      return isStillOpen();
    }

    private boolean isStillOpen() {
      if (closed) {
        releaseAll();
        return false;
      }
      return true;
    }

    /** Returns all that it holds. It may be called again. */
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
