package io.mooring.registry.web;

import io.mooring.base.BoundedCache;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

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

  /** A request holds this much without being counted, which keeps heartbeats off the lock. */
  static final int FREE_BYTES = 4 << 10;

  /** A request that holds no more than this is small. */
  private static final int SMALL_BYTES = 256 << 10;

  /** The header of a part's array, its place in a list, and its entry in {@link #sharedParts}. */
  private static final int PART_OVERHEAD_BYTES = 64;

  private enum Pool {
    SMALL,
    LARGE
  }

  /** A part of a reply that at least one request holds. */
  private static final class SharedPart {
    final Pool pool;
    int holders;

    SharedPart(Pool pool) {
      this.pool = pool;
    }
  }

  private final long maxBytes;
  private final long maxSmallBytes;
  private final long maxLargeBytes;
  private final BoundedCache cache;

  // Guarded by this.
  private final IdentityHashMap<byte[], SharedPart> sharedParts = new IdentityHashMap<>();
  private long smallBytes;
  private long largeBytes;
  private long refusals;

  /** Creates a budget of {@code maxBytes} for all pools together. */
  public MemoryBudget(long maxBytes) {
    this.maxBytes = maxBytes;
    this.maxSmallBytes = maxBytes / 8;
    this.maxLargeBytes = maxBytes / 8 * 3;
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
  public synchronized long requestBytes() {
    return smallBytes + largeBytes;
  }

  /** Returns how often a request did not fit. */
  public synchronized long refusals() {
    return refusals;
  }

  /** Opens the account of a request. */
  Account open() {
    return new Account();
  }

  private void add(Pool pool, long bytes) {
    if (pool == Pool.SMALL) {
      smallBytes += bytes;
    } else {
      largeBytes += bytes;
    }
    Check.that(smallBytes >= 0 && largeBytes >= 0, "memory budget released twice");
  }

  /** What one request holds. Any thread, since a body may be parsed off its loop. */
  final class Account {

    // Guarded by the account. Its lock is taken before that of the budget.
    private final List<List<byte[]>> bodies = new ArrayList<>(0);
    private long freeBytes;
    private long ownSmallBytes;
    private long ownLargeBytes;

    /** What it has added to the large pool, with the parts that it was the first to hold. */
    private long addedLargeBytes;

    private boolean closed;

    /** Returns whether a request could hold so much more, if it were the only one. */
    synchronized boolean couldHold(long bytes) {
      return ownSmallBytes + ownLargeBytes + bytes <= maxBytes;
    }

    /** Counts bytes until the account is closed; false if they do not fit. */
    synchronized boolean tryReserve(long bytes) {
      if (freeBytes + bytes <= FREE_BYTES) {
        freeBytes += bytes;
        return true;
      }
      synchronized (MemoryBudget.this) {
        if (closed || !fits(bytes)) {
          return false;
        }
        take(poolFor(bytes), bytes);
        return true;
      }
    }

    /** Like {@link #tryReserve}, for what only makes a request faster: it needs an idle budget. */
    synchronized boolean tryReserveSpare(long bytes) {
      synchronized (MemoryBudget.this) {
        if (closed || largeBytes + bytes > maxLargeBytes / 2) {
          return false;
        }
        take(Pool.LARGE, bytes);
        return true;
      }
    }

    /** Counts the parts of a reply until the account is closed; false if they do not fit. */
    synchronized boolean tryRetain(List<byte[]> body) {
      synchronized (MemoryBudget.this) {
        long newBytes = 0;
        for (byte[] part : body) {
          newBytes += sharedParts.containsKey(part) ? 0 : part.length + PART_OVERHEAD_BYTES;
        }
        if (closed || (newBytes > 0 && !fits(newBytes))) {
          return false;
        }
        Pool pool = poolFor(newBytes);
        for (byte[] part : body) {
          SharedPart shared = sharedParts.computeIfAbsent(part, any -> new SharedPart(pool));
          if (shared.holders++ == 0) {
            add(pool, part.length + PART_OVERHEAD_BYTES);
          }
        }
        addedLargeBytes += pool == Pool.LARGE ? newBytes : 0;
        bodies.add(body);
        return true;
      }
    }

    private Pool poolFor(long bytes) {
      boolean small = ownSmallBytes + addedLargeBytes + bytes <= SMALL_BYTES;
      return small && smallBytes + bytes <= maxSmallBytes ? Pool.SMALL : Pool.LARGE;
    }

    private boolean fits(long bytes) {
      boolean alone = largeBytes - addedLargeBytes <= maxLargeBytes / 8;
      if (poolFor(bytes) == Pool.SMALL || largeBytes + bytes <= maxLargeBytes || alone) {
        return true;
      }
      refusals++;
      return false;
    }

    private void take(Pool pool, long bytes) {
      add(pool, bytes);
      if (pool == Pool.SMALL) {
        ownSmallBytes += bytes;
      } else {
        ownLargeBytes += bytes;
        addedLargeBytes += bytes;
      }
    }

    /** Returns all that it holds. Further calls have no effect. */
    synchronized void close() {
      boolean holdsNothing = ownSmallBytes + ownLargeBytes == 0 && bodies.isEmpty();
      if (closed || holdsNothing) {
        closed = true;
        return;
      }
      closed = true;
      synchronized (MemoryBudget.this) {
        add(Pool.SMALL, -ownSmallBytes);
        add(Pool.LARGE, -ownLargeBytes);
        bodies.forEach(body -> body.forEach(this::release));
      }
      bodies.clear();
    }

    private void release(byte[] part) {
      SharedPart shared = Check.present(sharedParts.get(part), "a part that is not held");
      if (--shared.holders == 0) {
        sharedParts.remove(part);
        add(shared.pool, -(part.length + PART_OVERHEAD_BYTES));
      }
    }
  }
}
