/**
 * Keys, revisions, transactions, ranges and compaction, built on the storage SPI. Start with {@link
 * io.mooring.machine.mvcc.KeyWriter} for writes, and {@link io.mooring.machine.mvcc.RangeScan} for
 * reads.
 *
 * <p>Writes run on the apply thread. Ranges and validation run on any thread, using a reader that
 * the caller supplies. Requests and responses are etcd's messages, and the payload that an engine
 * stores is one encoded {@code mvccpb.KeyValue}. Nothing here uses a clock, the Raft log or the
 * caller's identity.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine.mvcc;

import org.jspecify.annotations.NullMarked;
