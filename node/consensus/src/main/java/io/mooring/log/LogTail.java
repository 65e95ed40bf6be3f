package io.mooring.log;

import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;

/**
 * The state of the log after a whole group.
 *
 * @param position offset in the segment at which the next group begins
 * @param chain chain value of the last record
 * @param groupNumber number of that group; 0 before the first
 * @param last last entry
 * @param hardState newest
 * @param commitIndex newest that was recorded
 */
record LogTail(
    long position,
    int chain,
    long groupNumber,
    EntryId last,
    HardState hardState,
    long commitIndex) {

  /** The state at the beginning of a segment. */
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
