package io.mooring.api.storage.heap;

import io.mooring.api.storage.EngineException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Computes the in-memory checksum of a {@link HeapRow}'s key and value. Without it, a bit flip in
 * RAM would be written to the next file or snapshot with a valid checksum. This checksum is never
 * stored. Thread-safe.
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

  /** Like {@link #of(byte[], byte[])}. Leaves the payload's position unchanged. */
  public static int of(byte[] key, ByteBuffer payload) {
    int start = payload.position();
    CRC32C crc = new CRC32C();
    crc.update(key);
    crc.update(payload);
    payload.position(start);
    return (int) crc.getValue();
  }

  /**
   * Returns the exception for a row that does not match its checksum. The exception's kind is not
   * {@code CORRUPT}, because the files still contain the correct value and a restart is enough to
   * recover.
   */
  public static EngineException mismatch(HeapRow row) {
    return new EngineException(
        EngineException.Kind.IO,
        ("the value at revision %s.%s was corrupted in memory; the files on disk are not affected."
                + " Check this machine's RAM, then restart the member")
            .formatted(row.main, row.sub),
        null);
  }
}
