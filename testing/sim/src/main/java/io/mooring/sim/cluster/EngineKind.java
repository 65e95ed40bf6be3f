package io.mooring.sim.cluster;

import io.mooring.api.storage.ordered.OrderedProfile;
import io.mooring.api.storage.ordered.ValueLayout;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The storage engines of simulated members. LMDB and RocksDB themselves cannot be simulated, since
 * they are native code. The code above them, which keeps the versions of keys, runs on a store in
 * memory that behaves like them.
 */
enum EngineKind {
  MEMORY(null),

  /** Values stay inline, as in a small store. */
  LMDB(ValueLayout.INLINE),

  /** Values become separate during a run, as in a store that grows large. */
  ROCKSDB(ValueLayout.separateFrom(8, 0));

  /** The limits of both ordered engines; so small that they merge and wait all the time. */
  @SuppressWarnings("deprecation") // no factory has limits this small
  static final OrderedProfile PROFILE =
      new OrderedProfile(20, 8 << 10, 300, 64 << 10, 5_000_000, 1_000_000, 32 << 10, 4 << 10, 4);

  /** The layout of an ordered engine; null for the memory engine. */
  final @Nullable ValueLayout layout;

  EngineKind(@Nullable ValueLayout layout) {
    this.layout = layout;
  }

  /** Returns the name of the engine, as in {@code --storage-engine}. */
  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
