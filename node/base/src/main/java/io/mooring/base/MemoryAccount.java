package io.mooring.base;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the heap that a member holds for one purpose, and decides whether more fits. Its
 * <i>capacity</i> is its guaranteed part and what the {@link MemoryLedger} can lend at the moment,
 * up to its limit. Any thread; nothing waits.
 */
public final class MemoryAccount {

  /** A {@link #subaccount} passes on whole steps, so small amounts touch no shared counter. */
  private static final long STEP_BYTES = 64 << 10;

  /** Beyond this fraction of its capacity an account has nothing to spare. */
  private static final double SPARE_FRACTION = 0.5;

  private final long guaranteedBytes;
  private final long limitBytes;
  private final MemoryLedger.@Nullable Pool pool;
  private final @Nullable MemoryAccount parent;
  private final AtomicLong usedBytes = new AtomicLong();
  private final AtomicLong refusals = new AtomicLong();
  private final AtomicLong shortages = new AtomicLong();
  private volatile @Nullable LongConsumer evictTo;

  /** Creates an account of a fixed size outside any ledger, for a component that runs alone. */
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
   * Opens an account within this one, with a limit of its own, such as that of one queue. An
   * account that has subaccounts is used only through them.
   */
  public MemoryAccount subaccount(long maxBytes) {
    return new MemoryAccount(maxBytes, maxBytes, null, this);
  }

  // Acquiring and releasing.

  /** Counts bytes if they fit; otherwise it counts a refusal. */
  public boolean tryAcquire(long bytes) {
    return tryAcquire(bytes, 1);
  }

  /**
   * Counts bytes if they fit into a fraction of the capacity, which leaves the rest to others.
   *
   * <p>It compares before it adds: bytes that are refused must not count even for a moment, in
   * which a smaller request that fits could be refused too.
   */
  public boolean tryAcquire(long bytes, double fraction) {
    long before;
    do {
      before = usedBytes.get();
      if (!claim(before + bytes, fraction)) {
        refusals.incrementAndGet();
        return false;
      }
    } while (!usedBytes.compareAndSet(before, before + bytes));
    long stepBytes = steps(before + bytes) - steps(before);
    // Another account may have borrowed the same bytes meanwhile. Then at least one sees both.
    boolean overdrawn = !holds(before + bytes, 1);
    if (parent != null && stepBytes > 0 && !parent.tryAcquire(stepBytes)) {
      parent.add(stepBytes); // undone together with the rest
      overdrawn = true;
    }
    if (overdrawn) {
      add(-bytes);
      refusals.incrementAndGet();
    }
    return !overdrawn;
  }

  /**
   * Like {@link #tryAcquire}, but an empty account takes any size. For queues that must make
   * progress, and whose elements are bounded otherwise.
   */
  public boolean tryAcquireOrFirst(long bytes) {
    if (usedBytes.get() == 0 && usedBytes.compareAndSet(0, bytes)) {
      passOn(0, bytes);
      return true;
    }
    return tryAcquire(bytes);
  }

  /** Counts bytes that cannot be refused, and returns what the account holds with them. */
  public long acquire(long bytes) {
    return add(bytes);
  }

  /** Sets what the account holds, for its only user. */
  public void resize(long bytes) {
    add(bytes - usedBytes.get());
  }

  /** Returns bytes that were acquired. */
  public void release(long bytes) {
    long leftBytes = add(-bytes);
    Check.that(leftBytes >= 0, "memory was released twice", leftBytes);
  }

  private long add(long bytes) {
    long after = usedBytes.addAndGet(bytes);
    passOn(after - bytes, after);
    return after;
  }

  private void passOn(long before, long after) {
    if (parent != null && steps(after) != steps(before)) {
      parent.add(steps(after) - steps(before));
    }
  }

  private static long steps(long bytes) {
    return bytes - bytes % STEP_BYTES;
  }

  // Asking.

  /** Returns whether more bytes fit, for a caller that waits otherwise. It counts nothing. */
  public boolean requestCapacity(long bytes) {
    long heldBytes = usedBytes.get();
    return claim(heldBytes + bytes, 1)
        && (parent == null || parent.requestCapacity(heldBytes % STEP_BYTES + bytes));
  }

  /** Returns whether bytes fit easily, for what only makes the member faster. */
  public boolean canSpare(long bytes) {
    return holds(usedBytes.get() + bytes, SPARE_FRACTION);
  }

  /** Returns whether the account has used more than a fraction of its capacity. */
  public boolean exceeds(double fraction) {
    return !claim(usedBytes.get(), fraction);
  }

  /** Finds capacity for a total, in the caches if need be, or else reports the shortage. */
  private boolean claim(long totalBytes, double fraction) {
    while (!holds(totalBytes, fraction)) {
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

  private boolean holds(long totalBytes, double fraction) {
    return totalBytes <= fraction * guaranteedBytes || totalBytes <= fraction * capacityBytes();
  }

  /** Returns what the account may hold in all, while the others hold what they do now. */
  public long capacityBytes() {
    return pool == null ? limitBytes : Math.min(limitBytes, guaranteedBytes + pool.creditBytes());
  }

  /** Returns what the account may hold while no other borrows. */
  public long maxCapacityBytes() {
    return pool == null
        ? limitBytes
        : Math.min(limitBytes, guaranteedBytes + pool.maxCreditBytes());
  }

  public long usedBytes() {
    return usedBytes.get();
  }

  /** Counts a request that was refused before it reached the account. */
  public void countRefusal() {
    refusals.incrementAndGet();
  }

  /** Returns how often bytes did not fit. */
  public long refusals() {
    return refusals.get();
  }

  /** Returns a number that rises whenever a request lacks memory that this account holds. */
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

  /** Makes this the account of a cache, which evicts down to a given size when others need it. */
  void onShrink(LongConsumer evictToBytes) {
    evictTo = evictToBytes;
  }

  /** Returns half of what a cache has borrowed; false if there is nothing to return. */
  boolean shrink() {
    LongConsumer cache = evictTo;
    long borrowedBytes = borrowedBytes();
    if (cache == null || borrowedBytes == 0) {
      return false;
    }
    cache.accept(guaranteedBytes + (borrowedBytes > guaranteedBytes ? borrowedBytes / 2 : 0));
    return borrowedBytes() < borrowedBytes;
  }
}
