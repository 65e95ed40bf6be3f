package io.mooring.base;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the heap that a member uses for one purpose, and decides whether more may be used. An
 * account's <i>capacity</i> is its guaranteed minimum plus whatever the {@link MemoryLedger} can
 * currently lend, up to its limit. Thread-safe and non-blocking.
 */
public final class MemoryAccount {

  /**
   * A {@link #subaccount} charges its parent in multiples of this size, so small amounts don't
   * touch the shared counter.
   */
  private static final long STEP_BYTES = 64 << 10;

  /** The fraction of the capacity above which {@link #canSpare} returns false. */
  private static final double SPARE_FRACTION = 0.5;

  private final long guaranteedBytes;
  private final long limitBytes;
  private final MemoryLedger.@Nullable Pool pool;
  private final @Nullable MemoryAccount parent;
  private final AtomicLong usedBytes = new AtomicLong();
  private final AtomicLong rejections = new AtomicLong();
  private final AtomicLong shortages = new AtomicLong();
  private volatile @Nullable LongConsumer shrinkHandler;

  /** Creates a fixed-size account that belongs to no ledger, for a standalone component. */
  public MemoryAccount(long limitBytes) {
    this(limitBytes, limitBytes, null, null);
  }

  MemoryAccount(long guaranteedBytes, long limitBytes, MemoryLedger.Pool pool) {
    this(guaranteedBytes, limitBytes, pool, null);
  }

  private MemoryAccount(
      long guaranteedBytes,
      long limitBytes,
      MemoryLedger.@Nullable Pool pool,
      @Nullable MemoryAccount parent) {
    this.guaranteedBytes = guaranteedBytes;
    this.limitBytes = limitBytes;
    this.pool = pool;
    this.parent = parent;
  }

  /**
   * Creates a child account with its own limit, for example for one queue. An account that has
   * subaccounts must be used only through them.
   */
  public MemoryAccount subaccount(long maxBytes) {
    return new MemoryAccount(maxBytes, maxBytes, null, this);
  }

  // Acquiring and releasing.

  /** Acquires the bytes if they fit. Otherwise, counts a rejection and returns false. */
  public boolean tryAcquire(long bytes) {
    return tryAcquire(bytes, 1);
  }

  /**
   * Acquires the bytes if the total stays within a fraction of the capacity, leaving the rest for
   * other callers.
   *
   * <p>The check precedes the update. If rejected bytes were counted even briefly, a concurrent
   * smaller request that fits could be rejected too.
   */
  public boolean tryAcquire(long bytes, double fraction) {
    long before;
    do {
      before = usedBytes.get();
      if (!ensureCapacity(before + bytes, fraction)) {
        rejections.incrementAndGet();
        return false;
      }
    } while (!usedBytes.compareAndSet(before, before + bytes));
    long stepBytes = roundDownToStep(before + bytes) - roundDownToStep(before);
    // Another account may have borrowed the same bytes concurrently. If so, at least one of the two
    // sees both updates here.
    boolean overdrawn = !fits(before + bytes, 1);
    if (parent != null && stepBytes > 0 && !parent.tryAcquire(stepBytes)) {
      parent.add(stepBytes); // rolled back below with the rest
      overdrawn = true;
    }
    if (overdrawn) {
      add(-bytes);
      rejections.incrementAndGet();
    }
    return !overdrawn;
  }

  /**
   * Like {@link #tryAcquire}, but an empty account accepts any size. For queues that must make
   * progress and whose element size is bounded elsewhere.
   */
  public boolean tryAcquireOrIfEmpty(long bytes) {
    if (usedBytes.get() == 0 && usedBytes.compareAndSet(0, bytes)) {
      updateParent(0, bytes);
      return true;
    }
    return tryAcquire(bytes);
  }

  /** Acquires the bytes unconditionally, and returns the new usage. */
  public long acquire(long bytes) {
    return add(bytes);
  }

  /** Sets the usage. Only for accounts with a single user. */
  public void resize(long bytes) {
    add(bytes - usedBytes.get());
  }

