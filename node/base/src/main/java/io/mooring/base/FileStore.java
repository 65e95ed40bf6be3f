package io.mooring.base;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * File operations on a single directory, as used by the Raft log. Tests simulate them to inject
 * faults. Creating, renaming or deleting a file is durable only after {@link #syncDirectory}, and
 * written data only after {@link File#sync}.
 */
public interface FileStore {

  /** Returns the names of all files in the directory, in no particular order. */
  List<String> list() throws IOException;

  /** Opens an existing file for reading and writing. */
  File open(String name) throws IOException;

  /** Creates a file that only its owner can read. The file must not already exist. */
  File create(String name) throws IOException;

  /** Renames a file. The target must not exist. */
  void rename(String from, String to) throws IOException;

  /** Renames a file, atomically replacing any existing target. */
  void replace(String from, String to) throws IOException;

  /**
   * Deletes a file if it exists. An earlier attempt may have deleted it despite reporting a
   * failure.
   */
  void delete(String name) throws IOException;

  /** Returns the free disk space, or {@link Long#MAX_VALUE} if it is unknown. */
  long freeBytes();

  /** Makes the directory's entries durable. */
  void syncDirectory() throws IOException;

  /** An open file. Used by one thread at a time. */
  interface File extends AutoCloseable {

    /** Returns the size in bytes. */
    long size() throws IOException;

    /**
     * Reads at a position, possibly fewer bytes than requested. Returns -1 at the end of the file.
     */
    int read(ByteBuffer to, long position) throws IOException;

    /** Writes at a position. May write fewer bytes than requested, but always at least one. */
    int write(ByteBuffer from, long position) throws IOException;

    /**
     * Makes the contents durable. A failure must not be retried, because the kernel may have
     * dropped the data (S2).
     */
    void sync() throws IOException;

    @Override
    void close() throws IOException;
  }

  /** Writes the entire buffer, continuing after short writes (S3). */
  static void writeFully(File file, ByteBuffer from, long position) throws IOException {
    long at = position;
    while (from.hasRemaining()) {
      int written = file.write(from, at);
      if (written <= 0) {
        throw new IOException("wrote nothing at offset " + at);
      }
      at += written;
    }
  }

  /** Reads until the buffer is full or the file ends. */
  static void readFully(File file, ByteBuffer to, long position) throws IOException {
    long at = position;
    while (to.hasRemaining()) {
      int read = file.read(to, at);
      if (read < 0) {
        return;
      }
      at += read;
    }
  }
}
