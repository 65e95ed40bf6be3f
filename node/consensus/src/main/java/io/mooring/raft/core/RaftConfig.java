package io.mooring.raft.core;

import io.mooring.base.Check;

/**
 * Settings for the Raft core, which are constant while it runs.
 *
 * @param memberId this member's ID; never 0
 * @param electionTicks the minimum time without a leader after which a follower starts an election.
 *     Each timeout is picked at random from {@code [electionTicks, 2 * electionTicks)}
 * @param heartbeatTicks the interval between a leader's heartbeats
 * @param preVote whether a member requests pre-votes first, to avoid entering a term that it cannot
 *     win
 * @param limits the size and count limits
 */
public record RaftConfig(
    long memberId, int electionTicks, int heartbeatTicks, boolean preVote, RaftLimits limits) {

  public RaftConfig {
    Check.that(memberId != 0, "member id is 0");
    Check.that(heartbeatTicks > 0, "heartbeatTicks", heartbeatTicks);
    Check.that(
        electionTicks > heartbeatTicks,
        "electionTicks must exceed heartbeatTicks",
        electionTicks,
        heartbeatTicks);
  }

  /**
   * Returns settings with etcd's ratio: a heartbeat every tick, and an election timeout of ten
   * ticks.
   */
  public static RaftConfig of(long memberId) {
    return new RaftConfig(memberId, 10, 1, true, RaftLimits.DEFAULT);
  }
}
