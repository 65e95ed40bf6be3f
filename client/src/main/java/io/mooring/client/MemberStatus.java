package io.mooring.client;

import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.util.ReplicaIds;
import java.util.List;

/** The status that one member reports about itself. Immutable. */
public final class MemberStatus {

  private final StatusResponse proto;

  MemberStatus(StatusResponse proto) {
    this.proto = proto;
  }

  /** Returns the cluster ID. */
  public long clusterId() {
    return proto.getHeader().getClusterId();
  }

  /** Returns the member ID. */
  public long memberId() {
    return proto.getHeader().getMemberId();
  }

  /** Returns the ID of the leader, or 0 if the member knows of none. */
  public long leaderId() {
    return proto.getLeader();
  }

  /** Returns whether the member is a learner. */
  public boolean isLearner() {
    return proto.getIsLearner();
  }

  /** Returns whether the response is from a read replica instead of a member. */
  public boolean isReadReplica() {
    return ReplicaIds.isReplica(memberId());
  }

  /** Returns the etcd API version that the member implements, such as {@code 3.7.1}. */
  public String version() {
    return proto.getVersion();
  }

  /** Returns the latest revision that the member has applied. */
  public long revision() {
    return proto.getHeader().getRevision();
  }

  /** Returns the member's Raft term. */
  public long raftTerm() {
    return proto.getRaftTerm();
  }

  /** Returns the index of the latest entry that the member knows to be committed. */
  public long raftIndex() {
    return proto.getRaftIndex();
  }

  /** Returns the index of the latest entry that the member has applied. */
  public long raftAppliedIndex() {
    return proto.getRaftAppliedIndex();
  }

  /** Returns the size of the member's store in bytes. */
  public long sizeBytes() {
    return proto.getDbSize();
  }

  /** Returns how much of {@link #sizeBytes} is in use. */
  public long sizeInUseBytes() {
    return proto.getDbSizeInUse();
  }

  /** Returns descriptions of the member's problems, such as alarms or the lack of a leader. */
  public List<String> errors() {
    return List.copyOf(proto.getErrorsList());
  }
}
