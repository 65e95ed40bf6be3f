package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineException;
import java.nio.ByteBuffer;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the stored form of a change, which is the same in {@code history}, {@code
 * base}, {@code latest} and {@code dead}. Numbers are varints unless a width in bytes is given.
 *
 * <pre>
 *   | crc 4 | form 1 | main 8 | create 8 | sub | version | lease 8 if LEASE
 *   | links length | links | key length | key | payload length | payload crc 4 if LARGE | payload |
 *
 *   links: (main - previous main) + 1, or 0 | previous sub | previous bytes | level
 *          | per ancestor, to the end: main - its main, its sub, its level
 * </pre>
 *
 * <p>LEASE, LARGE and REFERENCE are flags in {@code form}. A REFERENCE record in {@code latest}
 * ends after the payload length, and its payload is in {@code history} under the same revision. It
 * also replaces the two fixed-width revisions with the varints main and (main - create).
 *
 * <p>Links are decoded only when a read follows them, so listing the newest versions skips them.
 *
 * <p>A record contains the user key only if its store row has a different key; otherwise the key
 * length is 0. The checksum (CRC32C) covers first the store row's key, if the record contains no
 * key, and then everything from {@code form} to the end. A LARGE payload is excluded and has its
 * own checksum, which is verified when the payload is read. Counting keys therefore never touches
 * the pages of large payloads.
 *
 * <p>A codec owns the buffer that it encodes into. Not thread-safe.
 */
final class RecordCodec {

  /** Payloads longer than this have their own checksum. */
  static final int LARGE_PAYLOAD_BYTES = 1024;

  private static final int FORM_LEASE = 1;
  private static final int FORM_LARGE = 2;
  private static final int FORM_REFERENCE = 4;
  private static final int FORM_KNOWN = FORM_LEASE | FORM_LARGE | FORM_REFERENCE;

  private static final int FORM_OFFSET = Integer.BYTES;
  private static final int MAIN_OFFSET = FORM_OFFSET + 1;
  private static final int CREATE_OFFSET = MAIN_OFFSET + Long.BYTES;
  private static final int SUB_OFFSET = CREATE_OFFSET + Long.BYTES;

  /** Maximum size of a record, excluding its key, payload and links. */
  private static final int MAX_FIXED_BYTES = 4 + 1 + 8 + 4 + 7 * ByteCursor.MAX_VARINT_BYTES;

  private static final int MAX_LINK_HEADER_BYTES = 40;
  private static final int MAX_ANCESTOR_BYTES = 30;
  private static final int MIN_BUFFER_BYTES = 4096;

  private final String storeName;
  private final CRC32C crc = new CRC32C();

  /** The record being encoded, up to but excluding its payload. */
  private final ByteCursor head = new ByteCursor();

  private final ByteCursor linksBlock = new ByteCursor();

  /**
   * Replaced by a direct buffer on first use. Readers never encode, so their codecs use no direct
   * memory.
   */
  private ByteBuffer out = ByteBuffer.allocate(0);

  /** The decoder's position in the record. */
  private int decodeOffset;

  /**
   * @param storeName the store's name, for corruption messages
   */
  RecordCodec(String storeName) {
    this.storeName = storeName;
  }

  /**
   * Verifies a change's in-memory checksum and encodes the change.
   *
   * @param keyInside whether the record includes the key
   * @param prefixBytes the number of bytes to reserve before the record, for the caller to fill
   * @return a direct buffer, valid until the next call
   */
  ByteBuffer encode(Row row, boolean keyInside, int prefixBytes) {
    row.verify();
    return row.slab == null
        ? encodeFromHeap(row, keyInside, prefixBytes)
        : encodeFromSlab(row, row.slab, keyInside, prefixBytes);
  }

  /** Encodes a newly created change, including its key. The buffer is valid until the next call. */
  ByteBuffer encodeNew(Row row) {
    return encodeFromHeap(row, true, 0);
  }

  private ByteBuffer encodeFromHeap(Row row, boolean keyInside, int prefixBytes) {
    byte[] payload = row.hasPayload() ? row.unverifiedPayload() : Row.NO_BYTES;
    boolean large = payload.length > LARGE_PAYLOAD_BYTES;
    Links links = row.links();
    int keyLength = keyInside ? row.key.length : 0;
    head.beginWriting(MAX_FIXED_BYTES + maxBytesOf(links) + keyLength).position = FORM_OFFSET;
    head.putByte((row.leaseId != 0 ? FORM_LEASE : 0) | (large ? FORM_LARGE : 0));
    head.putLong(row.main);
    head.putLong(row.createRevision);
    encodeMetadata(row, links);
    head.putVarint(keyLength);
    head.putBytes(row.key, keyLength);
    head.putVarint(payload.length);
    if (large) {
      crc.reset();
      crc.update(payload);
      head.putInt((int) crc.getValue());
    }
    ByteBuffer to = buffer(prefixBytes + head.position + payload.length).position(prefixBytes);
    to.put(head.bytes, 0, head.position).put(payload).flip();
    beginChecksum(keyInside ? Row.NO_BYTES : row.key);
    if (!large) {
      crc.update(payload);
    }
    return to.putInt(prefixBytes, (int) crc.getValue());
  }

