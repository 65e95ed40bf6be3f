package io.mooring.raft;

import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Role;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts slow and failed reads and late heartbeats for the corresponding etcd metrics (see {@code
 * requestCurrentIndex} in etcd's server/etcdserver/read/read.go, and {@code processMessages} in
 * raft.go). Written on the Raft event loop, and readable from any thread.
 */
public final class RaftMeter {

  /** ReadIndex rounds that timed out, or were confirmed only after a retry. */
  public final LongAdder slowReads = new LongAdder();

  /** ReadIndex rounds that failed because the leader changed. */
  public final LongAdder failedReads = new LongAdder();

  /** Heartbeats that this leader sent more than two intervals after the previous one. */
  public final LongAdder lateHeartbeats = new LongAdder();

  private boolean wasLeader;
  private long lastTickNs;

  RaftMeter() {}

  /**
   * Records a tick, on which a leader sends a heartbeat to every other member.
   *
   * @param tickNs the heartbeat interval
   */
  void recordTick(Role.Kind role, Configuration members, long nowNs, long tickNs) {
    boolean isLeader = role == Role.Kind.LEADER;
    if (isLeader && wasLeader && nowNs - lastTickNs > 2 * tickNs) {
      lateHeartbeats.add(members.members().size() - 1);
    }
    wasLeader = isLeader;
    lastTickNs = nowNs;
  }
}
