package io.mooring.api.storage;

import java.nio.file.Path;
import java.util.List;

/**
 * Opens engines of one kind. Providers are discovered through {@link java.util.ServiceLoader}, and
 * users select one by name.
 */
public interface EngineProvider {

  /**
   * Returns the engine's name, such as {@code lmdb}, which consists of lowercase letters, digits,
   * hyphens and underscores. Data directories record it, so it must never change.
   */
  String name();

  /**
   * Returns the format version that the engine writes. The engine opens this version and older
   * ones. Increase it when older versions of the engine can no longer read the files, so that a
   * member with such a version fails to start.
   */
  int formatVersion();

  /**
   * Returns the options that users may set for this engine. A member rejects all others. May be
   * called on any thread.
   */
  default List<EngineOption<?>> supportedOptions() {
    return List.of();
  }

  /**
   * Performs slow preparation for {@link #open}, such as linking native code, while the caller does
   * other work. Optional; may be called on any thread. A failure here must occur again in {@code
   * open}, which is where it is reported.
   */
  default void warmUp() {}

  /**
   * Returns the size at which a heap-resident store is full, measured like {@link
   * EngineStats#heapBytes}. A user-configured quota can only lower it.
   *
   * @param maxHeapBytes the heap that the member may use; see {@link EngineConfig#heapBytes}
   * @return the quota, or 0 if the heap does not limit the store
   */
  default long defaultQuotaBytes(long maxHeapBytes) {
    return 0;
  }

  /**
   * Returns whether {@link MvccEngine#defragment} returns space to the file system. If not, a
   * member defragments by copying its store into a new directory, and applies no entries in the
   * meantime.
   */
  default boolean shrinksFiles() {
    return true;
  }

  /**
   * Returns the number of file descriptors that one store may have open at the same time, for an
   * engine that needs more than a handful. A member reserves enough descriptors for two stores and
   * does not use them for client connections. May be called on any thread.
   */
  default int maxOpenFiles() {
    return 0;
  }

  /**
   * Starts a check of a store that is not open, for an engine whose {@link #open} could crash on
   * corrupt files. A member runs the check to completion before opening a store that it is going to
   * verify. The check must not modify any file, and an empty directory passes.
   */
  default FileCheck checkFiles(Path directory) {
    return FileCheck.NONE;
  }

  /**
   * Opens the store in the configured directory, or creates it if the directory is empty. If a file
   * is missing or incomplete, the other files must be left as usable as they were, because the
   * operator may restore it. May be called while another store is open, because a member loads a
   * Raft snapshot into a second directory.
   */
  MvccEngine open(EngineConfig config);

  /**
   * Opens the store for a command that only checks it, such as {@code mooring verify}. The engine
   * sees the same state as after {@link #open} but modifies no file, so it works on a read-only
   * disk. No member is running at the time, and the caller does not begin a batch.
   *
   * <p>The default implementation calls {@link #open}, and therefore needs a writable directory.
   */
  default MvccEngine openReadOnly(EngineConfig config) {
    return open(config);
  }
}