  /**
   * Encodes a version for {@code latest} without its key and payload. The buffer is valid until the
   * next call.
   */
  ByteBuffer encodeReference(Row row) {
    SlabAllocator.Slab slab = row.slab;
    int maxMetadataBytes = slab == null ? maxBytesOf(row.links()) : keyLengthAt(row);
    head.beginWriting(MAX_FIXED_BYTES + maxMetadataBytes).position = FORM_OFFSET;
    head.putByte(FORM_REFERENCE | (row.leaseId != 0 ? FORM_LEASE : 0));
    head.putVarint(row.main);
    head.putVarint(row.main - row.createRevision);
    if (slab == null) {
      encodeMetadata(row, row.links());
    } else {
      copyToHead(slab, row.recordOffset + SUB_OFFSET, keyLengthAt(row) - SUB_OFFSET);
    }
    head.putVarint(0);
    head.putVarint(row.payloadLength);
    beginChecksum(row.key);
    ByteBuffer to = buffer(head.position).put(head.bytes, 0, head.position).flip();
    return to.putInt(0, (int) crc.getValue());
  }

  private void encodeMetadata(Row row, Links links) {
    head.putVarint(row.sub);
    head.putVarint(row.version);
    if (row.leaseId != 0) {
      head.putLong(row.leaseId);
    }
    encodeLinks(row.main, links);
  }

  /** Starts a record's checksum with its store row's key, if any, followed by {@link #head}. */
  private void beginChecksum(byte[] rowKey) {
    crc.reset();
    crc.update(rowKey);
    crc.update(head.bytes, FORM_OFFSET, head.position - FORM_OFFSET);
  }

  /**
   * Copies a row's record out of its slab. The slab's record always includes the key, so the key is
   * stripped unless {@code keyInside} is set.
   */
  private ByteBuffer encodeFromSlab(
      Row row, SlabAllocator.Slab slab, boolean keyInside, int prefixBytes) {
    ByteBuffer to = buffer(prefixBytes + row.recordLength).position(prefixBytes);
    int start = row.recordOffset;
    int end = start + row.recordLength;
    if (keyInside) {
      return copy(slab, start, end, to).flip();
    }
    int keyLengthAt = start + keyLengthAt(row);
    copy(slab, start, keyLengthAt, to).put((byte) 0);
    copy(slab, keyLengthAt + keyFieldBytes(row), end, to).flip();
    // The record's checksum does not cover a large payload, which has its own checksum.
    int uncovered = row.payloadLength > LARGE_PAYLOAD_BYTES ? row.payloadLength : 0;
    crc.reset();
    crc.update(row.key);
    int limit = to.limit();
    crc.update(to.limit(limit - uncovered).position(prefixBytes + FORM_OFFSET));
    to.limit(limit).putInt(prefixBytes, (int) crc.getValue());
    return to.position(0);
  }

  /**
   * Returns the offset of the key length, which follows the links, in a slab row's record. It
   * counts back from the end, so it does not have to read the record.
   */
  private static int keyLengthAt(Row row) {
    int payloadCrcBytes = row.payloadLength > LARGE_PAYLOAD_BYTES ? Integer.BYTES : 0;
    int payloadFieldBytes =
        ByteCursor.varintBytes(row.payloadLength) + payloadCrcBytes + row.payloadLength;
    return row.recordLength - payloadFieldBytes - keyFieldBytes(row);
  }

  private static int keyFieldBytes(Row row) {
    return ByteCursor.varintBytes(row.key.length) + row.key.length;
  }

  private void copyToHead(SlabAllocator.Slab slab, int start, int length) {
    slab.view.get(start, head.bytes, head.position, length);
    head.position += length;
  }

  private static ByteBuffer copy(SlabAllocator.Slab slab, int start, int end, ByteBuffer to) {
    to.put(to.position(), slab.view, start, end - start);
    return to.position(to.position() + end - start);
  }

