package io.mooring.registry.web;

import io.mooring.base.BoundedCache;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.ClientShares.Resource;
import io.mooring.eventloop.Holder;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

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

  private final MemoryAccount small;
  private final MemoryAccount large;
  private final MemoryAccount waiting;
  private final SharedParts smallParts;
  private final SharedParts largeParts;
  private final SharedParts waitingParts;
  private final MemoryAccount nodeIndex;
  private final BoundedCache cache;
  private final AtomicLong refusals = new AtomicLong();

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

  /** Returns the one cache of all APIs. */
  public BoundedCache cache() {
    return cache;
  }

  /** Enters the present size of the index of nodes. One thread at a time. */
  public void resizeNodeIndex(long bytes) {
    nodeIndex.resize(bytes);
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

    /**
     * Holds parts. Those that no request held count for the client, and stay in the account outside
     * any share if other requests hold them for longer.
     *
     * @param acquiredBytes what the client has acquired for them, which others may have outdated
     * @return releases the parts and those bytes
     */
    Runnable hold(Holder client, List<byte[]> body, long acquiredBytes) {
      long bytes = 0;
      for (byte[] part : body) {
        bytes += holders.merge(part, 1, Integer::sum) == 1 ? sizeOf(part) : 0;
      }
      account.acquire(bytes - acquiredBytes);
      return () -> {
        account.acquire(acquiredBytes);
        client.release(account, acquiredBytes);
        release(body);
      };
    }

    /** Holds the parts of a reply, and returns what releases them; null if they do not fit. */
    @Nullable Runnable tryHold(Holder client, List<byte[]> body) {
      long bytes = missingBytes(body);
      return bytes == 0 || client.tryAcquireReply(account, bytes, 1)
          ? hold(client, body, bytes)
          : null;
    }

    private void release(List<byte[]> body) {
      long bytes = 0;
      for (byte[] part : body) {
        Integer left =
            holders.computeIfPresent(part, (same, count) -> count > 1 ? count - 1 : null);
        bytes += left == null ? sizeOf(part) : 0;
      }
      account.release(bytes);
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
    boolean tryRetain(Holder client, List<byte[]> body) {
      long bodyBytes = body.stream().mapToLong(SharedParts::sizeOf).sum();
      Runnable release =
          ownBytes() + bodyBytes <= SMALL_BYTES ? smallParts.tryHold(client, body) : null;
      if (release == null) {
        release = largeParts.tryHold(client, body);
        if (release == null) {
          return refuse();
        }
        isLarge = true;
      }
      releases.add(release);
      return isStillOpen();
    }

    /**
     * Moves what the request has reserved to the share of its client, and adds the parts of a
     * reply, until it is closed. Returns false if they do not fit.
     */
    boolean tryWait(Holder client, List<byte[]> body) {
      if (!client.tryAcquire(Resource.WAITING_QUERIES)) {
        return refuse();
      }
      long queryBytes = WAITING_QUERY_BYTES + freeBytes.get() + ownBytes();
      long partBytes = waitingParts.missingBytes(body);
      if (!client.tryAcquire(waiting, queryBytes + partBytes)) {
        client.release(Resource.WAITING_QUERIES);
        return refuse();
      }
      releaseAll();
      releases.add(waitingParts.hold(client, body, partBytes));
      releases.add(
          () -> {
            client.release(waiting, queryBytes);
            client.release(Resource.WAITING_QUERIES);
          });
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
