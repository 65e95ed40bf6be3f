/**
 * Reads of the key space: single keys, ranges and streamed ranges, each answered from one view and
 * encoded within a budget.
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
