package io.mooring.member;

import io.mooring.admission.SpaceQuota;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import io.mooring.config.NodeConfig;
import io.mooring.lease.LeaseTiming;
import io.mooring.raft.DriverConfig;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftLimits;
import io.mooring.store.StoreConfig;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;

/** Derives the store and Raft driver settings from a member's configuration. */
final class ConsensusSettings {

  private ConsensusSettings() {}

  static StoreConfig storeConfig(
      NodeConfig config, Resources resources, long memberId, SpaceQuota quota) {
    long electionTimeoutNs = config.timing().electionTimeoutNs();
    return new StoreConfig(
        driverConfig(config, resources, memberId),
        electionTimeoutNs,
        LeaseTiming.of(electionTimeoutNs),
        quota,
        retention(config.compaction()),
        config.limits().maxRequestBytes(),
        config.logs().slow().applyNs(),
        Limits.LARGE_DELETE_KEYS,
        config.limits().snapshotSendRateBytes());
  }

  private static StoreConfig.Retention retention(NodeConfig.Compaction settings) {
    return switch (settings.mode()) {
      case OFF -> new StoreConfig.Retention(0, 0, settings.bySpace());
      case PERIODIC -> new StoreConfig.Retention(settings.retention(), 0, settings.bySpace());
      case REVISION -> new StoreConfig.Retention(0, settings.retention(), settings.bySpace());
    };
  }

  /**
   * Returns the Raft driver's settings. As in etcd, a tick is one heartbeat interval, and the
   * election timeout is rounded down to whole ticks.
   */
  static DriverConfig driverConfig(NodeConfig config, Resources resources, long memberId) {
    NodeConfig.Timing timing = config.timing();
    int electionTicks = (int) (timing.electionTimeoutMs() / timing.heartbeatMs());
    return DriverConfig.of(
            resources,
            new RaftConfig(
                memberId,
                electionTicks,
                1,
                config.rules().preVote(),
                RaftLimits.DEFAULT.forHeap(resources.heapBytes())),
            new SecureRandom().nextLong(),
            maxEntryBytes(config),
            TimeUnit.MILLISECONDS.toNanos(timing.heartbeatMs()),
            timing.electionTimeoutNs())
        .withMaxRetainedLogBytes(config.limits().maxHeldLogBytes());
  }

  /** Returns the size of the largest entry that a client request to this member can produce. */
  private static int maxEntryBytes(NodeConfig config) {
    return config.limits().maxRequestBytes() + Limits.MESSAGE_OVERHEAD_BYTES;
  }
}
