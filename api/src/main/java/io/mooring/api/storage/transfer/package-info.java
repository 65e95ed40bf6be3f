/**
 * Serializes the entire contents of a store as a stream whose format is the same for every engine.
 * Raft snapshots, backups and the {@code memory} engine's checkpoints all use it. Start with {@code
 * TransferFormat}.
 *
 * <p>This package owns the format. It runs on the caller's thread and does no I/O: chunks are byte
 * arrays that the caller sends or stores. A corrupt stream is rejected as a whole, so corrupt data
 * never reaches a store that goes into service.
 *
 * <p>Internal: it may change in any release, so third-party engines must not use it.
 */
@NullMarked
package io.mooring.api.storage.transfer;

import org.jspecify.annotations.NullMarked;
