/**
 * Implements a complete {@link io.mooring.api.storage.MvccEngine} on top of any ordered byte store.
 * The LMDB and RocksDB engines implement only {@link io.mooring.api.storage.ordered.OrderedStore},
 * and share this package's record layout, background commits, merging, historical reads and
 * compaction.
 *
 * <p>Start with {@link io.mooring.api.storage.ordered.OrderedEngine}. The apply thread modifies the
 * heap state, one writer thread per engine modifies the store, and any number of threads read both.
 *
 * <p>The public classes in this package are a supported API: third-party engines may rely on them
 * in all later releases.
 *
 * <p>This package never depends on a concrete store, protobuf or Vert.x.
 */
@NullMarked
package io.mooring.api.storage.ordered;

import org.jspecify.annotations.NullMarked;
