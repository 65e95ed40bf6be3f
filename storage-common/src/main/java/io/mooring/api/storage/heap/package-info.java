/**
 * What storage engines keep on the heap in the same way: rows of changes, windows on them in
 * revision order, and counts of the readers that still need old states.
 *
 * <p>One thread, the apply thread, writes; any number of threads read what it has published. The
 * package never blocks a thread and does no I/O.
 *
 * <p>Internal: it may change in any release, so engines of other projects must not use it.
 */
@NullMarked
package io.mooring.api.storage.heap;

import org.jspecify.annotations.NullMarked;
