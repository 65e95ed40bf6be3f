package io.mooring.base;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The file operations of the log, within one directory; tests simulate them with faults. Creating,
 * renaming and deleting is durable only after {@link #syncDirectory}, and written bytes only after
 * {@link File#sync}.
 */
public interface FileStore {

  /** Names of all files in the directory, in no particular order. */
  List<String> list() throws IOException;

  /** Opens an existing file for reading and writing. */
  File open(String name) throws IOException;

  /** Creates a file that only its owner may read; it must not exist. */
  File create(String name) throws IOException;

  /** Renames a file; the new name must not exist. */
  void rename(String from, String to) throws IOException;

  /** Renames a file and replaces a file of the new name atomically. */
  void replace(String from, String to) throws IOException;

  /** Deletes a file, unless an earlier attempt has done so and failed nevertheless. */
  void delete(String name) throws IOException;

  /** Free bytes of the disk; {@link Long#MAX_VALUE} when they are unknown. */
  long freeBytes();

  /** Makes the directory's entries durable. */
  void syncDirectory() throws IOException;

  /** An open file. Used by one thread at a time. */
  interface File extends AutoCloseable {

    /** Size in bytes. */
    long size() throws IOException;

    /** Reads at a position, possibly less than requested; returns -1 at the end. */
    int read(ByteBuffer to, long position) throws IOException;

    /** Writes at a position, possibly less than requested, but at least one byte. */
    int write(ByteBuffer from, long position) throws IOException;

    /** Makes the content durable. A failure is final: the kernel may have dropped the data (S2). */
    void sync() throws IOException;

    @Override
    void close() throws IOException;
  }

  /** Writes a whole buffer, since a single write may be short (S3). */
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
