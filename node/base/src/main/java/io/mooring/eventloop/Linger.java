package io.mooring.eventloop;

/**
 * Decides how long a {@link Mailbox} gathers values between two turns. A turn may cost far more
 * than a value in it: a round of messages, a sync, or a packet for each watcher.
 *
 * <p>It lingers only while its turns begin late, because the loop or the processors are busy, and
 * for a multiple of that lateness. If lingering leaves them idle, the lateness ends, and so does
 * the lingering. Confined to the mailbox's loop.
 */
final class Linger {
  /** An idle loop wakes up much sooner. */
  private static final long BUSY_NS = 400_000;

  /** A single long pause, such as a garbage collection, does not make a loop count as busy. */
  private static final long MAX_SAMPLE_NS = 5_000_000;

  private static final int FACTOR = 16;

  /** A sender that awaits each answer has one value in a turn, and would only be slowed down. */
  private static final double MIN_VALUES = 1.25;

  /** A larger turn saves next to nothing. */
  private static final int ENOUGH_VALUES = 24;

  /** The weight of the newest turn in the averages. */
  private static final double WEIGHT = 1.0 / 16;

  private final long maxNs;
  private double lateNs;
  private double values = 1;

  Linger(long maxNs) {
    this.maxNs = maxNs;
  }

  /** Notes a turn that begins now, and returns the time until the next; 0 if that need not wait. */
  long afterTurn(int turnValues, long turnLateNs) {
    lateNs += WEIGHT * (Math.min(turnLateNs, MAX_SAMPLE_NS) - lateNs);
    values += WEIGHT * (Math.min(turnValues, 2 * ENOUGH_VALUES) - values);
    if (lateNs < BUSY_NS || values < MIN_VALUES || values > ENOUGH_VALUES || turnValues == 0) {
      return 0;
    }
    return Math.min(maxNs, (long) (FACTOR * lateNs));
  }
}
