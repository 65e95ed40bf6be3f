/**
 * Reads from the store: single keys, ranges, streamed ranges, the keys of leases, and sizes. Each
 * read is served from one view, and its response is encoded within a memory budget. Start with
 * {@link io.mooring.read.RangeReader}.
 *
 * <p>Data in memory is read on the client event loop. Reads that may wait for the disk run on the
 * reader threads, a small fixed pool with a bounded queue. This package never writes, and never
 * waits for consensus.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.read;

import org.jspecify.annotations.NullMarked;
