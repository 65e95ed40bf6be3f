package io.mooring.registry.web;

import io.mooring.base.BoundedCache;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap that the requests of all {@link WebApi APIs} hold, on all loops of a member
 * together: a body as it is parsed, a reply until it is written, and the encodings that are cached
 * for later replies. It has three pools, so that none of these can starve the others:
 *
 * <pre>
 *   1/8  small requests, such as registrations. They may also use the next pool
 *   3/8  large bodies and replies. A request that is alone here may exceed it
 *   4/8  the {@link #cache}
 * </pre>
 *
 * <p>A request that does not fit is refused; nothing waits. The parts of a reply count once,
 * however many requests send them, so that a thousand clients can fetch one list. Any thread.
 */
public final class MemoryBudget {

  /** A request holds this much without being counted, which keeps heartbeats off the counters. */
  static final int FREE_BYTES = 4 << 10;

  /** A request that holds no more than this is small. */
  private static final int SMALL_BYTES = 256 << 10;

  /** The header of a part's array, its place in a list, and its entry in {@link #sharedParts}. */
  private static final int PART_OVERHEAD_BYTES = 64;

  /** The bytes that requests hold of one kind. */
  private static final class Pool {
    final long maxBytes;
    final AtomicLong usedBytes = new AtomicLong();

    Pool(long maxBytes) {
      this.maxBytes = maxBytes;
    }

    /** Adds bytes, if no more than so many are in use before. */
    boolean tryAdd(long bytes, long maxBytesBefore) {
      long before;
      do {
        before = usedBytes.get();
        if (before > maxBytesBefore) {
          return false;
        }
      } while (!usedBytes.compareAndSet(before, before + bytes));
      return true;
    }

    void release(long bytes) {
      if (bytes > 0) {
        long left = usedBytes.addAndGet(-bytes);
        Check.that(left >= 0, "memory budget released twice", left);
      }
    }
  }

  /** A part of a reply that at least one request holds, and the pool in which it counts. */
  private record SharedPart(Pool pool, int holders) {}

  private final long maxBytes;
  private final Pool small;
  private final Pool large;
  private final BoundedCache cache;
  private final AtomicLong refusals = new AtomicLong();

  @SuppressWarnings("ArrayAsKeyOfSetOrMap") // the same array is meant, and not an equal one
  private final Map<byte[], SharedPart> sharedParts = new ConcurrentHashMap<>();

  /** Creates a budget of {@code maxBytes} for all pools together. */
  public MemoryBudget(long maxBytes) {
    this.maxBytes = maxBytes;
    this.small = new Pool(maxBytes / 8);
    this.large = new Pool(maxBytes / 8 * 3);
    this.cache = new BoundedCache(maxBytes / 2);
  }

  /** Creates the budget of a member, which depends on its heap. */
  public static MemoryBudget ofHeap(Resources resources) {
    return new MemoryBudget(resources.ofHeap(Limits.HTTP_BYTES_HEAP_PART));
  }

  /** Returns the one cache of all APIs. */
  public BoundedCache cache() {
    return cache;
  }

  /** Returns the bytes that requests hold, without the cache. */
  public long requestBytes() {
    return small.usedBytes.get() + large.usedBytes.get();
  }

  /** Returns how often a request did not fit. */
  public long refusals() {
    return refusals.get();
  }

  /** Opens the account of a request. */
  Account open() {
    return new Account();
  }

  private static long sizeOf(byte[] part) {
    return (long) part.length + PART_OVERHEAD_BYTES;
  }

  private void hold(byte[] part, Pool pool) {
    sharedParts.compute(
        part,
        (same, shared) -> {
          if (shared != null) {
            return new SharedPart(shared.pool, shared.holders + 1);
          }
          pool.usedBytes.addAndGet(sizeOf(part));
          return new SharedPart(pool, 1);
        });
  }

  private void release(byte[] part) {
    sharedParts.computeIfPresent(
        part,
        (same, shared) -> {
          if (shared.holders > 1) {
            return new SharedPart(shared.pool, shared.holders - 1);
          }
          shared.pool.release(sizeOf(part));
          return null;
        });
  }

  /**
   * What one request holds. Any thread: a reader thread may still be at work for a request that its
   * loop closes. So whatever adds to the account looks afterwards whether it must undo that.
   */
  final class Account {

    private final AtomicLong freeBytes = new AtomicLong();
    private final AtomicLong ownSmallBytes = new AtomicLong();
    private final AtomicLong ownLargeBytes = new AtomicLong();
    private final Queue<List<byte[]>> bodies = new ConcurrentLinkedQueue<>();

    // What it has added to each pool, with the parts that it was the first to hold.
    private final AtomicLong addedSmallBytes = new AtomicLong();
    private final AtomicLong addedLargeBytes = new AtomicLong();

    private volatile boolean closed;

    /** Returns whether a request could hold so much more, if it were the only one. */
    boolean couldHold(long bytes) {
      return ownSmallBytes.get() + ownLargeBytes.get() + bytes <= maxBytes;
    }

    /** Counts bytes until the account is closed; false if they do not fit. */
    boolean tryReserve(long bytes) {
      if (freeBytes.get() + bytes <= FREE_BYTES) {
        freeBytes.addAndGet(bytes);
        return true;
      }
      Pool pool = take(bytes);
      if (pool == null) {
        return false;
      }
      (pool.equals(small) ? ownSmallBytes : ownLargeBytes).addAndGet(bytes);
      return isStillOpen();
    }

    /** Like {@link #tryReserve}, for what only makes a request faster: it needs an idle budget. */
    boolean tryReserveSpare(long bytes) {
      if (!large.tryAdd(bytes, large.maxBytes / 2 - bytes)) {
        return false;
      }
      ownLargeBytes.addAndGet(bytes);
      return isStillOpen();
    }

    /** Counts the parts of a reply until the account is closed; false if they do not fit. */
    boolean tryRetain(List<byte[]> body) {
      long newBytes = 0;
      for (byte[] part : body) {
        newBytes += sharedParts.containsKey(part) ? 0 : sizeOf(part);
      }
      Pool pool = newBytes == 0 ? large : take(newBytes);
      if (pool == null) {
        return false;
      }
      body.forEach(part -> hold(part, pool));
      pool.release(newBytes); // each part counts by itself now
      bodies.add(body);
      return isStillOpen();
    }

    /** Adds bytes to the pool in which they fit, and returns that; null if there is none. */
    private @Nullable Pool take(long bytes) {
      boolean isSmall = addedSmallBytes.get() + addedLargeBytes.get() + bytes <= SMALL_BYTES;
      if (isSmall && small.tryAdd(bytes, small.maxBytes - bytes)) {
        addedSmallBytes.addAndGet(bytes);
        return small;
      }
      // It counts as alone while all others together hold little.
      long usedIfAlone = addedLargeBytes.get() + large.maxBytes / 8;
      if (large.tryAdd(bytes, Math.max(large.maxBytes - bytes, usedIfAlone))) {
        addedLargeBytes.addAndGet(bytes);
        return large;
      }
      refusals.incrementAndGet();
      return null;
    }

    private boolean isStillOpen() {
      if (closed) {
        close();
        return false;
      }
      return true;
    }

    /** Returns all that it holds. It may be called again. */
    void close() {
      closed = true;
      small.release(ownSmallBytes.getAndSet(0));
      large.release(ownLargeBytes.getAndSet(0));
      for (List<byte[]> body; (body = bodies.poll()) != null; ) {
        body.forEach(MemoryBudget.this::release);
      }
    }
  }
}
