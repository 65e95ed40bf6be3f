package io.mooring.raft;

import io.mooring.eventloop.Reply;
import io.mooring.machine.MembershipChange;
import io.mooring.machine.Outcome;
import io.mooring.raft.core.LagLimit;
import org.jspecify.annotations.Nullable;

/**
 * A write on its way from arrival to the log.
 *
 * @param entry the encoded command; see {@link CommandEntry}
 * @param change the command's membership change, or null for an ordinary command
 * @param privileged whether it bypasses the byte limits, because it frees memory or repairs the
 *     cluster
 * @param lagLimit null for an unconditional write
 * @param waiter the caller
 */
@SuppressWarnings("ArrayRecordComponent") // only the sequence is ever modified; never compared
record Proposal(
    byte[] entry,
    @Nullable MembershipChange change,
    boolean privileged,
    @Nullable LagLimit lagLimit,
    Waiter waiter) {

  /**
   * Returns a copy to propose again. The copy needs its own bytes, because it gets a new sequence
   * number while the log or a message may still reference the old bytes, which must not change.
   */
  Proposal copy() {
    return new Proposal(entry.clone(), change, privileged, lagLimit, waiter);
  }

  /**
   * The caller of a write.
   *
   * @param reply completes with the outcome
   * @param beganNs the arrival time, on the Raft event loop's clock
   * @param deadlineNs on the same clock
   * @param write null for a command issued by the member itself
   */
  record Waiter(Reply<Outcome> reply, long beganNs, long deadlineNs, @Nullable ClientWrite write) {

    /**
     * A write that has waited less than this is not checked for abandonment. Nearly all writes are
     * that fast, and the check would read from another core's cache.
     */
    private static final long ABANDON_CHECK_AFTER_NS = 1_000_000;

    void recordProposed(long nowNs) {
      if (write != null) {
        write.recordProposed(nowNs - beganNs);
      }
    }

    void recordCommitted(long nowNs, long logWriteNs) {
      if (write != null) {
        write.recordCommitted(nowNs - beganNs, logWriteNs);
      }
    }

    boolean isExpired(long nowNs) {
      return nowNs - deadlineNs >= 0;
    }

    boolean isAbandoned() {
      return write != null && write.isAbandoned();
    }

    /** Whether the write must no longer be proposed, because it has timed out or was abandoned. */
    boolean isClosed(long nowNs) {
      return isExpired(nowNs) || (nowNs - beganNs >= ABANDON_CHECK_AFTER_NS && isAbandoned());
    }
  }
}
