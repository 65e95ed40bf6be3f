package io.mooring.raft.core;

import io.mooring.base.Check;

/**
 * Settings of a core, constant while it runs.
 *
 * @param memberId this member, not 0
 * @param electionTicks shortest time without a leader after which a follower starts an election;
 *     each timeout is drawn at random from {@code [electionTicks, 2 * electionTicks)}
 * @param heartbeatTicks ticks between heartbeats of a leader
 * @param preVote whether a member asks for pre-votes first, so that it enters no term that it
 *     cannot win
 * @param limits bounds in bytes and numbers
 */
public record RaftConfig(
    long memberId, int electionTicks, int heartbeatTicks, boolean preVote, RaftLimits limits) {

  /** Validates the values. */
  public RaftConfig {
    Check.that(memberId != 0, "member id is 0");
    Check.that(heartbeatTicks > 0, "heartbeatTicks", heartbeatTicks);
    Check.that(
        electionTicks > heartbeatTicks,
        "an election timeout needs several heartbeats",
        electionTicks,
        heartbeatTicks);
  }

  /** The ratio of etcd: one tick between heartbeats, ten for an election timeout. */
  public static RaftConfig of(long memberId) {
    return new RaftConfig(memberId, 10, 1, true, RaftLimits.DEFAULT);
  }
}
