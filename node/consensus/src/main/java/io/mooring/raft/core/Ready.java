package io.mooring.raft.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The work that the core hands to its driver once per turn. The driver must do all of it, although
 * messages may be lost. The parts may run concurrently, because anything that depends on the disk
 * is handed out only after {@link Raft#reportPersisted}.
 *
 * @param append the batch to write to the log, or null if another is in flight or there is nothing
 *     to write
 * @param messages messages to send now, in this order for each recipient
 * @param committed entries to apply in order, all durable on this member and on a quorum. A
 *     configuration change is always last, and later entries follow after {@link
 *     Raft#applyConfigChange}
 * @param reads reads that the leader has confirmed
 * @param rejected this member's proposals that the leader rejected, which may be proposed again
 * @param logReads entries to read from the on-disk log for lagging members
 * @param snapshotRecipients members that need a snapshot, because their next entries are no longer
 *     in the log. Call {@link Raft#reportSnapshot} when each transfer finishes
 * @param install a received snapshot to install in two steps. First, load it alongside the live
 *     state and call {@link Raft#reportSnapshotLoaded} or {@link Raft#reportInstallFailed}. Then,
 *     once everything committed so far has been applied, replace the live state and call {@link
 *     Raft#reportSnapshotInstalled}
 * @param softState the soft state if it has changed since the last {@code Ready}, otherwise null
 */
public record Ready(
    @Nullable Append append,
    List<Message> messages,
    List<Entry> committed,
    List<ReadState> reads,
    List<Message.ProposalsRejected> rejected,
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
        && rejected.isEmpty()
        && logReads.isEmpty()
        && snapshotRecipients.isEmpty()
        && install == null
        && softState == null;
  }
}
