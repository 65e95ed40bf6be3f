package io.mooring.snapshot;

import io.mooring.raft.core.EntryId;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The directories of a member's engines: the live one and, while a snapshot is installed, the next
 * one. Called on the transfer loop; blocks.
 */
public interface EngineDirectories {

  /** Returns the free bytes of the disk that holds all these directories. */
  long freeBytes() throws IOException;

  /** Returns the directory of the live engine. */
  Path live() throws IOException;

  /** Creates the empty directory of the next engine. There is at most one next engine. */
  Path prepareNext() throws IOException;

  /**
   * Records that the next engine is complete and durable. After a restart, the member uses it if
   * its log starts right after the given entry. The record is durable when this method returns.
   *
   * @param last the last log entry that the engine's state includes
   */
  void announce(EntryId last) throws IOException;

  /**
   * Records that the next engine is a complete and durable copy of the live one. After a restart,
   * the member uses it in any case.
   */
  default void announceCopy() throws IOException {
    throw new IOException("these directories take no copy of the live engine");
  }

  /** Makes the announced engine the live one; durable when this method returns. */
  void adopt() throws IOException;

  /** Deletes a directory and its contents. */
  void remove(Path directory) throws IOException;
}
