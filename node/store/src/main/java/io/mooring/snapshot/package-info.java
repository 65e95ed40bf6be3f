/**
 * Raft snapshots, which transfer one member's whole state to another. The sender reads its state in
 * chunks, and the receiver loads them into a new engine, which then replaces its live engine. Start
 * with {@link io.mooring.snapshot.SnapshotService}. The {@code raft} package decides when a
 * transfer happens, and {@code peer} carries the chunks.
 *
 * <p>All work that may block runs on the transfer loop, which is a dedicated thread.
 *
 * <p>Nothing here changes the live state until a received snapshot is complete, loaded and durable.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.snapshot;

import org.jspecify.annotations.NullMarked;
