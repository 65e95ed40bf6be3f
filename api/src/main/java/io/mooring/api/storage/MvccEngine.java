package io.mooring.api.storage;

/**
 * A multi-version store. It answers three questions: the value of a key at a revision, the keys of
 * a range at a revision, and the changes since a revision.
 *
 * <p>Threads: {@link #begin}, the batch, {@link #maintain} and {@link #close} belong to the apply
 * thread; all other methods may be called by any thread. Errors are {@link EngineException}s. A
 * fault that concerns stored data is also reported to {@link EngineListener#failed}; from then on
 * the engine refuses writes.
 */
public interface MvccEngine extends AutoCloseable {

  /** The name of the engine's provider. */
  String name();

  /** The engine that stores the data: this one, unless it is a layer over another. */
  default MvccEngine base() {
    return this;
  }

  /** The state of the newest commit. */
  EngineState state();

  /** Applied index of the newest commit that a crash now would keep. Never blocks. */
  long durableIndex();

  /**
   * The applied index from which a start may have to replay the log if the newest durable state
   * turns out to be damaged. The log must keep all entries above it. Never above {@link
   * #durableIndex}; never blocks.
   */
  default long fallbackIndex() {
    return durableIndex();
  }

  /**
   * Opens a write batch. There is only one at a time: commit or discard it before the next {@code
   * begin}.
   */
  WriteBatch begin();

  /** Opens a read view of the newest commit. */
  Snapshot snapshot();

  /**
   * Reads a key from heap memory only. It touches no disk page and waits for no other thread, so
   * event loops may call it.
   *
   * @param atRevision a main revision from the compact revision up to {@code state().revision()}
   * @return the version, or {@link Peek#UNKNOWN} when only a snapshot can tell
   */
  Peek peek(byte[] key, long atRevision);

  /** Whether snapshots read heap memory only, so that bounded reads may run on event loops. */
  boolean heapResident();

  /**
   * Does a bounded part (a few milliseconds) of the maintenance that this engine leaves to the
   * apply thread, such as reclaiming compacted versions.
   *
   * @return whether more work is waiting
   */
  boolean maintain();

  /**
   * Whether reads of single keys often wait for the disk at present. A member then reads keys on
   * many threads at once: those of gets, and those that its next batches need. Any thread; never
   * blocks, and must be cheap.
   */
  default boolean isCold() {
    return false;
  }

  /**
   * Counts the reads of write batches that probably waited for the disk.
   *
   * @deprecated a member does not call it; override {@link #isCold}
   */
  @Deprecated
  default long coldReads() {
    return 0;
  }

  /**
   * Tells what a delete costs on a disk that is nearly full. A member assumes that replacing or
   * deleting a version first copies its value, if the version is below both the compact revision
   * and the revision returned here. Any thread; never blocks.
   *
   * @return 0 if the engine never copies values
   */
  default long copiesVersionsBelow() {
    return heapResident() ? 0 : Long.MAX_VALUE;
  }

  /** The compact revision below which everything is physically removed; -1 when never compacted. */
  long reclaimedRevision();

  /**
   * Blocks until all commits made so far are durable.
   *
   * @return the applied index that is durable now
   */
  long sync();

  /**
   * Gives back disk space that deleted data takes, as far as that needs little space itself. Called
   * from time to time while the disk is short of space. Any thread; blocks.
   *
   * @param freeBytes free space of the disk
   */
  void releaseSpace(long freeBytes);

  /**
   * Gives back now what deleted and compacted data takes on disk, for an operator who has asked for
   * it. Reads and writes go on meanwhile. Any thread; blocks.
   *
   * @throws EngineException of kind {@code FULL} if that needs more space than is free; the engine
   *     goes on
   */
  default void defragment() {}

  /**
   * Begins a check of the engine's files, beside its reads and writes. Any thread; never blocks.
   */
  default FileCheck checkFiles() {
    return FileCheck.NONE;
  }

  /**
   * The version of the format in which the data is stored now, in the engine's own numbering; 0 if
   * the engine does not tell. The member logs it at the start, and after {@link
   * EngineListener#wrote} if it has changed. Never blocks.
   */
  default int format() {
    return 0;
  }

  /** Statistics for operators. Never blocks. */
  EngineStats stats();

  /**
   * Closes the engine: waits a limited time for open snapshots, writes pending commits unless that
   * would take long, and releases every resource. The log still has the entries above {@link
   * #durableIndex}.
   */
  @Override
  void close();
}
