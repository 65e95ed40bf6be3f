/**
 * Reads of the store: single keys, ranges, streamed ranges, the keys of leases, and sizes. Each is
 * answered from one view, and its reply is encoded within a budget.
 *
 * <p>What is in memory is read on the client loop; what may wait for a disk runs on the readers, a
 * small fixed pool of threads with a bounded queue. This package never writes and never waits for
 * consensus.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.read;

import org.jspecify.annotations.NullMarked;
