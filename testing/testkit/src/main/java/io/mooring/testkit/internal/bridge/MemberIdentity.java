package io.mooring.testkit.internal.bridge;

import java.net.URI;
import java.util.Map;

/**
 * What a member keeps for the life of its cluster.
 *
 * @param listeners its flags that begin with {@code listen-}
 */
public record MemberIdentity(
    String name, long id, URI clientUrl, URI peerUrl, Map<String, String> listeners) {}
