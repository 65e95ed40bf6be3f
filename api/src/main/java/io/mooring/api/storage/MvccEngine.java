package io.mooring.api.storage;

/**
 * A multi-version store. It supports three queries: the value of a key at a revision, the keys in a
 * range at a revision, and the changes since a revision.
 *
 * <p>Only the apply thread calls {@link #begin}, {@link #maintain}, {@link #close} and the batch's
 * methods. All other methods may be called on any thread. Errors are thrown as {@link
 * EngineException}. A failure that affects stored data is also reported to {@link
 * EngineListener#failed}, after which the engine rejects writes.
 */
public interface MvccEngine extends AutoCloseable {

  /** Returns the name of the engine's provider. */
  String name();

  /**
   * Returns the engine that actually stores the data, which is this one unless it wraps another.
   */
  default MvccEngine base() {
    return this;
  }

  /** Returns the state as of the latest commit. */
  EngineState state();

  /** Returns the applied index of the latest commit that would survive a crash. Never blocks. */
  long durableIndex();

  /**
   * Returns the applied index from which startup may have to replay the Raft log if the latest
   * durable state turns out to be corrupt. The log must retain all entries above it. Never exceeds
   * {@link #durableIndex}, and never blocks.
   */
  default long fallbackIndex() {
    return durableIndex();
  }

  /**
   * Opens a write batch. Only one may be open at a time, so commit or discard it before calling
   * {@code begin} again.
   */
  WriteBatch begin();

  /** Opens a read view of the latest commit. */
  Snapshot snapshot();

  /**
   * Looks up a key in heap memory only. This touches no disk page and waits for no other thread, so
   * it is safe to call on an event loop.
   *
   * @param atRevision a main revision from the compact revision up to {@code state().revision()}
   * @return the version, or {@link Peek#UNKNOWN} if the key has to be read from a snapshot
   */
  Peek peek(byte[] key, long atRevision);

  /**
   * Returns whether snapshots read only heap memory, in which case bounded reads may run on event
   * loops.
   */
  boolean heapResident();

  /**
   * Performs a bounded amount (a few milliseconds) of the maintenance that this engine leaves to
   * the apply thread, such as reclaiming compacted versions.
   *
   * @return whether more work remains
   */
  boolean maintain();

  /**
   * Returns whether {@link #maintain} has work to do. A member asks on the apply thread after a
   * commit, to avoid waking that thread for nothing, so this must be cheap. An engine that returns
   * false must announce work that arises before the next commit with {@link EngineListener#wrote}.
   * While compacted history remains to be reclaimed, a member calls {@code maintain} regardless.
   *
   * @return true by default, so that maintenance follows every commit
   */
  default boolean needsMaintenance() {
    return true;
  }

  /**
   * Returns whether single-key reads currently wait for the disk often. If so, a member reads keys
   * on many threads in parallel, both to serve gets and to prefetch for upcoming batches. May be
   * called on any thread. Never blocks, and must be cheap.
   */
  default boolean isCold() {
    return false;
  }

  /**
   * Returns the revision below which the engine may copy values, which determines what a delete
   * costs on a nearly full disk. A member assumes that replacing or deleting a version first copies
   * its value if the version is below both this revision and the compact revision. May be called on
   * any thread. Never blocks.
   *
   * @return 0 if the engine never copies values
   */
  default long copiesVersionsBelow() {
    return heapResident() ? 0 : Long.MAX_VALUE;
  }

  /**
   * Returns the compact revision below which everything has been physically removed, or -1 if the
   * store has never been compacted.
   */
  long reclaimedRevision();

  /**
   * Blocks until all commits made so far are durable.
   *
   * @return the applied index that is now durable
   */
  long sync();

  /**
   * Frees the disk space used by deleted data, to the extent that doing so needs little additional
   * space. Called periodically while disk space is low. May be called on any thread. Blocks.
   *
   * @param freeBytes the free space on the disk
   */
  void releaseSpace(long freeBytes);

  /**
   * Immediately frees the disk space used by deleted and compacted data, at an operator's request.
   * Reads and writes continue in the meantime. May be called on any thread. Blocks.
   *
   * @throws EngineException of kind {@code FULL} if there is not enough free space to do so; the
   *     engine remains usable
   */
  default void defragment() {}

  /**
   * Starts a check of the engine's files that runs concurrently with reads and writes. May be
   * called on any thread. Never blocks.
   */
  default FileCheck checkFiles() {
    return FileCheck.NONE;
  }

  /**
   * Returns the format version of the stored data in the engine's own numbering, or 0 if the engine
   * does not report it. The member logs it at startup, and again after {@link EngineListener#wrote}
   * if it has changed. Never blocks.
   */
  default int format() {
    return 0;
  }

  /** Returns statistics for operators. Never blocks. */
  EngineStats stats();

  /**
   * Closes the engine. Waits a limited time for open snapshots, writes pending commits unless that
   * would take long, and releases all resources. The Raft log still contains the entries above
   * {@link #durableIndex}.
   */
  @Override
  void close();
}
