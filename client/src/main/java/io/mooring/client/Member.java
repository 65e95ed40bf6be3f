package io.mooring.client;

import java.util.List;

/** A member of the cluster. Immutable. */
public final class Member {

  private final io.mooring.api.etcdserverpb.Member proto;

  Member(io.mooring.api.etcdserverpb.Member proto) {
    this.proto = proto;
  }

  /** Returns the id, an unsigned number that tools print in hexadecimal. */
  public long id() {
    return proto.getID();
  }

  /** Returns the name; empty until the member has started. */
  public String name() {
    return proto.getName();
  }

  /** Returns the URLs for other members. */
  public List<String> peerUrls() {
    return List.copyOf(proto.getPeerURLsList());
  }

  /** Returns the URLs for clients; none until the member has started. */
  public List<String> clientUrls() {
    return List.copyOf(proto.getClientURLsList());
  }

  /** Returns whether it is a learner, which does not vote. */
  public boolean isLearner() {
    return proto.getIsLearner();
  }

  @Override
  public String toString() {
    return Long.toHexString(id()) + " " + name();
  }
}