  /** Returns a buffer over a record, positioned at the links length. */
  private static ByteBuffer bufferAtLinks(ByteBuffer view, int start) {
    ByteBuffer from = view.duplicate().position(start + Integer.BYTES);
    byte form = from.get();
    from.position(from.position() + 2 * Long.BYTES);
    getVarint(from);
    getVarint(from);
    return (form & FORM_LEASE) == 0 ? from : from.position(from.position() + Long.BYTES);
  }

  /** Decodes the links of a record that has already been verified. */
  static Links linksOf(ByteBuffer view, int start, long main) {
    ByteBuffer from = bufferAtLinks(view, start);
    int linksLength = (int) getVarint(from);
    if (linksLength == 0) {
      return Links.NONE;
    }
    VersionSlot slot = new VersionSlot();
    slot.main = main;
    slot.recordBuffer = view;
    slot.linksOffset = from.position();
    slot.linksLength = linksLength;
    slot.linksPending = true;
    return slot.links();
  }

  /** Decodes {@link Links#previousMain} from a record that has already been verified. */
  static long previousMainOf(ByteBuffer view, int start, long main) {
    ByteBuffer from = bufferAtLinks(view, start);
    return getVarint(from) == 0 ? 0 : main + 1 - getVarint(from);
  }

  private void encodeLinks(long main, Links links) {
    ByteCursor block = linksBlock.beginWriting(maxBytesOf(links));
    if (links.previousMain != 0) {
      block.putVarint(main - links.previousMain + 1);
      block.putVarint(links.previousSub);
      block.putVarint(links.previousBytes);
      block.putVarint(links.level);
      for (int i = 0; i < links.ancestors.length; i += 2) {
        block.putVarint(main - links.ancestors[i]);
        block.putVarint(Links.subOf(links.ancestors[i + 1]));
        block.putVarint(Links.levelOf(links.ancestors[i + 1]));
      }
    }
    head.putVarint(block.position);
    head.putBytes(block.bytes, block.position);
  }

  private static int maxBytesOf(Links links) {
    return MAX_LINK_HEADER_BYTES + links.ancestors.length / 2 * MAX_ANCESTOR_BYTES;
  }

  /**
   * Decodes and verifies a record that does not contain its key.
   *
   * @param rowKey the store row's key
   * @param record the bytes from position to limit, which the slot borrows
   */
  void decode(ByteBuffer rowKey, ByteBuffer record, VersionSlot slot) {
    decode(rowKey, record, record.position(), slot);
  }

  /** Decodes and verifies a record that contains its key. The slot borrows the record. */
  void decode(ByteBuffer record, VersionSlot slot) {
    decode(record, record, record.position(), slot);
  }

