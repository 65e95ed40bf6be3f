package io.mooring.diagnostics;

import io.mooring.raft.WriteTimes;

/**
 * A slow request, as shown in the server log and the console.
 *
 * @param kind the request type, such as {@code PUT} or {@code RANGE}
 * @param keys the request's keys, escaped and truncated; may be empty
 * @param bytes the size of a write, or of the response to a read
 * @param stages a description of how long each stage took
 * @param result {@code succeeded}, or why the request was rejected or failed
 * @param client the user and address, on one line
 */
public record SlowRequest(
    String kind,
    String keys,
    long bytes,
    long tookNs,
    Cause cause,
    String stages,
    String result,
    String client) {

  /** The stage that took the most time. */
  public enum Cause {
    /** A write waited for a leader or for earlier writes. */
    QUEUE,
    /** Writing this member's Raft log was slow. */
    DISK,
    /** The other members, or the network to them, were slow or unavailable. */
    QUORUM,
    /** The write was committed, and waited to be applied. */
    APPLY,
    /** A read waited for ReadIndex to confirm that this member's state was current. */
    READ_INDEX,
    /** Reading the keys was slow. */
    READING;

    /** Returns the cause of a slow write. */
    public static Cause ofWrite(long tookNs, WriteTimes times) {
      long waitedNs = times.waitedNs() < 0 ? tookNs : times.waitedNs();
      long commitNs = times.consensusNs() < 0 ? tookNs - waitedNs : times.consensusNs();
      long applyNs = tookNs - waitedNs - commitNs;
      if (waitedNs >= commitNs && waitedNs >= applyNs) {
        return QUEUE;
      }
      if (applyNs > commitNs) {
        return APPLY;
      }
      return 2 * times.localLogWriteNs() > commitNs ? DISK : QUORUM;
    }
  }
}
