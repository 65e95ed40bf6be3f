/**
 * Transfers the whole state of one member to another: the sender reads a snapshot in chunks, the
 * receiver loads them into a new engine and replaces its live engine with that one. {@code raft}
 * decides when this happens, and {@code peer} carries the chunks.
 *
 * <p>All work that may block runs on the transfer loop, a thread of its own.
 *
 * <p>Nothing here changes the live state before a received snapshot is complete, loaded and
 * durable.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.snapshot;

import org.jspecify.annotations.NullMarked;
