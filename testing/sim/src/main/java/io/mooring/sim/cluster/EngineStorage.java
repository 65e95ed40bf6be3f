package io.mooring.sim.cluster;

import io.mooring.api.os.FileOps;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.ordered.HeapStore;
import io.mooring.api.storage.ordered.OrderedEngine;
import io.mooring.api.storage.ordered.ValueLayout;
import io.mooring.damage.HashMismatch;
import io.mooring.raft.core.EntryId;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.snapshot.EngineDirectories;
import io.mooring.storage.memory.MemoryEngineProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A member's engine directories, one of which is live. Their files contain exactly the state that
 * the engines have made durable, so a crash preserves the files and nothing else.
 */
final class EngineStorage implements EngineDirectories {

  private final Path root;
  private final Map<Path, MvccEngine> openEngines = new LinkedHashMap<>();
  private Path live;
  private @Nullable Path next;
  private @Nullable EntryId completedEntry;
  private int directoryCount;
  private final EngineKind kind;
  private final BooleanSupplier diskFull;

  /** The durable data of ordered engines, by directory. */
  private final Map<Path, HeapStore.Disk> disks = new HashMap<>();

  private final Map<Path, CorruptibleStore> stores = new HashMap<>();

  /** The flaw of the live store. */
  Flaw flaw = Flaw.NONE;

  /** The flaw of the most recently received Raft snapshot. */
  Flaw incomingFlaw = Flaw.NONE;

  /**
   * The index of the last received Raft snapshot, or 0 if there is none or a state comparison has
   * confirmed it.
   */
  private long unconfirmedSnapshotIndex;

  /** Stands in for the {@code DISPUTED} file. */
  HashMismatch hashMismatch = HashMismatch.NONE;

  /**
   * Creates the storage with one empty engine directory.
   *
   * @param kind the engine that the directories use
   * @param diskFull returns whether the disk is currently full
   */
  EngineStorage(Path root, EngineKind kind, BooleanSupplier diskFull) {
    this.kind = kind;
    this.root = root;
    this.diskFull = diskFull;
    this.live = createDirectory("engine");
  }

  /** Opens an engine, which {@link #crash} will close. */
  MvccEngine open(Path directory, EngineListener listener, PinRegistry pins) {
    EngineConfig config =
        ConfigBuilder.from(EngineConfig.of(directory, listener, pins))
            .with(EngineConfig::maxBacklogEntries, 100)
            .build();
    ValueLayout layout = kind.layout;
    MvccEngine engine =
        layout == null
            ? new MemoryEngineProvider().open(config)
            : OrderedEngine.openWithoutThread(
                kind.name(), config, EngineKind.PROFILE, layout, newStore(directory));
    openEngines.put(directory, engine);
    return engine;
  }

  private CorruptibleStore newStore(Path directory) {
    CorruptibleStore store = new CorruptibleStore(disk(directory));
    stores.put(directory, store);
    return store;
  }

  /** Makes the live engine's writes fail, if it is an ordered engine. Null clears the fault. */
  void failWrites(@Nullable EngineException fault) {
    CorruptibleStore store = stores.get(live);
    if (store != null) {
      store.heap.failCommits(fault);
    }
  }

  /**
   * See {@link CorruptibleStore#corruptRows}. Returns false for the {@code memory} engine, which
   * has no such rows.
   */
  boolean corruptRows(SplittableRandom random, boolean stale) {
    CorruptibleStore store = stores.get(live);
    if (store == null || !store.corruptRows(random, stale)) {
      return false;
    }
    flaw = Flaw.LOST_DATA;
    return true;
  }

  /** Deletes all files of the live store, which must be closed. */
  void loseFiles() {
    remove(live);
    live = createDirectory("engine");
    flaw = Flaw.LOST_DATA;
  }

  boolean hasUnconfirmedSnapshot() {
    return unconfirmedSnapshotIndex != 0;
  }

  /** Records that a state comparison has confirmed the state at {@code index}. */
  void confirm(long index) {
    if (index >= unconfirmedSnapshotIndex) {
      unconfirmedSnapshotIndex = 0;
    }
  }

  private HeapStore.Disk disk(Path directory) {
    return disks.computeIfAbsent(directory, any -> new HeapStore.Disk());
  }

  /** Lets the ordered engines write out some of their committed data. */
  void write() {
    for (MvccEngine engine : openEngines.values()) {
      if (engine instanceof OrderedEngine ordered) {
        ordered.write();
      }
    }
  }

  /** Simulates a process crash, which loses all state that the engines have not made durable. */
  void crash() {
    copyFrom(this);
    closeAll();
  }

  /** Copies the durable state of {@code source}, which must use the same engine. */
  void copyFrom(EngineStorage source) {
    live = copy(source, source.live);
    next = source.next == null ? null : copy(source, source.next);
    completedEntry = source.completedEntry;
    unconfirmedSnapshotIndex = source.unconfirmedSnapshotIndex;
    hashMismatch = source.hashMismatch;
  }

  /** Closes all engines and deletes their directories, except for the live directory. */
  void closeAll() {
    Map.copyOf(openEngines)
        .forEach((directory, engine) -> {
          engine.close();
          if (!directory.equals(live)) {
            remove(directory);
          }
        });
    openEngines.clear();
  }

  /** Completes or rolls back an engine switch that a crash interrupted. */
  void recoverInterruptedSwitch(EntryId logBeginning) {
    if (completedEntry != null && next != null && completedEntry.equals(logBeginning)) {
      switchToNext();
    }
    completedEntry = null;
    incomingFlaw = Flaw.NONE;
    next = null;
  }

  @Override
  public Path live() {
    return live;
  }

  @Override
  public Path prepareNext() {
    next = null;
    completedEntry = null;
    return createDirectory("engine");
  }

  @Override
  public void markComplete(EntryId last) {
    completedEntry = last;
    unconfirmedSnapshotIndex = last.index();
    List<Path> all = List.copyOf(openEngines.keySet());
    next = all.getLast();
  }

  @Override
  public void switchToNext() {
    live = java.util.Objects.requireNonNull(next, "no engine was marked complete");
    flaw = incomingFlaw;
    next = null;
    completedEntry = null;
  }

  @Override
  public long freeBytes() {
    return diskFull.getAsBoolean() ? 0 : Long.MAX_VALUE;
  }

  @Override
  public void remove(Path directory) {
    openEngines.remove(directory);
    disks.remove(directory);
    stores.remove(directory);
    delete(directory);
  }

  /** Deletes a directory and everything in it. */
  static void delete(Path directory) {
    if (!Files.isDirectory(directory)) {
      return;
    }
    try {
      FileOps.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path createDirectory(String name) {
    try {
      return Files.createDirectories(root.resolve(name + "-" + directoryCount++));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path copy(EngineStorage source, Path from) {
    Path to = createDirectory("engine");
    disks.put(to, source.disk(from).copy());
    try {
      for (Path file : FileOps.list(from)) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return to;
  }
}
