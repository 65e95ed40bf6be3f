package io.mooring.log;

import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;

/**
 * The state of the log after a complete group.
 *
 * @param position the offset in the segment at which the next group starts
 * @param chain the chained checksum of the last record
 * @param groupNumber the group's number, or 0 before the first group
 * @param last the last entry
 * @param hardState the latest term and vote
 * @param commitIndex the latest recorded commit index
 */
record LogTail(
    long position,
    int chain,
    long groupNumber,
    EntryId last,
    HardState hardState,
    long commitIndex) {

  /** Returns the state at the start of a segment. */
  static LogTail startOf(Segment segment) {
    LogTail before = segment.before();
    return new LogTail(
        Segment.HEADER_BYTES,
        before.chain,
        before.groupNumber,
        before.last,
        before.hardState,
        before.commitIndex);
  }
}
