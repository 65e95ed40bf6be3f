package io.mooring.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * The result of proposing a list of commands.
 *
 * @param taken how many, from the first, were appended here or sent to the leader
 * @param refusal why the rest was refused; null when all were taken
 */
public record Proposed(int taken, @Nullable Refusal refusal) {}
