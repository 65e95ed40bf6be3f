/**
 * The {@code memory} engine, which keeps the whole store on the heap and persists it in checkpoint
 * files. Start with {@code MemoryEngine}.
 *
 * <p>The apply thread updates persistent trees of rows, along with the history since the compact
 * revision. Readers hold an immutable {@code Root}, and one background thread writes the
 * checkpoints. No thread ever waits for a reader.
 *
 * <p>A checkpoint is written when the Raft log grows long. The last two are kept, so if one is
 * corrupt, the member uses the other and replays more of the log. Values are not compressed, so a
 * read returns the stored array.
 *
 * <p>The process needs more memory than its live heap. The parallel collector's young generation
 * grows when collections are slow, which they are here because each one copies the new rows. The
 * old generation retains compacted versions and replaced tree nodes until a full collection. If
 * {@code -Xmx} is not set, {@code HeapGrowthLimiter} limits both.
 *
 * <p>This package is internal and is not a supported API.
 */
@NullMarked
package io.mooring.storage.memory;

import org.jspecify.annotations.NullMarked;
