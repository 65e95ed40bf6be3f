package io.mooring.peer;

import java.util.concurrent.TimeUnit;

/**
 * Limits and times of the network between members.
 *
 * @param maxFrameBytes largest frame that is accepted; above the largest message of Raft
 * @param batchBytes size at which a frame takes no further message; a single message may exceed it
 * @param maxOutboxBytes messages that may wait for the stream to one member; above what Raft keeps
 *     in flight, so that only a stalled stream loses any
 * @param connectTimeoutNs time to connect and to exchange greetings
 * @param pingIntervalNs time between two pings on a stream
 * @param linkTimeoutNs silence after which the sender of a stream reconnects
 * @param minBackoffNs first delay before reconnecting
 * @param maxBackoffNs longest delay before reconnecting
 * @param snapshotStallTimeoutNs time without progress after which the sender of a snapshot gives
 *     up; long, because the receiver writes to its disk
 */
public record PeerConfig(
    int maxFrameBytes,
    long batchBytes,
    long maxOutboxBytes,
    long connectTimeoutNs,
    long pingIntervalNs,
    long linkTimeoutNs,
    long minBackoffNs,
    long maxBackoffNs,
    long snapshotStallTimeoutNs) {

  private static final int MEBIBYTE = 1 << 20;

  /** {@link #streamTimeoutNs} as a multiple of {@link #linkTimeoutNs}. */
  private static final int STREAM_TIMEOUT_FACTOR = 5;

  /**
   * Silence after which the receiver of a stream closes it, and after which both ends of a snapshot
   * transfer give up. The sender of Raft messages gives up much earlier and reconnects; a stream
   * that reaches this timeout was left behind by a member that vanished.
   */
  long streamTimeoutNs() {
    return STREAM_TIMEOUT_FACTOR * linkTimeoutNs;
  }

  /**
   * Derives the settings of a member in production.
   *
   * @param maxEntryBytes largest log entry that a client can cause
   * @param electionTimeoutNs Raft's election timeout, which the other times follow
   */
  public static PeerConfig of(int maxEntryBytes, long electionTimeoutNs) {
    return new PeerConfig(
        2 * maxEntryBytes + 4 * MEBIBYTE,
        MEBIBYTE,
        32L * MEBIBYTE,
        electionTimeoutNs,
        electionTimeoutNs / 2,
        2 * electionTimeoutNs,
        TimeUnit.MILLISECONDS.toNanos(20),
        electionTimeoutNs / 2,
        TimeUnit.MINUTES.toNanos(1));
  }
}
