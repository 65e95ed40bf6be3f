package io.mooring.log;

import io.mooring.base.FileStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The clean-shutdown marker, a file that records where the log ended when it was closed. While the
 * marker exists, the log must end exactly there, and corruption is never mistaken for a torn tail
 * (S5). The marker is durably deleted before the first write after startup.
 *
 * <pre>
 *    0  magic "MOORCLN\n"                     8
 *    8  format version                        4
 *   12  zero                                  4
 *   16  ID of the last segment                8
 *   24  end offset of its last group          8
 *   32  number of that group                  8
 *   40  last index                            8
 *   48  zero                                  4
 *   52  CRC32C of the preceding bytes         4
 * </pre>
 */
record CleanShutdownMarker(long segmentId, long position, long groupNumber, long lastIndex) {

  static final String NAME = "CLEAN";

  private static final String TEMPORARY_NAME = "CLEAN.tmp";
  private static final long MAGIC = 0x4d4f4f52434c4e0aL;
  private static final int FORMAT_VERSION = 1;
  private static final int BYTES = 56;
  private static final int CRC_OFFSET = 52;

  static CleanShutdownMarker of(Segment segment, LogTail tail) {
    return new CleanShutdownMarker(
        segment.id(), tail.position(), tail.groupNumber(), tail.last().index());
  }

  void write(FileStore store) throws IOException {
    ByteBuffer out = ByteBuffer.allocate(BYTES);
    out.putLong(MAGIC).putInt(FORMAT_VERSION).putInt(0);
    out.putLong(segmentId).putLong(position).putLong(groupNumber).putLong(lastIndex).putInt(0);
    out.putInt(crc(out)).flip();
    try (FileStore.File file = store.create(TEMPORARY_NAME)) {
      FileStore.writeFully(file, out, 0);
      file.sync();
    }
    store.rename(TEMPORARY_NAME, NAME);
    store.syncDirectory();
  }

  /** Reads the marker, or returns null if {@code names} does not include it. */
  static @Nullable CleanShutdownMarker read(FileStore store, Iterable<String> names)
      throws IOException {
    for (String name : names) {
      if (name.equals(NAME)) {
        return read(store);
      }
    }
    return null;
  }

  static void remove(FileStore store) throws IOException {
    store.delete(NAME);
    store.syncDirectory();
  }

  private static CleanShutdownMarker read(FileStore store) throws IOException {
    ByteBuffer in = ByteBuffer.allocate(BYTES);
    try (FileStore.File file = store.open(NAME)) {
      FileStore.readFully(file, in, 0);
    }
    in.flip();
    if (in.limit() < BYTES || in.getLong(0) != MAGIC) {
      throw LogException.corrupt(NAME, 0, 0, "not a clean-shutdown marker");
    }
    if (in.getInt(CRC_OFFSET) != crc(in)) {
      throw LogException.corrupt(NAME, 0, 0, "checksum mismatch in the clean-shutdown marker");
    }
    if (in.getInt(8) > FORMAT_VERSION) {
      throw new LogException(
          "Raft log "
              + NAME
              + ": written in format "
              + in.getInt(8)
              + ", but this release supports format "
              + FORMAT_VERSION);
    }

    return new CleanShutdownMarker(in.getLong(16), in.getLong(24), in.getLong(32), in.getLong(40));
  }

  private static int crc(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.duplicate().position(0).limit(CRC_OFFSET));
    return (int) crc.getValue();
  }
}
