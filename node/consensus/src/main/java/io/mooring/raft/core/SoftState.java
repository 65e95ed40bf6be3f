package io.mooring.raft.core;

/**
 * Role and leader of a member. Unlike {@link HardState} it is not stored.
 *
 * @param leaderId the leader in this term, as far as the member knows; 0 for none
 */
public record SoftState(Role.Kind role, long term, long leaderId) {}
