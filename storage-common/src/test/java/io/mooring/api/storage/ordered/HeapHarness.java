package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Opens ordered engines over {@link HeapStore}s. Directories are only names for disks that exist in
 * memory.
 */
final class HeapHarness implements EngineProvider {

  private final OrderedProfile profile;
  private final ValueLayout layout;
  private final boolean lazyDurability;
  private final Map<Path, HeapStore.Disk> disks = new HashMap<>();

  HeapHarness(OrderedProfile profile, boolean lazyDurability) {
    this(profile, ValueLayout.INLINE, lazyDurability);
  }

  HeapHarness(OrderedProfile profile, ValueLayout layout, boolean lazyDurability) {
    this.profile = profile;
    this.layout = layout;
    this.lazyDurability = lazyDurability;
  }

  /** Limits so small that merging, waiting and slicing happen all the time. */
  static OrderedProfile tiny() {
    return OrderedProfile.tiny();
  }

  /**
   * Every change is merged with its commit, as for a store with a memory table. The caches hold so
   * few keys that writes read the store, too.
   */
  static OrderedProfile eager() {
    return new OrderedProfile(0, 0, 300, 64 << 10, 5_000_000, 1_000_000, 1 << 10, 4 << 10, 4);
  }

  @Override
  public String name() {
    return "heap";
  }

  @Override
  public int formatVersion() {
    return 1;
  }

  @Override
  public MvccEngine open(EngineConfig config) {
    return OrderedEngine.open(name(), config, profile, layout, store(config.directory()));
  }

  HeapStore store(Path directory) {
    HeapStore.Disk disk = disks.computeIfAbsent(directory, any -> new HeapStore.Disk());
    return new HeapStore(disk, lazyDurability);
  }

  /** Creates a disk with only what is durable now. */
  Path crash(MvccEngine engine, Path engineDirectory, Path target) {
    disks.put(target, disks.computeIfAbsent(engineDirectory, any -> new HeapStore.Disk()).copy());
    engine.close();
    return target;
  }
}
