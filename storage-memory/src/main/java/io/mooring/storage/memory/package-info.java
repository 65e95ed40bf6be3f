/**
 * The memory engine: the whole store is on the heap, and checkpoints make it durable.
 *
 * <p>The apply thread changes persistent trees of rows and the history since the compact revision.
 * Readers hold an immutable {@code Root}. One background thread writes the checkpoints. No thread
 * ever waits for a reader.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.storage.memory;

import org.jspecify.annotations.NullMarked;
