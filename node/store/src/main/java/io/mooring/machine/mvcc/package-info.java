/**
 * Keys, revisions, transactions, ranges and compaction on top of the storage SPI.
 *
 * <p>Writes run on the apply thread; ranges and validation on any thread, with the reader that the
 * caller passes. Requests and replies are etcd's messages; the payload that an engine stores is one
 * encoded {@code mvccpb.KeyValue}. Nothing here ever uses a clock, the log, or the caller's
 * identity.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine.mvcc;

import org.jspecify.annotations.NullMarked;
