package io.mooring.sim.cluster;

import io.mooring.api.storage.ordered.OrderedProfile;
import io.mooring.api.storage.ordered.ValueLayout;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The storage engines of simulated members. LMDB and RocksDB are native code and cannot be
 * simulated, so the MVCC layer above them runs on an in-memory store that behaves like them.
 */
enum EngineKind {
  MEMORY(null),

  /** Values stay inline, as in a small store. */
  LMDB(ValueLayout.INLINE),

  /** Values switch to separate storage during a run, as in a store that grows large. */
  ROCKSDB(ValueLayout.separateFrom(8, 0));

  /**
   * The limits for both ordered engines. They are so small that the engines constantly merge and
   * stall.
   */
  static final OrderedProfile PROFILE = OrderedProfile.tiny();

  /** The value layout of an ordered engine; null for the {@code memory} engine. */
  final @Nullable ValueLayout layout;

  EngineKind(@Nullable ValueLayout layout) {
    this.layout = layout;
  }

  /** Returns the engine's name as used in {@code --storage-engine}. */
  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
