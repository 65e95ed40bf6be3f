package io.mooring.api.storage;

import java.nio.file.Path;
import java.util.List;

/**
 * Opens engines of one kind. {@link java.util.ServiceLoader} finds the provider; users select it by
 * its name.
 */
public interface EngineProvider {

  /**
   * The name of the engine, such as {@code lmdb}: lower-case letters, digits, hyphens and
   * underscores. Data directories record it, so it must never change.
   */
  String name();

  /** The format version that the engine writes. It opens this version and older ones. */
  int formatVersion();

  /** The settings that users may give this engine. A member refuses all others. Any thread. */
  default List<EngineOption<?>> supportedOptions() {
    return List.of();
  }

  /**
   * Does slow preparations for {@link #open}, such as binding native code, while the caller does
   * something else. Any thread; optional. A failure here must occur again in {@code open}, where it
   * is reported.
   */
  default void warmUp() {}

  /**
   * The size at which a store on the heap is full, in the unit of {@link EngineStats#heapBytes}. A
   * quota of the user can only lower it.
   *
   * @param maxHeapBytes the heap that the member may use, see {@link EngineConfig#heapBytes}
   * @return the quota, or 0 when the heap does not limit the store
   */
  default long defaultQuotaBytes(long maxHeapBytes) {
    return 0;
  }

  /**
   * Whether {@link MvccEngine#defragment} gives space back to the disk. If not, a member that is
   * asked to defragment copies its store into a new directory, and applies nothing meanwhile.
   */
  default boolean shrinksFiles() {
    return true;
  }

  /**
   * The file descriptors that one store may have open at once, for an engine that needs more than a
   * handful. A member keeps them free of client connections, for two stores. Any thread.
   */
  default int maxOpenFiles() {
    return 0;
  }

  /**
   * Begins a check of a store that is not open, for an engine whose {@link #open} could crash on
   * damaged files. A member completes it before it opens a store that it will verify. It changes no
   * file, and an empty directory passes.
   */
  default FileCheck checkFiles(Path directory) {
    return FileCheck.NONE;
  }

  /**
   * Opens the store in the configured directory and creates it when the directory is empty. If a
   * file is missing or incomplete, the others must stay as usable as they are: the operator may put
   * it back.
   */
  MvccEngine open(EngineConfig config);

  /**
   * Opens the store for a command that only checks it, such as {@code mooring verify}. The engine
   * has the state that {@link #open} would find, and changes no file, so that it works on a
   * read-only disk. No member runs meanwhile, and the caller begins no batch.
   *
   * <p>The default calls {@link #open}, and so needs a writable directory.
   */
  default MvccEngine openReadOnly(EngineConfig config) {
    return open(config);
  }
}
