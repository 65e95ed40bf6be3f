package io.mooring.member;

import io.mooring.base.Limits;
import io.mooring.base.Resources;
import io.mooring.config.NodeConfig;
import io.mooring.raft.DriverConfig;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftLimits;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;

/** Converts the settings of a member to those of its Raft driver. */
public final class ConsensusSettings {

  /**
   * The largest entry that another member may send. It may allow larger requests than this one, as
   * during a rolling change of the setting, and a log cannot go on past an entry that is refused.
   */
  public static final int MAX_PEER_ENTRY_BYTES =
      NodeConfig.Limits.MAX_REQUEST_BYTES + Limits.MESSAGE_OVERHEAD_BYTES;

  private ConsensusSettings() {}

  /**
   * Returns the settings of the driver. As in etcd, a tick is one heartbeat interval, and an
   * election timeout is rounded down to whole ticks.
   */
  static DriverConfig of(NodeConfig config, Resources resources, long memberId) {
    NodeConfig.Timing timing = config.timing();
    int electionTicks = (int) (timing.electionTimeoutMs() / timing.heartbeatMs());
    return DriverConfig.of(
            resources,
            new RaftConfig(
                memberId,
                electionTicks,
                1,
                config.rules().preVote(),
                RaftLimits.DEFAULT.within(resources.heapBytes())),
            new SecureRandom().nextLong(),
            maxEntryBytes(config),
            TimeUnit.MILLISECONDS.toNanos(timing.heartbeatMs()),
            timing.electionTimeoutNs())
        .withMaxHeldLogBytes(config.limits().maxHeldLogBytes());
  }

  /** Returns the size of the largest entry that a client of this member can cause. */
  private static int maxEntryBytes(NodeConfig config) {
    return config.limits().maxRequestBytes() + Limits.MESSAGE_OVERHEAD_BYTES;
  }
}
