/**
 * The {@code memory} engine, which keeps the whole store on the heap and persists it in checkpoint
 * files. Start with {@code MemoryEngine}.
 *
 * <p>The apply thread updates persistent trees of rows, along with the history since the compact
 * revision. Readers hold an immutable {@code Root}, and one background thread writes the
 * checkpoints. No thread ever waits for a reader.
 *
 * <p>This package is internal and is not a supported API.
 */
@NullMarked
package io.mooring.storage.memory;

import org.jspecify.annotations.NullMarked;
