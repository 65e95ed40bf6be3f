package io.mooring.quota;

import io.mooring.base.Budget;
import io.mooring.base.Budget.Priority;
import io.mooring.base.SpaceReserve;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The limits and usage of one quota, or of a namespace without a quota. Usage has three parts:
 *
 * <pre>
 *   measured    exact, but up to one check old; published by {@link UsageMeter}
 *   applied     the puts since then, counted by the apply thread. It knows which ones create keys,
 *               but not the size of the values that the others replace
 *   in flight   the puts that this node has admitted, and that have not completed
 * </pre>
 *
 * <p>Their sum is an upper bound, so most writes are admitted without reading the store.
 *
 * <p>The write rate is limited by a token bucket, which is stored as the time at which it will be
 * full again. A write is admitted while any token is left, and may put the bucket into debt.
 *
 * <p>Thread-safe and lock-free.
 */
public final class QuotaAccount {

  private static final long SECOND_NS = TimeUnit.SECONDS.toNanos(1);

  /** The bucket holds this much time's worth of writes. */
  private static final long BURST_NS = 10 * SECOND_NS;

  private static final Budget BURST = Budget.of(BURST_NS);

  // Exempt writes have a bucket of their own on each node, so that they cannot be used to evade a
  // limit. It is large enough to drain a whole fleet.
  private static final long EXEMPT_WRITES_PER_SECOND = 100;
  private static final long EXEMPT_BURST_WRITES = 10_000;

  // Positions in the counters. The apply thread is the only one to update the first six.
  private static final int CHANGES = 0;
  private static final int NEW_KEYS = 1;
  private static final int NEW_KEY_BYTES = 2;
  private static final int PUT_BYTES = 3;
  private static final int WRITES_APPLIED = 4;
  private static final int REFILLED_AT_NS = 5;
  private static final int BYTES_IN_FLIGHT = 6;
  private static final int KEYS_IN_FLIGHT = 7;
  private static final int WRITES_IN_FLIGHT = 8;

  private static final VarHandle COUNTER = MethodHandles.arrayElementVarHandle(long[].class);

  /** The running totals of applied changes. */
  record Applied(long changes, long newKeys, long newKeyBytes, long putBytes) {}

  /** An estimate of the usage, in increasing order. */
  public enum Usage {
    MEASURED,
    /** Adds the writes in flight, and the keys that were created since the measurement. */
    WITH_NEW_KEYS,
    /** Also assumes that the other puts since the measurement replaced empty values. */
    WORST_CASE
  }

  /**
   * The result of a measurement.
   *
   * @param historyBytes 0 unless history counts toward the share
   * @param shareBytes the fair share of the store, or 0 if none applies
   * @param covers the applied changes that the measurement includes
   */
  record Measured(long bytes, long keys, long historyBytes, long shareBytes, Applied covers) {}

  /** A limit that a write can exceed. */
  public enum Resource {
    BYTES,
    KEYS,
    WRITES,
    SHARE
  }

  private final QuotaScope scope;

  // With many accounts, each separate object costs a put a cache miss. The limits are therefore
  // copied here, and the counters are a bare array.
  private volatile long maxBytes;
  private volatile long maxKeys;
  private volatile long maxWrites;
  private final long[] counters = new long[WRITES_IN_FLIGHT + 1];
  private volatile @Nullable Measured measured;

  private final AtomicLong exemptRefilledAtNs;
  private final AtomicLong rejections = new AtomicLong();

  private final SpaceReserve reserve = new SpaceReserve();

  private volatile long measureWritesUntilNs;

  // Written only by the periodic check.
  private long sampledWrites;
  private volatile double writesPerSecond;

  QuotaAccount(QuotaScope scope, long nowNs) {
    this.scope = scope;
    COUNTER.setVolatile(counters, REFILLED_AT_NS, nowNs);
    this.measureWritesUntilNs = nowNs;
    this.exemptRefilledAtNs = new AtomicLong(nowNs);
  }

