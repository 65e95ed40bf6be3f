package io.mooring.lease;

import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether the expiry of a group of leases is held: of all leases, or of those under a prefix.
 *
 * <pre>
 *            too many run out               HOLD_NS later
 *   released ───────────────► none expires ──────────────► they expire at a limited rate
 *      ▲                           │                                   │
 *      └── few are left, and none has come back for RETURN_NS          │
 *      └── no longer too many ─────────────────────────────────────────┘
 * </pre>
 *
 * <p>Confined to the event loop of {@link ExpiryGuard}.
 */
final class ExpiryHold {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiryHold.class);

  /** How long leases are held. */
  static final long HOLD_NS = TimeUnit.MINUTES.toNanos(5);

  /** When most clients are back, the others may be on their way; gRPC's first retries take this. */
  static final long RETURN_NS = TimeUnit.SECONDS.toNanos(10);

  /** A longer time in which no lease was due is not made up for by faster expiries. */
  private static final long BURST_NS = TimeUnit.SECONDS.toNanos(1);

  private final String what;
  private boolean holding;

  // While holding.
  private long holdUntilNs;
  private long nextExpiryNs;

  /** When more than a few leases ran out last, or a late renewal came. */
  private long returningNs;

  /**
   * Creates a hold that is released.
   *
   * @param what what is counted, in the plural; for the log
   */
  ExpiryHold(String what) {
    this.what = what;
  }

  boolean isHolding() {
    return holding;
  }

  /**
   * Begins, continues or ends the hold.
   *
   * @param runningOut how many of the group run out
   * @param all size of the group
   * @param tooMany whether that number begins a hold
   * @param few whether it may end one early
   */
  void decide(long nowNs, long runningOut, long all, boolean tooMany, boolean few) {
    returningNs = few ? returningNs : nowNs;
    boolean holds =
        holding && nowNs - holdUntilNs < 0
            ? runningOut > 0 && nowNs - returningNs < RETURN_NS
            : tooMany;
    if (holds && !holding) {
      holdUntilNs = nowNs + HOLD_NS;
      nextExpiryNs = holdUntilNs;
      LOG.warn(
          "{} of {} {} are not renewed in time: none of them expires in the next 5 minutes",
          runningOut,
          all,
          what);
    } else if (!holds && holding) {
      LOG.info("{} expire again: {} are left that are not renewed in time", what, runningOut);
    }
    holding = holds;
  }

  /** Ends the hold without a decision, because this member does not lead any more. */
  void reset() {
    holding = false;
  }

  /** Takes note that a late renewal has saved a lease. */
  void saved(long nowNs) {
    returningNs = nowNs;
  }

  /** Returns whether one more lease may expire now. */
  boolean allowsExpiry(long nowNs) {
    return !holding || nowNs - nextExpiryNs >= 0;
  }

  /**
   * Charges an expiry to the rate: {@code perMinute} of the group may expire in a minute, at least
   * 1.
   */
  void expired(long nowNs, long count, long perMinute) {
    if (holding) {
      long fromNs = nowNs - nextExpiryNs > BURST_NS ? nowNs : nextExpiryNs;
      nextExpiryNs = fromNs + TimeUnit.MINUTES.toNanos(1) / perMinute * Math.min(count, perMinute);
    }
  }
}
