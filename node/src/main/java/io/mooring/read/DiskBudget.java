package io.mooring.read;

import java.util.Iterator;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The disk space that deletes and compactions may still use. The disk is measured only from time to
 * time, and shows a command only when the engine has committed it. Until then the command holds a
 * reservation, so that several commands cannot count on the same space.
 *
 * <p>One for each member. Any thread; never blocks.
 */
public final class DiskBudget {

  /** A disk of unknown size counts as this much; sums of it do not overflow. */
  public static final long UNLIMITED = Long.MAX_VALUE / 8;

  private volatile long measuredBytes = UNLIMITED;
  private volatile boolean tight;
  private final Queue<Reservation> reservations = new ConcurrentLinkedQueue<>();
  private final AtomicLong reservedBytes = new AtomicLong();

  /** Space for one command. */
  public static final class Reservation {
    private final long bytes;
    private volatile long index = Long.MAX_VALUE;

    private Reservation(long bytes) {
      this.bytes = bytes;
    }

    /** Ends the reservation with the first measurement that includes a log index. */
    public void endAt(long appliedIndex) {
      index = appliedIndex;
    }
  }

  /**
   * Takes a measurement. One thread at a time.
   *
   * @param bytes that may be used, 0 or more
   * @param nearlyFull whether the disk is so full that even single keys count
   * @param appliedIndex the engine had committed this entry before the disk was measured
   */
  public void measured(long bytes, boolean nearlyFull, long appliedIndex) {
    measuredBytes = bytes;
    tight = nearlyFull;
    for (Iterator<Reservation> all = reservations.iterator(); all.hasNext(); ) {
      Reservation each = all.next();
      if (each.index <= appliedIndex) {
        all.remove();
        reservedBytes.addAndGet(-each.bytes);
      }
    }
  }

  /** The result of the last measurement, without regard to reservations. */
  public long measuredBytes() {
    return measuredBytes;
  }

  /** Whether the disk is so full that even single keys count. */
  public boolean isNearlyFull() {
    return tight;
  }

  /** What a further command may use. */
  public long availableBytes() {
    long reserved = reservedBytes.get(); // first: a measurement ends reservations last
    return Math.max(0, measuredBytes - reserved);
  }

  /** Reserves space; returns null if so much is not available. */
  public @Nullable Reservation reserve(long bytes) {
    long reserved;
    do {
      reserved = reservedBytes.get();
      if (reserved + bytes > measuredBytes) {
        return null;
      }
    } while (!reservedBytes.compareAndSet(reserved, reserved + bytes));
    Reservation reservation = new Reservation(bytes);
    reservations.add(reservation);
    return reservation;
  }
}