  /** Returns how many writes a put of this size counts as. */
  public static long writesFor(long keyAndValueBytes) {
    return (keyAndValueBytes + 1023) >> 10;
  }

  public QuotaScope scope() {
    return scope;
  }

  void setLimits(QuotaLimits changed, long nowNs) {
    if (!changed.equals(new QuotaLimits(maxBytes, maxKeys, maxWrites))) {
      maxBytes = changed.bytes();
      maxKeys = changed.keys();
      maxWrites = changed.writes();
      COUNTER.setVolatile(counters, REFILLED_AT_NS, nowNs);
      reserve.refill();
    }
  }

  private long counter(int position) {
    return (long) COUNTER.getVolatile(counters, position);
  }

  // Applied changes.

  private void addApplied(int position, long amount) {
    COUNTER.setRelease(counters, position, counters[position] + amount);
  }

  void recordChange() {
    addApplied(CHANGES, 1);
  }

  /**
   * Records an applied put.
   *
   * @param revisionCost the writes in its revision so far, which bound the bucket's debt. A node
   *     that catches up applies old writes in a burst, and must not then reject new ones for long
   */
  void recordPut(long storedBytes, boolean creates, long cost, long revisionCost, long nowNs) {
    if (creates) {
      addApplied(NEW_KEYS, 1);
      addApplied(NEW_KEY_BYTES, storedBytes);
    }
    addApplied(PUT_BYTES, storedBytes);
    addApplied(WRITES_APPLIED, cost);
    recordChange();
    long rate = maxWrites;
    if (rate > 0) {
      long backlogNs = Math.max(0, counter(REFILLED_AT_NS) - nowNs);
      long maxBacklogNs =
          Math.max(backlogNs, BURST_NS + revisionCost * SECOND_NS / rate + SECOND_NS);
      COUNTER.setRelease(
          counters,
          REFILLED_AT_NS,
          nowNs + Math.min(backlogNs + cost * SECOND_NS / rate, maxBacklogNs));
    }
  }

  Applied applied() {
    return new Applied(
        counter(CHANGES), counter(NEW_KEYS), counter(NEW_KEY_BYTES), counter(PUT_BYTES));
  }

  // Measurements.

  void publish(Measured result) {
    measured = result;
    if (reserve.isInUse() && exceededSize(Usage.MEASURED, 1, 1, 1) == null) {
      reserve.refill();
    }
  }

  /** Updates the reported write rate, which is a moving average over about five samples. */
  void sampleWriteRate(long elapsedNs) {
    long total = counter(WRITES_APPLIED);
    double rate = (double) (total - sampledWrites) * SECOND_NS / elapsedNs;
    sampledWrites = total;
    writesPerSecond = 0.8 * writesPerSecond + 0.2 * rate;
  }

  public boolean isMeasured() {
    return measured != null;
  }

  /** Returns whether the measurement includes every applied change. */
  public boolean isUpToDate() {
    Measured last = measured;
    return last != null && last.covers.changes == counter(CHANGES);
  }

  /** Returns the current usage of a resource, which is 0 before the first measurement. */
  public long used(Resource resource) {
    Measured last = measured;
    return switch (resource) {
      case BYTES -> last == null ? 0 : last.bytes;
      case KEYS -> last == null ? 0 : last.keys;
      case SHARE -> last == null ? 0 : last.bytes + last.historyBytes;
      case WRITES -> Math.round(writesPerSecond);
    };
  }

  /** Returns the limit on a resource, or 0 if there is none. */
  public long limit(Resource resource) {
    Measured last = measured;
    return switch (resource) {
      case BYTES -> maxBytes;
      case KEYS -> maxKeys;
      case SHARE -> last == null ? 0 : last.shareBytes;
      case WRITES -> maxWrites;
    };
  }

  /** Returns the used fraction of a limit, or 0 if there is no limit. */
  public double fraction(Resource resource) {
    long limit = limit(resource);
    return limit == 0 ? 0 : (double) used(resource) / limit;
  }

  public long rejections() {
    return rejections.get();
  }

