package io.mooring.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * The result of proposing a list of commands.
 *
 * @param accepted how many commands, from the start of the list, were appended or forwarded to the
 *     leader
 * @param rejection why the rest were rejected, or null if all were accepted
 */
public record ProposeResult(int accepted, @Nullable Rejection rejection) {}
