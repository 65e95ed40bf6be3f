/**
 * The {@code lmdb} engine: an {@link io.mooring.api.storage.ordered.OrderedStore} backed by one
 * LMDB environment. Start with {@code LmdbStore}.
 *
 * <p>This package owns the environment and its read transactions. It hides LMDB's limitations from
 * the engine: keys of at most 511 bytes, a single write transaction, a fixed number of readers, and
 * native crashes on use after close. It starts no threads. LMDB syncs every commit, because the
 * flags that would skip the sync are never set.
 *
 * <p>LMDB caches through the OS page cache and does not compress. It never overwrites pages that
 * are in use, so a power loss cannot tear them. A truncated {@code data.mdb} is rejected ({@code
 * FreeList}), and {@code MDB_CORRUPTED} and {@code MDB_PAGE_NOTFOUND} count as corruption ({@code
 * LmdbErrors}).
 *
 * <p>This package is internal and is not a supported API.
 */
@NullMarked
package io.mooring.storage.lmdb;

import org.jspecify.annotations.NullMarked;
