package io.mooring.api.storage.transfer;

import io.mooring.api.util.Digests;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the chunks of one stream: the {@link #header}, a numbered {@link #chunk} for each buffer
 * of records, and the {@link #end}. The caller must pass the records in the order of {@link
 * RecordRange#all}. Not thread-safe.
 */
public final class ChunkEncoder {

  private final @Nullable MessageDigest digest;
  private int sequence;
  private long records;
  private byte @Nullable [] contentDigest;

  /** Starts a stream that ends with a digest. */
  public ChunkEncoder() {
    this(true);
  }

  ChunkEncoder(boolean withDigest) {
    this.digest = withDigest ? Digests.sha256() : null;
  }

  /** Returns the first chunk. */
  public byte[] header() {
    return TransferFormat.header(digest != null);
  }

  /** Returns the next chunk as a new array, and clears the buffer. The buffer may be empty. */
  public byte[] chunk(RecordBuffer buffer) {
    int headerBytes = TransferFormat.CHUNK_HEADER_BYTES;
    if (digest != null) {
      digest.update(buffer.bytes, headerBytes, buffer.end - headerBytes);
    }
    records += buffer.records;
    return frame(buffer);
  }

  /** Returns the last chunk. */
  public byte[] end() {
    int bytes = TransferFormat.END_BYTES + (digest == null ? 0 : TransferFormat.DIGEST_BYTES);
    RecordBuffer buffer = new RecordBuffer(bytes);
    ByteBuffer into = Objects.requireNonNull(buffer.add(bytes));
    into.put(TransferFormat.END).putLong(records);
    if (digest != null) {
      contentDigest = digest.digest();
      into.put(contentDigest);
    }
    return frame(buffer);
  }

  /**
   * Returns the SHA-256 of the content. Available only after {@link #end}, and only for a stream
   * with a digest.
   */
  public byte[] contentDigest() {
    byte[] computed = contentDigest;
    if (computed == null) {
      throw new IllegalStateException("the stream has not ended, or has no digest");
    }
    return computed.clone();
  }

  private byte[] frame(RecordBuffer buffer) {
    int end = buffer.end;
    byte[] chunk = Arrays.copyOf(buffer.bytes, end + Integer.BYTES);
    ByteBuffer frame = ByteBuffer.wrap(chunk);
    frame.putInt(end - TransferFormat.CHUNK_HEADER_BYTES).putInt(++sequence);
    frame.putInt(end, TransferFormat.crc(chunk, 0, end));
    buffer.clear();
    return chunk;
  }
}
