package io.mooring.raft;

import io.mooring.eventloop.Loop;

/**
 * Hedges a leader's reads. The leader asks only its fastest followers to confirm them, and this
 * timer makes it ask the others if no confirmation arrives soon. A paused follower therefore delays
 * one round by a twentieth of the heartbeat interval, and another follower then takes its place.
 * Confined to the Raft event loop.
 */
final class ReadHedge {
  /** 5 ms by default, which is longer than a round trip between availability zones. */
  private static final int DELAYS_PER_HEARTBEAT = 20;

  private final Loop loop;
  private final long delayNs;
  private final Runnable onLate;
  private Loop.Timer timer = () -> {};
  private long round;

  ReadHedge(Loop loop, long heartbeatIntervalNs, Runnable onLate) {
    this.loop = loop;
    this.delayNs = heartbeatIntervalNs / DELAYS_PER_HEARTBEAT;
    this.onLate = onLate;
  }

  /**
   * Times a round, unless it is already being timed.
   *
   * @param partialRound see {@link io.mooring.raft.core.Raft#partialReadRound}
   */
  void watch(long partialRound) {
    if (partialRound != round) {
      round = partialRound;
      timer.cancel();
      timer = round == 0 ? () -> {} : loop.timer(delayNs, onLate);
    }
  }
}
