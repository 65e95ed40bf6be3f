package io.mooring.testkit.internal.bridge;

import java.net.URI;

/** What a member keeps for the life of its cluster. */
public record MemberIdentity(String name, long id, URI clientUrl, URI peerUrl) {}
