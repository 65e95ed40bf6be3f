/**
 * A complete {@link io.mooring.api.storage.MvccEngine} on top of any ordered byte store. LMDB and
 * RocksDB only implement {@link io.mooring.api.storage.ordered.OrderedStore}; byte layout, commits
 * in the background, merging, reads at a revision and compaction are written once, here.
 *
 * <p>{@code OrderedEngine} is the place to start. The apply thread changes the heap state, one
 * writer thread per engine changes the store, and any number of threads read both.
 *
 * <p>Engines of other projects may rely on the public classes of this package, in all later
 * releases.
 *
 * <p>The package never depends on a concrete store, protobuf or Vert.x.
 */
@NullMarked
package io.mooring.api.storage.ordered;

import org.jspecify.annotations.NullMarked;
