package io.mooring.testkit.internal.bridge;

import java.net.URI;
import java.util.Map;

/**
 * The attributes that a member keeps for the life of its cluster.
 *
 * @param listeners the member's {@code listen-*} flags
 */
public record MemberIdentity(
    String name, long id, URI clientUrl, URI peerUrl, Map<String, String> listeners) {}