  // Admission.

  /** Returns whether puts of this size may pass without looking up what they replace. */
  public boolean certainlyFits(long bytes, long keys, long nowNs) {
    return isMeasured()
        && nowNs - measureWritesUntilNs >= 0
        && exceededSize(Usage.WORST_CASE, bytes, keys, bytes) == null;
  }

  /**
   * Makes {@link #certainlyFits} false for a while. Otherwise a stream of overwrites, which count
   * as new keys while they are in flight, could keep a write waiting for room that exists.
   */
  public void measureWritesUntil(long untilNs) {
    measureWritesUntilNs = untilNs;
  }

  /**
   * Returns the size limit that this growth would exceed, or null. Nothing exceeds a limit before
   * the first measurement.
   */
  public @Nullable Resource exceededSize(Usage usage, long bytes, long keys, long shareBytes) {
    Measured last = measured;
    if (last == null) {
      return null;
    }
    long addedBytes = 0;
    long addedKeys = 0;
    if (usage != Usage.MEASURED) {
      // A write is counted as applied before it stops being in flight, so read in this order.
      addedBytes = counter(BYTES_IN_FLIGHT);
      addedKeys = counter(KEYS_IN_FLIGHT);
      addedKeys += counter(NEW_KEYS) - last.covers.newKeys;
      addedBytes +=
          usage == Usage.WORST_CASE
              ? counter(PUT_BYTES) - last.covers.putBytes
              : counter(NEW_KEY_BYTES) - last.covers.newKeyBytes;
    }
    if (exceeds(maxBytes, last.bytes + addedBytes, bytes)) {
      return Resource.BYTES;
    }
    if (exceeds(maxKeys, last.keys + addedKeys, keys)) {
      return Resource.KEYS;
    }
    return exceeds(last.shareBytes, last.bytes + last.historyBytes + addedBytes, shareBytes)
        ? Resource.SHARE
        : null;
  }

  private static boolean exceeds(long limit, long used, long growth) {
    return limit > 0 && !Budget.of(limit).admits(used, growth);
  }

  public boolean exceedsRate(long nowNs) {
    long rate = maxWrites;
    if (rate == 0) {
      return false;
    }
    long backlogNs = Math.max(0, counter(REFILLED_AT_NS) - nowNs);
    return !BURST.admits(backlogNs + counter(WRITES_IN_FLIGHT) * SECOND_NS / rate, 1);
  }

  /** Returns whether a write that exceeds a size limit fits in the reserve. */
  public boolean fitsReserve(long bytes, Priority priority) {
    long withInFlight = bytes <= 0 ? 0 : bytes + counter(BYTES_IN_FLIGHT);
    return priority != Priority.ORDINARY
        && reserve.admits(used(Resource.BYTES), withInFlight, priority, Long.MAX_VALUE);
  }

  /** Takes tokens from the rate limit's reserve, and returns false if it has too few. */
  public boolean tryExemptWrite(long cost, Priority priority, long nowNs) {
    long writeNs = SECOND_NS / Math.max(EXEMPT_WRITES_PER_SECOND, maxWrites);
    Budget exempt = Budget.of(0).withReserve(EXEMPT_BURST_WRITES * writeNs);
    if (!exempt.admits(Math.max(0, exemptRefilledAtNs.get() - nowNs), 0, 1, priority)) {
      return false;
    }
    exemptRefilledAtNs.updateAndGet(atNs -> nowNs + Math.max(0, atNs - nowNs) + cost * writeNs);
    return true;
  }

  /** Adds an admitted write, or removes a completed one if the amounts are negative. */
  public void addInFlight(long bytes, long keys, long cost) {
    COUNTER.getAndAdd(counters, BYTES_IN_FLIGHT, bytes);
    COUNTER.getAndAdd(counters, KEYS_IN_FLIGHT, keys);
    COUNTER.getAndAdd(counters, WRITES_IN_FLIGHT, cost);
  }

  public void recordRejection() {
    rejections.incrementAndGet();
  }
}
