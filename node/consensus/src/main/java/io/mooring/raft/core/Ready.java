package io.mooring.raft.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The work that the core hands out, taken once per turn. The driver must do all of it, although
 * messages may get lost. The parts may be done at the same time: whatever depends on the disk is
 * handed out only after {@link Raft#persisted}.
 *
 * @param append to the log; null while another one is in flight, or when there is nothing to write
 * @param messages to other members, to be sent now; those to the same member in this order
 * @param committed entries to apply, in order; durable here and on a quorum. A configuration change
 *     is always the last of them: the next entries follow after {@link Raft#applyConfigChange}
 * @param reads that the leader has confirmed
 * @param refused proposals of this member that the leader has not taken; they may be proposed again
 * @param logReads entries to read from the log on disk for members that are behind
 * @param snapshotRecipients members that need entries which the log no longer has, and therefore a
 *     snapshot; {@link Raft#reportSnapshot} reports the end of each
 * @param install a received snapshot, to be installed in two steps. First it is loaded beside the
 *     live state: {@link Raft#loaded}, or {@link Raft#installFailed}. Then, after everything
 *     committed so far has been applied, it replaces that state: {@link Raft#installed}
 * @param softState when it changed since the last Ready, otherwise null
 */
public record Ready(
    @Nullable Append append,
    List<Message> messages,
    List<Entry> committed,
    List<ReadState> reads,
    List<Message.ProposalsRefused> refused,
    List<LogRead> logReads,
    List<Long> snapshotRecipients,
    @Nullable SnapshotMetadata install,
    @Nullable SoftState softState) {

  /** Whether there is nothing to do. */
  public boolean isEmpty() {
    return append == null
        && messages.isEmpty()
        && committed.isEmpty()
        && reads.isEmpty()
        && refused.isEmpty()
        && logReads.isEmpty()
        && snapshotRecipients.isEmpty()
        && install == null
        && softState == null;
  }
}
