package io.mooring.sim.cluster;

import io.mooring.api.storage.ordered.OrderedProfile;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The storage engines of simulated members. LMDB and RocksDB themselves cannot be simulated, since
 * they are native code. The code above them, which keeps the versions of keys, runs on a store in
 * memory that behaves like them.
 */
enum EngineKind {
  MEMORY(null),

  /** Changes are merged later, in key order. The limits are so small that this happens often. */
  LMDB(new OrderedProfile(20, 8 << 10, 300, 64 << 10, 5_000_000, 1_000_000, 32 << 10, 4 << 10, 4)),

  /** Changes are merged with their commit. */
  ROCKSDB(new OrderedProfile(0, 0, 300, 64 << 10, 5_000_000, 1_000_000, 32 << 10, 4 << 10, 4));

  /** The limits of an ordered engine; null for the memory engine. */
  final @Nullable OrderedProfile profile;

  EngineKind(@Nullable OrderedProfile profile) {
    this.profile = profile;
  }

  /** Returns the name of the engine, as in {@code --storage-engine}. */
  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
