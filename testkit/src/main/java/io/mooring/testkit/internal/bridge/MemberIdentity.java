package io.mooring.testkit.internal.bridge;

import java.net.URI;

/**
 * What a member keeps for the life of its cluster.
 *
 * @param dns its setting {@code listen-dns}; empty for none
 */
public record MemberIdentity(String name, long id, URI clientUrl, URI peerUrl, String dns) {}
