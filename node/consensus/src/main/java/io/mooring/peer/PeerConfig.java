package io.mooring.peer;

import java.util.concurrent.TimeUnit;

/**
 * Limits and timeouts of the peer transport.
 *
 * @param maxFrameBytes the maximum size of an incoming frame; larger than any Raft message
 * @param maxBatchBytes the size limit for batching messages in a frame; a single message may exceed
 *     it
 * @param maxOutboxBytes the maximum size of the messages queued for one member; more than Raft
 *     keeps in flight, so that only a stalled stream drops any
 * @param connectTimeoutNs the timeout for connecting and for exchanging greetings
 * @param pingIntervalNs the interval between pings on a stream
 * @param linkTimeoutNs how long a stream's sender waits for a response before reconnecting
 * @param minBackoffNs the initial reconnect delay
 * @param maxBackoffNs the maximum reconnect delay
 * @param snapshotStallTimeoutNs how long a Raft snapshot's sender waits for progress before giving
 *     up; long, because the receiver writes to disk
 */
public record PeerConfig(
    int maxFrameBytes,
    long maxBatchBytes,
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
   * The inactivity timeout after which a receiver closes a Raft stream, and either end closes a
   * snapshot transfer's connection. The sender of a Raft stream reconnects much sooner, so a stream
   * that reaches this timeout belongs to a member that has disappeared.
   */
  long streamTimeoutNs() {
    return STREAM_TIMEOUT_FACTOR * linkTimeoutNs;
  }

  /**
   * Returns the production settings.
   *
   * @param maxEntryBytes the size of the largest log entry that a client request can produce
   * @param electionTimeoutNs the Raft election timeout, from which most timeouts are derived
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
