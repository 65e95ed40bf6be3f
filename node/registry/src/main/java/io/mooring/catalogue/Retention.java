package io.mooring.catalogue;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a key that was marked as unused has outlived a retention period.
 *
 * <p>A mark contains a wall-clock time, but the clock of the member that wrote it, or of this one,
 * may have been wrong. This member therefore measures a mark's age with its monotonic clock, from
 * when it first observed the mark's revision.
 *
 * <p>The stored time matters only for marks that predate the first observation, so that a restart
 * does not begin the period again. That time is compared with this member's wall clock, ignoring
 * any forward jumps after the first observation. As a safeguard against a wrong time, such marks
 * last for at least 1/7 of the period after the first observation.
 *
 * <p>Not thread-safe.
 */
public final class Retention {

  private static final int GRACE_PERIODS_PER_RETENTION = 7;

  /**
   * An immutable description of which marks had expired at a point in time.
   *
   * @param revision all marks up to this revision have expired
   * @param inheritedRevision marks up to this revision have expired if their stored time is old
   *     enough
   * @param time the latest stored time that is old enough
   */
  public record Cutoff(long revision, long inheritedRevision, Instant time) {

    /** Returns whether a mark has expired, given its key's mod revision and its stored time. */
    public boolean hasExpired(long modRevision, Instant mark) {
      return modRevision <= revision || (modRevision <= inheritedRevision && !mark.isAfter(time));
    }
  }

  private record Observation(long revision, long timeNs, long unixMs) {}

  private final long periodNs;
  private final LongSupplier nowNs;
  private final LongSupplier unixMs;

  /** The observations within the last retention period, oldest first. */
  private final Deque<Observation> recent = new ArrayDeque<>();

  private @Nullable Observation first;
  private long expiredRevision;

  /** Creates a retention period that is measured with a monotonic clock and a wall clock. */
  public Retention(long periodNs, LongSupplier nowNs, LongSupplier unixMs) {
    this.periodNs = periodNs;
    this.nowNs = nowNs;
    this.unixMs = unixMs;
  }

  /**
   * Records that the store has reached a revision, and returns the current cutoff. Call this before
   * each sweep, and after any sweep that wrote marks. Each call retains a few bytes for one
   * retention period.
   */
  public Cutoff observe(long revision) {
    Observation current = new Observation(revision, nowNs.getAsLong(), unixMs.getAsLong());
    if (first == null) {
      first = current;
    }
    if (recent.isEmpty() || recent.getLast().revision < revision) {
      recent.add(current);
    }
    while (!recent.isEmpty() && current.timeNs - recent.getFirst().timeNs >= periodNs) {
      expiredRevision = recent.removeFirst().revision;
    }
    long elapsedNs = current.timeNs - first.timeNs;
    long clampedUnixMs =
        Math.min(current.unixMs, first.unixMs + TimeUnit.NANOSECONDS.toMillis(elapsedNs));
    return new Cutoff(
        expiredRevision,
        elapsedNs >= periodNs / GRACE_PERIODS_PER_RETENTION ? first.revision : 0,
        Instant.ofEpochMilli(clampedUnixMs).minusNanos(periodNs));
  }
}
