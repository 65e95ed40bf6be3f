package io.mooring.snapshot;

import io.mooring.raft.core.EntryId;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A member's engine directories: the live one and, while a Raft snapshot is being installed or the
 * store is being defragmented, the next one. All methods block. They are called on the transfer
 * loop, except that defragmentation also calls them on the delete and apply threads.
 */
public interface EngineDirectories {

  /** Returns the free space on the disk that holds these directories. */
  long freeBytes() throws IOException;

  /** Returns the directory of the live engine. */
  Path live() throws IOException;

  /** Creates an empty directory for the next engine. There is at most one next engine. */
  Path prepareNext() throws IOException;

  /**
   * Records that the next engine is complete and durable. After a restart, the member uses that
   * engine if its Raft log starts immediately after {@code last}. The record is durable when this
   * method returns.
   *
   * @param last the last log entry included in the engine's state
   */
  void markComplete(EntryId last) throws IOException;

  /**
   * Records that the next engine is a complete and durable copy of the live one. After a restart,
   * the member uses it unconditionally.
   */
  default void markCopyComplete() throws IOException {
    throw new IOException("these directories take no copy of the live engine");
  }

  /**
   * Makes the engine recorded by {@link #markComplete} or {@link #markCopyComplete} the live one.
   * The switch is durable when this method returns.
   */
  void switchToNext() throws IOException;

  /** Deletes a directory and its contents. */
  void remove(Path directory) throws IOException;
}