  private void decode(ByteBuffer rowKey, ByteBuffer record, int start, VersionSlot slot) {
    try {
      int storedCrc = record.getInt(start);
      int form = record.get(start + FORM_OFFSET);
      slot.row = null;
      slot.reference = (form & FORM_REFERENCE) != 0;
      if (slot.reference) {
        decodeOffset = start + MAIN_OFFSET;
        slot.main = readVarint(record);
        slot.createRevision = slot.main - readVarint(record);
      } else {
        slot.main = record.getLong(start + MAIN_OFFSET);
        slot.createRevision = record.getLong(start + CREATE_OFFSET);
        decodeOffset = start + SUB_OFFSET;
      }
      slot.sub = (int) readVarint(record);
      slot.version = readVarint(record);
      slot.leaseId = 0;
      if ((form & FORM_LEASE) != 0) {
        slot.leaseId = record.getLong(decodeOffset);
        decodeOffset += Long.BYTES;
      }
      slot.linksLength = (int) readVarint(record);
      slot.linksOffset = decodeOffset;
      slot.linksPending = true;
      decodeOffset += slot.linksLength;
      int keyLength = (int) readVarint(record);
      int keyOffset = decodeOffset;
      decodeOffset += keyLength;
      slot.payloadLength = (int) readVarint(record);
      slot.payloadCrc = VersionSlot.NO_PAYLOAD_CRC;
      if ((form & FORM_LARGE) != 0) {
        slot.payloadCrc = record.getInt(decodeOffset) & 0xffffffffL;
        decodeOffset += Integer.BYTES;
      }
      slot.recordBuffer = record;
      slot.payloadOffset = decodeOffset;
      int end = slot.payloadOffset + (slot.reference ? 0 : slot.payloadLength);
      if (end != record.limit() || (form & ~FORM_KNOWN) != 0) {
        throw corrupt("has an invalid length or format", null);
      }
      int checkedEnd = slot.payloadCrc == VersionSlot.NO_PAYLOAD_CRC ? end : slot.payloadOffset;
      verify(keyLength == 0 ? rowKey : null, record, start, checkedEnd, storedCrc);
      if (keyLength != 0) {
        slot.key = record.duplicate().limit(keyOffset + keyLength).position(keyOffset);
      }
    } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
      throw corrupt("is truncated", e);
    }
  }

  /** Reads the varint at {@link #decodeOffset} and advances past it. */
  private long readVarint(ByteBuffer from) {
    int offset = decodeOffset;
    byte first = from.get(offset);
    if (first >= 0) {
      decodeOffset = offset + 1;
      return first;
    }
    long value = first & 0x7f;
    for (int shift = 7; shift < 64; shift += 7) {
      byte next = from.get(++offset);
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        decodeOffset = offset + 1;
        return value;
      }
    }
    throw new IllegalArgumentException("varint too long");
  }

  /** Decodes the links of the change in a slot, unless they are already decoded. */
  static void decodeLinks(VersionSlot slot) {
    if (!slot.linksPending) {
      return;
    }
    slot.linksPending = false;
    Row row = slot.row;
    if (row != null) {
      slot.copyLinks(row.links());
      return;
    }
    slot.clearLinks();
    if (slot.linksLength == 0) {
      return;
    }
    ByteBuffer block = slot.recordBuffer.duplicate();
    int end = slot.linksOffset + slot.linksLength;
    block.limit(end).position(slot.linksOffset);
    slot.previousMain = slot.main + 1 - getVarint(block);
    slot.previousSub = (int) getVarint(block);
    slot.previousBytes = (int) getVarint(block);
    slot.level = (int) getVarint(block);
    while (block.position() < end) {
      long ancestorMain = slot.main - getVarint(block);
      int ancestorSub = (int) getVarint(block);
      int ancestorLevel = (int) getVarint(block);
      slot.addAncestor(ancestorMain, Links.pack(ancestorSub, ancestorLevel));
    }
  }

  private void verify(
      @Nullable ByteBuffer rowKey, ByteBuffer record, int start, int checkedEnd, int storedCrc) {
    crc.reset();
    if (rowKey != null) {
      int keyStart = rowKey.position();
      crc.update(rowKey);
      rowKey.position(keyStart);
    }
    int limit = record.limit();
    crc.update(record.limit(checkedEnd).position(start + FORM_OFFSET));
    record.limit(limit).position(start);
    if ((int) crc.getValue() != storedCrc) {
      throw corrupt("does not match its checksum", null);
    }
  }

  /** Verifies a large payload's checksum. Leaves the buffer's position unchanged. */
  void checkPayload(ByteBuffer payload, long expected) {
    int start = payload.position();
    crc.reset();
    crc.update(payload);
    payload.position(start);
    if (crc.getValue() != expected) {
      throw corrupt("has a payload that does not match its checksum", null);
    }
  }

  int checksum(byte[] key, byte[] value) {
    crc.reset();
    crc.update(key);
    crc.update(value);
    return (int) crc.getValue();
  }

  /**
   * Returns the codec's direct buffer, cleared and with at least this capacity. The caller only
   * borrows it.
   */
  ByteBuffer buffer(int bytes) {
    if (out.capacity() < bytes) {
      int doubled = Math.max(MIN_BUFFER_BYTES, out.capacity() * 2);
      out = ByteBuffer.allocateDirect(Math.max(bytes, doubled));
    }
    return out.clear();
  }

  EngineException corrupt(String detail, @Nullable Throwable cause) {
    return new EngineException(
        EngineException.Kind.CORRUPT, "a record in " + storeName + " " + detail, cause);
  }

  private static long getVarint(ByteBuffer from) {
    byte first = from.get();
    if (first >= 0) {
      return first;
    }
    long value = first & 0x7f;
    for (int shift = 7; shift < 64; shift += 7) {
      byte next = from.get();
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw new IllegalArgumentException("varint too long");
  }

  /** Pools codecs and their buffers for reuse by readers. Thread-safe. */
  static final class Pool {

    private static final int CAPACITY = 64;

    private final String storeName;
    private final ArrayBlockingQueue<RecordCodec> free = new ArrayBlockingQueue<>(CAPACITY);

    Pool(String storeName) {
      this.storeName = storeName;
    }

    RecordCodec take() {
      RecordCodec kept = free.poll();
      return kept == null ? new RecordCodec(storeName) : kept;
    }

    /** Returns a codec to the pool, or discards it if the pool is full. */
    void release(RecordCodec codec) {
      free.offer(codec);
    }
  }
}