  /** Releases previously acquired bytes. */
  public void release(long bytes) {
    long remainingBytes = add(-bytes);
    Check.that(remainingBytes >= 0, "memory was released twice", remainingBytes);
  }

  private long add(long bytes) {
    long after = usedBytes.addAndGet(bytes);
    updateParent(after - bytes, after);
    return after;
  }

  private void updateParent(long before, long after) {
    if (parent != null && roundDownToStep(after) != roundDownToStep(before)) {
      parent.add(roundDownToStep(after) - roundDownToStep(before));
    }
  }

  private static long roundDownToStep(long bytes) {
    return bytes - bytes % STEP_BYTES;
  }

  // Queries.

  /**
   * Returns whether the bytes would fit, shrinking caches if necessary, but does not acquire them.
   * For callers that wait when memory is short.
   */
  public boolean requestCapacity(long bytes) {
    long heldBytes = usedBytes.get();
    return ensureCapacity(heldBytes + bytes, 1)
        && (parent == null || parent.requestCapacity(heldBytes % STEP_BYTES + bytes));
  }

  /**
   * Returns whether the bytes fit with plenty to spare. For optional uses that only improve
   * performance.
   */
  public boolean canSpare(long bytes) {
    return fits(usedBytes.get() + bytes, SPARE_FRACTION);
  }

  /** Returns whether the usage exceeds a fraction of the capacity. */
  public boolean exceeds(double fraction) {
    return !ensureCapacity(usedBytes.get(), fraction);
  }

  /**
   * Returns whether {@code totalBytes} fits, shrinking caches if necessary. Reports a shortage if
   * it does not.
   */
  private boolean ensureCapacity(long totalBytes, double fraction) {
    while (!fits(totalBytes, fraction)) {
      if (pool == null || totalBytes > fraction * maxCapacityBytes()) {
        countShortage();
        return false;
      }
      if (!pool.shrinkCaches()) {
        countShortage();
        pool.reportShortage();
        return false;
      }
    }
    return true;
  }

  private boolean fits(long totalBytes, double fraction) {
    return totalBytes <= fraction * guaranteedBytes || totalBytes <= fraction * capacityBytes();
  }

  /** Returns the account's total capacity, given the other accounts' current usage. */
  public long capacityBytes() {
    return pool == null ? limitBytes : Math.min(limitBytes, guaranteedBytes + pool.creditBytes());
  }

  /** Returns the capacity that the account would have if no other account borrowed. */
  public long maxCapacityBytes() {
    return pool == null
        ? limitBytes
        : Math.min(limitBytes, guaranteedBytes + pool.maxCreditBytes());
  }

  public long usedBytes() {
    return usedBytes.get();
  }

  /** Counts a request that was rejected before it reached this account. */
  public void countRejection() {
    rejections.incrementAndGet();
  }

  /** Returns the number of rejected requests. */
  public long rejections() {
    return rejections.get();
  }

  /**
   * Returns a counter that increases whenever a request needs memory that this account is using.
   */
  public long shortages() {
    return shortages.get();
  }

  // For the ledger and for caches.

  long limitBytes() {
    return limitBytes;
  }

  long guaranteedBytes() {
    return guaranteedBytes;
  }

  long borrowedBytes() {
    return Math.max(0, usedBytes.get() - guaranteedBytes);
  }

  void countShortage() {
    shortages.incrementAndGet();
  }

  /**
   * Marks this as a cache's account. When other accounts need memory, the callback must evict down
   * to the given size.
   */
  void setShrinkHandler(LongConsumer evictToBytes) {
    shrinkHandler = evictToBytes;
  }

  /**
   * Makes a cache release half of its borrowed memory, or all of it if {@code borrowedBytes <=
   * guaranteedBytes}. Returns whether anything was freed.
   */
  boolean shrink() {
    LongConsumer cache = shrinkHandler;
    long borrowedBytes = borrowedBytes();
    if (cache == null || borrowedBytes == 0) {
      return false;
    }
    cache.accept(guaranteedBytes + (borrowedBytes > guaranteedBytes ? borrowedBytes / 2 : 0));
    return borrowedBytes() < borrowedBytes;
  }
}
