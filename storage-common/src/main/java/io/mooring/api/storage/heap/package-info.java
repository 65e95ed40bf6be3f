/**
 * Heap data structures shared by the storage engines: rows that represent changes, windows over
 * those rows in revision order, and counts of the readers that still need older states. Start with
 * {@link io.mooring.api.storage.heap.ChangeWindow}.
 *
 * <p>Only the apply thread writes, and any number of threads may read what it has published.
 * Nothing in this package blocks or performs I/O.
 *
 * <p>This package is internal and may change in any release, so third-party engines must not use
 * it.
 */
@NullMarked
package io.mooring.api.storage.heap;

import org.jspecify.annotations.NullMarked;
