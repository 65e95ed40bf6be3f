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
 * An append-only buffer that encodes protobuf messages for the wire. It grows by whole chunks, so
 * growing copies nothing, and no array is larger than {@link #CHUNK_BYTES} unless a single value
 * is. A buffer for a large reply may take its further chunks from a {@link ChunkPool}.
 *
 * <p>Confined to one thread at a time: a thread that hands the buffer over must not write any more.
 */
public final class WireBuffer {

  /** Size of the chunks of a large buffer. */
  public static final int CHUNK_BYTES = 64 << 10;

  private static final int VARINT = 0;
  private static final int LENGTH_DELIMITED = 2;
  private static final int MAX_VARINT_BYTES = 10;

  private static final byte[] NO_CHUNK = {};

  private @Nullable ChunkPool pool;
  private final List<ByteBuffer> full = new ArrayList<>();
  private int fullBytes;

  /** The current chunk, if it is on the heap. */
  private byte[] chunk;

  /** The current chunk, if it is from the pool. Its position stays at 0. */
  private @Nullable ByteBuffer lent;

  /** Bytes written to the current chunk, of either kind. */
  private int used;

  /** All chunks from the pool. */
  private List<ByteBuffer> borrowed = List.of();

  /** Creates a buffer. An estimate of the final size avoids a second chunk; it may be wrong. */
  public WireBuffer(int firstChunkBytes) {
    this(firstChunkBytes, null);
  }

  /**
   * Creates a buffer.
   *
   * @param pool has the chunks after the first; null for the heap. The owner calls {@link #recycle}
   *     or {@link #forget} in the end
   */
  public WireBuffer(int firstChunkBytes, @Nullable ChunkPool pool) {
    this.pool = pool;
    chunk = new byte[Math.max(firstChunkBytes, MAX_VARINT_BYTES)];
  }

  /** Returns the number of bytes written so far. */
  public int size() {
    return fullBytes + used;
  }

  /** Adds a varint field; zero is left out, as proto3 does. */
  public void int64Field(int number, long value) {
    if (value != 0) {
      varint((long) number << 3 | VARINT);
      varint(value);
    }
  }

  /** Adds a bool field; false is left out. */
  public void boolField(int number, boolean value) {
    int64Field(number, value ? 1 : 0);
  }

  /** Starts a length-delimited field; the caller then adds exactly {@code byteCount} bytes. */
  public void delimited(int number, int byteCount) {
    varint((long) number << 3 | LENGTH_DELIMITED);
    varint(byteCount);
  }

  /** Adds a length-delimited field. The bytes are copied; the source's position is unchanged. */
  public void bytesField(int number, ByteBuffer source) {
    int length = source.remaining();
    ByteBuffer to = lent;
    if (to != null && CHUNK_BYTES - used - 2 * MAX_VARINT_BYTES >= length) {
      // Nearly every key-value of a large list takes this path, which checks the room only once.
      int at = putVarint(to, putVarint(to, used, (long) number << 3 | LENGTH_DELIMITED), length);
      to.put(at, source, source.position(), length);
      used = at + length;
    } else {
      delimited(number, length);
      bytes(source);
    }
  }

  /** Adds a length-delimited field. The bytes are copied. */
  public void bytesField(int number, byte[] source) {
    delimited(number, source.length);
    bytes(source, 0, source.length);
  }

  /** Adds an unsigned varint. */
  public void varint(long value) {
    ensure(MAX_VARINT_BYTES);
    if (lent == null) {
      used = putVarint(chunk, used, value);
    } else {
      used = putVarint(lent, used, value);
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
   * Writes an unsigned varint into an array that has room for it.
   *
   * @return index after its last byte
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
  public void bytes(ByteBuffer source) {
    int from = source.position();
    int to = source.limit();
    while (pool != null && to - from > room()) { // fills each chunk to its end
      int part = room();
      copy(source, from, part);
      from += part;
      ensure(1);
    }
    ensure(to - from);
    copy(source, from, to - from);
  }

  private void copy(ByteBuffer source, int from, int length) {
    if (lent == null) {
      source.get(from, chunk, used, length);
    } else {
      lent.put(used, source, from, length);
    }
    used += length;
  }

  /** Adds bytes without a tag or length. */
  public void bytes(byte[] source, int from, int length) {
    ensure(length);
    if (lent == null) {
      System.arraycopy(source, from, chunk, used, length);
    } else {
      lent.put(used, source, from, length);
    }
    used += length;
  }

  /** Adds the fields of a message, without a tag or length. */
  public void message(MessageLite message) {
    int length = message.getSerializedSize();
    ensure(length);
    if (lent != null) {
      bytes(message.toByteArray(), 0, length);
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
  public void take(WireBuffer other) {
    seal();
    full.addAll(other.full);
    fullBytes = Math.addExact(fullBytes, other.fullBytes);
    chunk = other.chunk;
    used = other.used;
    lent = other.lent;
    pool = pool == null ? other.pool : pool;
    borrow(other.borrowed);
    other.borrowed = List.of();
  }

  /** Returns the chunks in order, without copying them; nothing may be added afterwards. */
  public List<ByteBuffer> chunks() {
    List<ByteBuffer> all = new ArrayList<>(full.size() + 1);
    for (ByteBuffer done : full) {
      all.add(done.duplicate());
    }
    if (used > 0) {
      all.add(written());
    }
    return all;
  }

  /** Returns the array that begins with all the bytes, or null if they are in several chunks. */
  public byte @Nullable [] onlyChunk() {
    return fullBytes == 0 && lent == null ? chunk : null;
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

  /** Returns the encoded size of a varint field with a number below 16; 0 when the value is 0. */
  public static int int64FieldSize(long value) {
    return value == 0 ? 0 : 1 + varintSize(value);
  }

  /** Whether the buffer has chunks of a pool. */
  public boolean hasBorrowed() {
    return !borrowed.isEmpty();
  }

  /** Returns the chunks to their pool, which lends them again. The bytes are lost. */
  public void recycle() {
    if (pool != null) {
      borrowed.forEach(pool::giveBack);
      borrowed = List.of();
    }
  }

  /**
   * Leaves the chunks to the garbage collector, because a connection may still read them. No effect
   * after {@link #recycle}.
   */
  public void forget() {
    if (pool != null) {
      borrowed.forEach(pool::forget);
      borrowed = List.of();
    }
  }

  /** Makes room for bytes that belong together, in this chunk or a new one. */
  private void ensure(int byteCount) {
    if (room() >= byteCount) {
      return;
    }
    seal();
    lent = pool == null || byteCount > CHUNK_BYTES ? null : pool.take();
    if (lent == null) {
      // A transaction has a small buffer per operation, which must not jump to a whole chunk.
      int doubled = (int) Math.min(CHUNK_BYTES, 2 * ((long) fullBytes + byteCount));
      chunk = new byte[Math.max(doubled, byteCount)];
    } else {
      chunk = NO_CHUNK;
      borrow(List.of(lent));
    }
  }

  private int room() {
    return (lent == null ? chunk.length : CHUNK_BYTES) - used;
  }

  /** Returns the written part of the current chunk. */
  private ByteBuffer written() {
    return lent == null ? ByteBuffer.wrap(chunk, 0, used) : lent.slice(0, used);
  }

  private void borrow(List<ByteBuffer> chunks) {
    if (!chunks.isEmpty()) {
      borrowed = borrowed.isEmpty() ? new ArrayList<>() : borrowed;
      borrowed.addAll(chunks);
    }
  }

  private void seal() {
    if (used > 0) {
      full.add(written());
      fullBytes = Math.addExact(fullBytes, used);
      used = 0;
    }
    lent = null;
  }
}
