package io.mooring.api.storage.heap;

import io.mooring.api.storage.EngineException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The checksum of the key and the value of a {@link HeapRow}. Without it, a bit that flips in
 * memory would get a valid checksum in the next file or snapshot. It is never stored. Any thread.
 */
public final class RowChecksum {

  private RowChecksum() {}

  /** Returns the checksum of a key and its value. */
  public static int of(byte[] key, byte[] payload) {
    CRC32C crc = new CRC32C();
    crc.update(key);
    crc.update(payload);
    return (int) crc.getValue();
  }

  /** Like {@link #of(byte[], byte[])}. Keeps the position of the payload. */
  public static int of(byte[] key, ByteBuffer payload) {
    int start = payload.position();
    CRC32C crc = new CRC32C();
    crc.update(key);
    crc.update(payload);
    payload.position(start);
    return (int) crc.getValue();
  }

  /**
   * Returns the fault of a row that does not match its checksum. It is no {@code CORRUPT}: the
   * files still have the right value, so the member only has to start again.
   */
  public static EngineException mismatch(HeapRow row) {
    String message =
        "the value at revision %s.%s was corrupted in memory; the files on disk are not affected."
            + " Check this machine's RAM, then restart the member";
    return new EngineException(EngineException.Kind.IO, message.formatted(row.main, row.sub), null);
  }
}
