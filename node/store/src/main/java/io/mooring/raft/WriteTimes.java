package io.mooring.raft;

import java.util.concurrent.TimeUnit;

/**
 * Where the time of one write went, for the log line of a slow one. The caller of a write extends
 * this class with its own state, so that measuring allocates nothing. The raft loop sets the times
 * before the caller gets the outcome, and the caller reads them only then.
 */
public abstract class WriteTimes {

  private static final long NOT_YET = -1;

  private long waitedNs = NOT_YET;
  private long agreedNs = NOT_YET;
  private long loggedNs = NOT_YET;

  /** The write is in the log, or on its way to the leader. */
  final void proposed(long sinceArrivalNs) {
    waitedNs = sinceArrivalNs;
  }

  /**
   * The write is committed.
   *
   * @param logWriteNs duration of this member's last write to the log, with its sync
   */
  final void committed(long sinceArrivalNs, long logWriteNs) {
    agreedNs = sinceArrivalNs - waitedNs;
    loggedNs = logWriteNs;
  }

  /**
   * Describes the stages in the order in which the write passed them, such as "2 ms waiting, 640 ms
   * in consensus (local log: 610 ms), 1 ms until applied".
   *
   * @param tookNs the time of the whole write, from its arrival to its outcome
   */
  public final String describe(long tookNs) {
    if (waitedNs == NOT_YET) {
      return "all of it waiting for a leader or for earlier writes";
    }
    String waiting = ms(waitedNs) + " ms waiting, ";
    if (agreedNs == NOT_YET) {
      return waiting + "then not committed by a quorum within " + ms(tookNs - waitedNs) + " ms";
    }
    return waiting
        + ms(agreedNs)
        + " ms in consensus (local log: "
        + ms(loggedNs)
        + " ms), "
        + ms(Math.max(0, tookNs - waitedNs - agreedNs))
        + " ms until applied";
  }

  /** Time until the write was in the log or on its way to the leader; negative if it never was. */
  public final long waitedNs() {
    return waitedNs;
  }

  /** Time from then until it was committed; negative if it never was. */
  public final long agreedNs() {
    return agreedNs;
  }

  /** Duration of this member's last write to the log at that moment; negative without a commit. */
  public final long loggedNs() {
    return loggedNs;
  }

  private static long ms(long ns) {
    return TimeUnit.NANOSECONDS.toMillis(ns);
  }
}
