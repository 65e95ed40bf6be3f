package io.mooring.api.storage.transfer;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the records of one chunk. A {@link RecordRange} fills the buffer and a {@link
 * ChunkEncoder} then drains it, possibly on a different thread.
 */
public final class RecordBuffer {

  private static final int INITIAL_BYTES = 256 << 10;

  private final int maxChunkBytes;

  /** The chunk, with space reserved for its length and sequence number and for its checksum. */
  byte[] bytes;

  /** End of the records in {@link #bytes}. */
  int end = TransferFormat.CHUNK_HEADER_BYTES;

  int records;

  /**
   * Creates an empty buffer.
   *
   * @param maxChunkBytes the chunk size limit; a single record that exceeds it gets a chunk of its
   *     own
   */
  public RecordBuffer(int maxChunkBytes) {
    this.maxChunkBytes = maxChunkBytes;
    this.bytes =
        new byte
            [Math.max(TransferFormat.CHUNK_OVERHEAD_BYTES, Math.min(maxChunkBytes, INITIAL_BYTES))];
  }

  public int heapBytes() {
    return bytes.length;
  }

  /**
   * Reserves space for one more record, or returns null if the record must go in the next chunk.
   */
  @Nullable ByteBuffer add(int recordBytes) {
    int chunkBytes = end + recordBytes + Integer.BYTES;
    if (records > 0 && chunkBytes > maxChunkBytes) {
      return null;
    }
    if (chunkBytes > bytes.length) {
      int doubled = (int) Math.min(2L * bytes.length, maxChunkBytes);
      bytes = Arrays.copyOf(bytes, Math.max(doubled, chunkBytes));
    }
    ByteBuffer space = ByteBuffer.wrap(bytes, end, recordBytes);
    end += recordBytes;
    records++;
    return space;
  }

  void clear() {
    end = TransferFormat.CHUNK_HEADER_BYTES;
    records = 0;
  }
}
