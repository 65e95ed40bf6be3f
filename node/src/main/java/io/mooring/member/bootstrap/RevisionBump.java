package io.mooring.member.bootstrap;

import java.time.Duration;
import java.time.Instant;

/**
 * Chooses the revision at which a restored or recovered store resumes. It must exceed every
 * revision that a client saw in the lost history, which the store itself no longer knows.
 */
@FunctionalInterface
public interface RevisionBump {

  /** The minimum default bump: more than 11 days of 1,000 writes per second. */
  long DEFAULT = 1_000_000_000;

  /** The time at which the clock of {@link #byClock} reads 0. */
  Instant CLOCK_START = Instant.parse("2027-01-01T00:00:00Z");

  /**
   * Faster than a cluster writes on average, but slow enough to stay below 10^14 for 30 years. Some
   * JSON libraries, including Lua's, round larger numbers.
   */
  long CLOCK_REVISIONS_PER_MS = 100;

  /** Returns the revision at which to resume, which is not below {@code revision}. */
  long resumeAt(long revision);

  /** Returns a bump by a fixed amount, so that all members compute the same revision. */
  static RevisionBump by(long amount) {
    return revision -> Math.addExact(revision, amount);
  }

  /**
   * Returns a bump by at least {@link #DEFAULT} that also follows the clock, so that a second
   * restore of the same data resumes above the revisions of the first. If the store is ahead of the
   * clock, adds as many multiples of {@link #DEFAULT} as it takes.
   */
  static RevisionBump byClock(Instant now) {
    long clock = Duration.between(CLOCK_START, now).toMillis() * CLOCK_REVISIONS_PER_MS;
    return revision -> {
      long minimum = Math.addExact(revision, DEFAULT);
      return Math.max(clock, Math.addExact(minimum, Math.floorMod(clock - minimum, DEFAULT)));
    };
  }
}
