package io.mooring.raft;

import io.mooring.eventloop.Reply;
import io.mooring.machine.MembershipChange;
import io.mooring.machine.Outcome;
import io.mooring.raft.core.LagLimit;
import org.jspecify.annotations.Nullable;

/**
 * A write between its arrival and its entry in the log.
 *
 * @param entry the encoded command; see {@link CommandEntry}
 * @param change the change of members that the command makes; null for an ordinary command
 * @param privileged whether it passes the bounds in bytes, because it frees memory or repairs the
 *     cluster
 * @param lagLimit null for an unconditional write
 * @param waiting the caller
 */
@SuppressWarnings("ArrayRecordComponent") // only the sequence is written, and never compared
record Proposal(
    byte[] entry,
    @Nullable MembershipChange change,
    boolean privileged,
    @Nullable LagLimit lagLimit,
    Waiting waiting) {

  /**
   * The same write, to be proposed once more. It gets another sequence, but entries are immutable:
   * the log or a message may still use the old bytes.
   */
  Proposal copy() {
    return new Proposal(entry.clone(), change, privileged, lagLimit, waiting);
  }

  /**
   * The caller of a write.
   *
   * @param reply completes with the outcome
   * @param beganNs arrival, on the raft loop's clock
   * @param deadlineNs on the same clock
   * @param write null for a command of the member itself
   */
  record Waiting(Reply<Outcome> reply, long beganNs, long deadlineNs, @Nullable ClientWrite write) {

    /**
     * The call of a write that has waited for less is not asked whether it is still open. Nearly
     * all writes are that prompt, and the answer is in the cache of another core.
     */
    private static final long PROMPT_NS = 1_000_000;

    void proposed(long nowNs) {
      if (write != null) {
        write.proposed(nowNs - beganNs);
      }
    }

    void committed(long nowNs, long logWriteNs) {
      if (write != null) {
        write.committed(nowNs - beganNs, logWriteNs);
      }
    }

    boolean isExpired(long nowNs) {
      return nowNs - deadlineNs >= 0;
    }

    boolean isAbandoned() {
      return write != null && write.isAbandoned();
    }

    /** Whether the write may no longer be proposed, because its call has closed. */
    boolean hasEnded(long nowNs) {
      return isExpired(nowNs) || (nowNs - beganNs >= PROMPT_NS && isAbandoned());
    }
  }
}
