package io.mooring.client;

import java.util.List;

/** A member of the cluster. Immutable. */
public final class Member {

  private final io.mooring.api.etcdserverpb.Member proto;

  Member(io.mooring.api.etcdserverpb.Member proto) {
    this.proto = proto;
  }

  /** Returns the member ID, an unsigned number that tools print in hexadecimal. */
  public long id() {
    return proto.getID();
  }

  /** Returns the name, which is empty until the member has started. */
  public String name() {
    return proto.getName();
  }

  /** Returns the URLs at which other members reach this one. */
  public List<String> peerUrls() {
    return List.copyOf(proto.getPeerURLsList());
  }

  /**
   * Returns the URLs at which clients reach this member. The list is empty until the member has
   * started.
   */
  public List<String> clientUrls() {
    return List.copyOf(proto.getClientURLsList());
  }

  /** Returns whether the member is a learner, which does not vote. */
  public boolean isLearner() {
    return proto.getIsLearner();
  }

  @Override
  public String toString() {
    return Long.toHexString(id()) + " " + name();
  }
}
