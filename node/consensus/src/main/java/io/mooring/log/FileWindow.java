package io.mooring.log;

import io.mooring.base.FileStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Reads a file through a buffer, which grows only if a single record does not fit. */
final class FileWindow {

  /** Returned by {@link #load} for a range that extends past the end of the file. */
  static final int BEYOND_END = -1;

  private static final int NO_DATA = -1;
  private static final int INITIAL_BUFFER_BYTES = 256 << 10;
  private static final byte[] ZEROS = new byte[INITIAL_BUFFER_BYTES];

  private final String name;
  private final FileStore.File file;
  private final long size;
  private ByteBuffer buffer = ByteBuffer.allocate(INITIAL_BUFFER_BYTES).limit(0);
  private long bufferOffset;

  FileWindow(String name, FileStore.File file) {
    this.name = name;
    this.file = file;
    try {
      this.size = file.size();
    } catch (IOException e) {
      throw LogException.io(name, "reading the size", e);
    }
  }

  long size() {
    return size;
  }

  /** Returns the buffer, which is valid for the range most recently loaded by {@link #load}. */
  ByteBuffer buffer() {
    return buffer;
  }

  /**
   * Loads a range of the file into the buffer.
   *
   * @return the range's position in the buffer, or {@link #BEYOND_END} if the file is too short
   */
  int load(long offset, int bytes) {
    if (offset + bytes > size) {
      return BEYOND_END;
    }
    if (offset < bufferOffset || offset + bytes > bufferOffset + buffer.limit()) {
      fill(offset, bytes);
    }
    return (int) (offset - bufferOffset);
  }

  /**
   * Returns the offset just past the last nonzero byte, or {@code from} if only zeros follow {@code
   * from}.
   */
  long endOfData(long from) {
    return endOfData(from, size);
  }

  /** Like {@link #endOfData(long)}, but ignores the bytes at and after {@code before}. */
  long endOfData(long from, long before) {
    long limit = Math.min(before, size);
    long end = from;
    for (long offset = from; offset < limit; offset += INITIAL_BUFFER_BYTES) {
      int bytes = (int) Math.min(INITIAL_BUFFER_BYTES, limit - offset);
      int start = load(offset, bytes);
      int last = lastNonZero(start, start + bytes);
      if (last != NO_DATA) {
        end = offset + (last - start) + 1;
      }
    }
    return end;
  }

  private int lastNonZero(int from, int to) {
    if (Arrays.equals(buffer.array(), from, to, ZEROS, 0, to - from)) {
      return NO_DATA; // the common case, and fast even before JIT compilation
    }
    int at = to - 1;
    while (buffer.get(at) == 0) {
      at--;
    }
    return at;
  }

  private void fill(long offset, int bytes) {
    if (buffer.capacity() < bytes) {
      buffer = ByteBuffer.allocate(bytes);
    }
    buffer.clear();
    try {
      FileStore.readFully(file, buffer, offset);
    } catch (IOException e) {
      throw LogException.io(name, "reading at offset " + offset, e);
    }
    buffer.flip();
    if (buffer.limit() < bytes) {
      throw LogException.corrupt(name, offset, 0, "the file was truncated while it was being read");
    }
    bufferOffset = offset;
  }
}
