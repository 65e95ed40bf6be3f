/**
 * Runs the consensus core of one member: brings it requests and messages, writes its log, hands
 * committed entries to apply, and answers the callers. It runs on the raft loop, apart from the
 * entry points that are marked "any thread". It never blocks, and it reads nothing of a command but
 * its priority and whether it changes members.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.raft;

import org.jspecify.annotations.NullMarked;
