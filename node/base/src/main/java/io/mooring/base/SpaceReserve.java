package io.mooring.base;

import io.mooring.base.Budget.Priority;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The {@link Budget} reserve of a store or quota that is full. It starts at the size at which the
 * data was first found full rather than at the limit, because an operator can lower a limit to far
 * below the usage. Thread-safe.
 */
public final class SpaceReserve {

  private static final int DIVISOR = 16;
  private static final long MIN_BYTES = 1 << 20;
  private static final long UNUSED = Long.MAX_VALUE;

  private final AtomicLong fullAtBytes = new AtomicLong(UNUSED);

  /**
   * Returns whether a write fits in the reserve.
   *
   * @param maxBytes an upper bound on the size of the reserve
   */
  public boolean admits(long usedBytes, long bytes, Priority priority, long maxBytes) {
    long baseBytes = fullAtBytes.accumulateAndGet(usedBytes, Math::min);
    return Budget.of(baseBytes)
        .withReserve(Math.min(maxBytes, Math.max(MIN_BYTES, baseBytes / DIVISOR)))
        .admits(usedBytes, 0, bytes, priority);
  }

  public boolean isInUse() {
    return fullAtBytes.get() != UNUSED;
  }

  /** Makes the whole reserve available again. Cheap enough to call on every write. */
  public void refill() {
    if (isInUse()) {
      fullAtBytes.set(UNUSED);
    }
  }
}
