package io.mooring.client;

import io.mooring.api.etcdserverpb.StatusResponse;
import java.util.List;

/** What one member says about itself. Immutable. */
public final class MemberStatus {

  private final StatusResponse proto;

  MemberStatus(StatusResponse proto) {
    this.proto = proto;
  }

  /** Returns the id of the cluster. */
  public long clusterId() {
    return proto.getHeader().getClusterId();
  }

  /** Returns the id of the member. */
  public long memberId() {
    return proto.getHeader().getMemberId();
  }

  /** Returns the id of the leader that it knows, or 0. */
  public long leaderId() {
    return proto.getLeader();
  }

  /** Returns whether it is a learner. */
  public boolean isLearner() {
    return proto.getIsLearner();
  }

  /** Returns the version of etcd's API that it speaks, such as {@code 3.7.1}. */
  public String version() {
    return proto.getVersion();
  }

  /** Returns the newest revision that it has applied. */
  public long revision() {
    return proto.getHeader().getRevision();
  }

  /** Returns its Raft term. */
  public long raftTerm() {
    return proto.getRaftTerm();
  }

  /** Returns the index of the newest entry that it knows to be committed. */
  public long raftIndex() {
    return proto.getRaftIndex();
  }

  /** Returns the index of the newest entry that it has applied. */
  public long raftAppliedIndex() {
    return proto.getRaftAppliedIndex();
  }

  /** Returns the size of its store in bytes. */
  public long sizeBytes() {
    return proto.getDbSize();
  }

  /** Returns how many of those bytes are in use. */
  public long sizeInUseBytes() {
    return proto.getDbSizeInUse();
  }

  /** Returns its problems in words, such as alarms or a missing leader. */
  public List<String> errors() {
    return List.copyOf(proto.getErrorsList());
  }
}
