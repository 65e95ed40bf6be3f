package io.mooring.testkit.internal.bridge;

import java.net.URI;
import java.util.Map;

/**
 * The attributes that a member or read replica keeps for the life of its cluster.
 *
 * @param id 0 for a read replica
 * @param peerUrl empty for a read replica
 * @param listeners the member's {@code listen-*} flags
 */
public record MemberIdentity(
    String name, long id, URI clientUrl, URI peerUrl, Map<String, String> listeners) {

  public boolean isReadReplica() {
    return id == 0;
  }
}
