package io.mooring.raft.core;

/**
 * A member's role and leader. Unlike {@link HardState}, it is not persisted.
 *
 * @param leaderId the leader in this term, or 0 if the member knows of none
 */
public record SoftState(Role.Kind role, long term, long leaderId) {}
