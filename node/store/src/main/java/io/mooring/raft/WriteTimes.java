package io.mooring.raft;

import java.util.concurrent.TimeUnit;

/**
 * The time that one write spent in each stage, for logging slow writes. Callers extend this class
 * with their own state, so that timing needs no allocation. The Raft event loop sets the times
 * before the caller receives the outcome, and the caller reads them only after that.
 */
public abstract class WriteTimes {

  private static final long NOT_YET = -1;

  private long waitedNs = NOT_YET;
  private long consensusNs = NOT_YET;
  private long localLogWriteNs = NOT_YET;

  /** Records that the write was appended to the log or forwarded to the leader. */
  final void recordProposed(long sinceArrivalNs) {
    waitedNs = sinceArrivalNs;
  }

  /**
   * Records that the write was committed.
   *
   * @param logWriteNs the duration of this member's last log write, including its fsync
   */
  final void recordCommitted(long sinceArrivalNs, long logWriteNs) {
    consensusNs = sinceArrivalNs - waitedNs;
    localLogWriteNs = logWriteNs;
  }

  /**
   * Describes the stages in order, for example "2 ms waiting, 640 ms in consensus (local log: 610
   * ms), 1 ms until applied".
   *
   * @param tookNs the write's total time, from arrival to outcome
   */
  public final String describe(long tookNs) {
    if (waitedNs == NOT_YET) {
      return "all of it waiting for a leader or for earlier writes";
    }
    String waiting = ms(waitedNs) + " ms waiting, ";
    if (consensusNs == NOT_YET) {
      return waiting + "then not committed by a quorum within " + ms(tookNs - waitedNs) + " ms";
    }
    return waiting
        + ms(consensusNs)
        + " ms in consensus (local log: "
        + ms(localLogWriteNs)
        + " ms), "
        + ms(Math.max(0, tookNs - waitedNs - consensusNs))
        + " ms until applied";
  }

  /** Time from arrival until the write was appended or forwarded; negative if it never was. */
  public final long waitedNs() {
    return waitedNs;
  }

  /** Time from being appended or forwarded until being committed; negative if it never was. */
  public final long consensusNs() {
    return consensusNs;
  }

  /**
   * Duration of this member's last log write at the time of the commit; negative if there was no
   * commit.
   */
  public final long localLogWriteNs() {
    return localLogWriteNs;
  }

  private static long ms(long ns) {
    return TimeUnit.NANOSECONDS.toMillis(ns);
  }
}
