package io.mooring.base;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An append-only buffer for encoding protobuf messages. It grows by adding chunks, so growth never
 * copies data, and no array exceeds {@link #CHUNK_BYTES} unless a single value does. A buffer for a
 * large response may take its additional chunks from a {@link ChunkPool}.
 *
 * <p>Confined to one thread at a time: a thread must not write to the buffer after handing it off.
 */
public final class WireBuffer {

  /** The chunk size for large buffers. */
  public static final int CHUNK_BYTES = 64 << 10;

  private static final int VARINT = 0;
  private static final int LENGTH_DELIMITED = 2;
  private static final int MAX_VARINT_BYTES = 10;

  private static final byte[] NO_CHUNK = {};

  private @Nullable ChunkPool pool;
  private final List<ByteBuffer> sealedChunks = new ArrayList<>();
  private int sealedBytes;

  /** The current chunk, if it is on the heap. */
  private byte[] chunk;

  /** The current chunk, if it is from the pool. Its position stays at 0. */
  private @Nullable ByteBuffer pooledChunk;

  /** Bytes written to the current chunk, of either kind. */
  private int used;

  /** All chunks borrowed from the pool. */
  private List<ByteBuffer> borrowed = List.of();

  /**
   * Creates a buffer. A good estimate of the final size avoids a second chunk, but any estimate
   * works.
   */
  public WireBuffer(int firstChunkBytes) {
    this(firstChunkBytes, null);
  }

  /**
   * Creates a buffer.
   *
   * @param pool supplies the chunks after the first, or null to use the heap. With a pool, the
   *     owner must eventually call {@link #recycle} or {@link #abandon}
   */
  public WireBuffer(int firstChunkBytes, @Nullable ChunkPool pool) {
    this.pool = pool;
    chunk = new byte[Math.max(firstChunkBytes, MAX_VARINT_BYTES)];
  }

  /** Returns the number of bytes written so far. */
  public int size() {
    return sealedBytes + used;
  }

  /** Appends a varint field. Zero is omitted, as in proto3. */
  public void writeInt64Field(int fieldNumber, long value) {
    if (value != 0) {
      writeVarint((long) fieldNumber << 3 | VARINT);
      writeVarint(value);
    }
  }

  /** Appends a bool field. False is omitted. */
  public void writeBoolField(int fieldNumber, boolean value) {
    writeInt64Field(fieldNumber, value ? 1 : 0);
  }

  /** Starts a length-delimited field; the caller then adds exactly {@code byteCount} bytes. */
  public void beginDelimitedField(int fieldNumber, int byteCount) {
    writeVarint((long) fieldNumber << 3 | LENGTH_DELIMITED);
    writeVarint(byteCount);
  }

  /** Adds a length-delimited field. The bytes are copied; the source's position is unchanged. */
  public void writeBytesField(int fieldNumber, ByteBuffer source) {
    int length = source.remaining();
    ByteBuffer to = pooledChunk;
    if (to != null && CHUNK_BYTES - used - 2 * MAX_VARINT_BYTES >= length) {
      // Fast path for nearly every key-value in a large list, with a single capacity check.
      int at =
          putVarint(to, putVarint(to, used, (long) fieldNumber << 3 | LENGTH_DELIMITED), length);
      to.put(at, source, source.position(), length);
      used = at + length;
    } else {
      beginDelimitedField(fieldNumber, length);
      writeBytes(source);
    }
  }

  /** Adds a length-delimited field. The bytes are copied. */
  public void writeBytesField(int fieldNumber, byte[] source) {
    beginDelimitedField(fieldNumber, source.length);
    writeBytes(source, 0, source.length);
  }

  /** Adds an unsigned varint. */
  public void writeVarint(long value) {
    ensureRoom(MAX_VARINT_BYTES);
    if (pooledChunk == null) {
      used = putVarint(chunk, used, value);
    } else {
      used = putVarint(pooledChunk, used, value);
    }
  }

  private static int putVarint(ByteBuffer to, int from, long value) {
    int at = from;
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      to.put(at++, (byte) (rest | 0x80));
      rest >>>= 7;
    }
    to.put(at++, (byte) rest);
    return at;
  }

  /**
   * Writes an unsigned varint to an array, which must have room for it.
   *
   * @return the index after the last byte written
   */
  public static int putVarint(byte[] to, int from, long value) {
    int at = from;
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      to[at++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    to[at++] = (byte) rest;
    return at;
  }

  /** Adds bytes without a tag or length; the source's position is unchanged. */
  public void writeBytes(ByteBuffer source) {
    int from = source.position();
    int to = source.limit();
    while (pool != null && to - from > room()) { // fills each chunk to its end
      int part = room();
      copy(source, from, part);
      from += part;
      ensureRoom(1);
    }
    ensureRoom(to - from);
    copy(source, from, to - from);
  }

  private void copy(ByteBuffer source, int from, int length) {
    if (pooledChunk == null) {
      source.get(from, chunk, used, length);
    } else {
      pooledChunk.put(used, source, from, length);
    }
    used += length;
  }

  /** Adds bytes without a tag or length. */
  public void writeBytes(byte[] source, int from, int length) {
    ensureRoom(length);
    if (pooledChunk == null) {
      System.arraycopy(source, from, chunk, used, length);
    } else {
      pooledChunk.put(used, source, from, length);
    }
    used += length;
  }

  /** Adds the fields of a message, without a tag or length. */
  public void writeMessage(MessageLite message) {
    int length = message.getSerializedSize();
    ensureRoom(length);
    if (pooledChunk != null) {
      writeBytes(message.toByteArray(), 0, length);
      return;
    }
    CodedOutputStream out = CodedOutputStream.newInstance(chunk, used, length);
    try {
      message.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException("writing to an array failed", e);
    }
    out.checkNoSpaceLeft();
    used += length;
  }

  /** Moves all bytes of another buffer to the end of this one, without copying them. */
  public void transferFrom(WireBuffer other) {
    seal();
    sealedChunks.addAll(other.sealedChunks);
    sealedBytes = Math.addExact(sealedBytes, other.sealedBytes);
    chunk = other.chunk;
    used = other.used;
    pooledChunk = other.pooledChunk;
    pool = pool == null ? other.pool : pool;
    trackBorrowed(other.borrowed);
    other.borrowed = List.of();
  }

  /** Returns the chunks in order, without copying. Nothing may be appended afterward. */
  public List<ByteBuffer> chunks() {
    List<ByteBuffer> all = new ArrayList<>(sealedChunks.size() + 1);
    for (ByteBuffer done : sealedChunks) {
      all.add(done.duplicate());
    }
    if (used > 0) {
      all.add(writtenSlice());
    }
    return all;
  }

  /**
   * Returns the backing array if all the bytes are at the start of a single heap chunk, otherwise
   * null.
   */
  public byte @Nullable [] onlyChunk() {
    return sealedBytes == 0 && pooledChunk == null ? chunk : null;
  }

  /** Returns a copy of all bytes in one array. */
  public byte[] toByteArray() {
    byte[] all = new byte[size()];
    int at = 0;
    for (ByteBuffer part : chunks()) {
      int length = part.remaining();
      part.get(all, at, length);
      at += length;
    }
    return all;
  }

  /** Returns the encoded size of a varint. */
  public static int varintSize(long value) {
    return (63 - Long.numberOfLeadingZeros(value | 1)) / 7 + 1;
  }

  /**
   * Returns the encoded size of a varint field whose field number is below 16, or 0 if the value is
   * 0.
   */
  public static int int64FieldSize(long value) {
    return value == 0 ? 0 : 1 + varintSize(value);
  }

  /** Returns whether the buffer holds any pooled chunks. */
  public boolean hasPooledChunks() {
    return !borrowed.isEmpty();
  }

  /** Returns the borrowed chunks to the pool for reuse. The buffer's contents become invalid. */
  public void recycle() {
    if (pool != null) {
      borrowed.forEach(pool::release);
      borrowed = List.of();
    }
  }

  /**
   * Abandons the borrowed chunks to the garbage collector, for when a connection may still be
   * reading them. Has no effect after {@link #recycle}.
   */
  public void abandon() {
    if (pool != null) {
      borrowed.forEach(pool::abandon);
      borrowed = List.of();
    }
  }

  /** Ensures {@code byteCount} contiguous bytes of space, starting a new chunk if necessary. */
  private void ensureRoom(int byteCount) {
    if (room() >= byteCount) {
      return;
    }
    seal();
    pooledChunk = pool == null || byteCount > CHUNK_BYTES ? null : pool.take();
    if (pooledChunk == null) {
      // Grow gradually: a transaction has one small buffer per operation, and these must not jump
      // to a full chunk.
      int doubled = (int) Math.min(CHUNK_BYTES, 2 * ((long) sealedBytes + byteCount));
      chunk = new byte[Math.max(doubled, byteCount)];
    } else {
      chunk = NO_CHUNK;
      trackBorrowed(List.of(pooledChunk));
    }
  }

  private int room() {
    return (pooledChunk == null ? chunk.length : CHUNK_BYTES) - used;
  }

  /** Returns the written part of the current chunk. */
  private ByteBuffer writtenSlice() {
    return pooledChunk == null ? ByteBuffer.wrap(chunk, 0, used) : pooledChunk.slice(0, used);
  }

  private void trackBorrowed(List<ByteBuffer> chunks) {
    if (!chunks.isEmpty()) {
      borrowed = borrowed.isEmpty() ? new ArrayList<>() : borrowed;
      borrowed.addAll(chunks);
    }
  }

  private void seal() {
    if (used > 0) {
      sealedChunks.add(writtenSlice());
      sealedBytes = Math.addExact(sealedBytes, used);
      used = 0;
    }
    pooledChunk = null;
  }
}
