package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Version;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A mutable holder for the change being read, whether from the heap or the store. Numbers are
 * copied into it, while bytes are borrowed from the row, view or cursor. Reads reuse one slot to
 * avoid allocating an object per change. Not thread-safe.
 */
final class VersionSlot {

  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0).asReadOnlyBuffer();

  long main;
  int sub;
  long createRevision;
  long version;
  long leaseId;

  // Valid after RecordCodec.decodeLinks.
  long previousMain;
  int previousSub;
  int previousBytes;
  int level;

  /** Pairs as in {@link Links#ancestors}; the first {@link #ancestorLongs} elements are valid. */
  long[] ancestors = Links.NONE.ancestors;

  int ancestorLongs;

  /** Whether the links have yet to be copied from the row or decoded from {@link #recordBuffer}. */
  boolean linksPending;

  int linksOffset;
  int linksLength;

  /** The key inside the stored record. Set only by records that contain their key. */
  ByteBuffer key = EMPTY;

  /** The borrowed buffer that contains the payload, and the payload's location in it. */
  ByteBuffer recordBuffer = EMPTY;

  int payloadOffset;
  int payloadLength;

  /**
   * The checksum of a large payload, which is verified when the payload is read, or {@link
   * #NO_PAYLOAD_CRC} for other payloads.
   */
  long payloadCrc = NO_PAYLOAD_CRC;

  static final long NO_PAYLOAD_CRC = -1;

  /**
   * Whether the record only refers to a payload in the history; see {@link
   * StoreReader#fetchPayload}.
   */
  boolean reference;

  /** The heap row in this slot, or null if the slot holds a stored record. */
  @Nullable Row row;

  boolean tombstone() {
    return version == 0;
  }

  /** Loads a heap row into the slot. */
  void load(Row heapRow) {
    row = heapRow;
    reference = false;
    linksPending = true;
    main = heapRow.main;
    sub = heapRow.sub;
    createRevision = heapRow.createRevision;
    version = heapRow.version;
    leaseId = heapRow.leaseId;
    payloadLength = heapRow.payloadLength;
    payloadCrc = NO_PAYLOAD_CRC;
  }

  /** Copies the given links into the slot. Only historical reads need them. */
  void copyLinks(Links links) {
    previousMain = links.previousMain;
    previousSub = links.previousSub;
    previousBytes = links.previousBytes;
    level = links.level;
    ancestorLongs = links.ancestors.length;
    if (ancestors.length < ancestorLongs) {
      ancestors = new long[ancestorLongs];
    }
    System.arraycopy(links.ancestors, 0, ancestors, 0, ancestorLongs);
  }

  void clearLinks() {
    previousMain = 0;
    previousSub = 0;
    previousBytes = 0;
    level = 1;
    ancestorLongs = 0;
  }

  void addAncestor(long ancestorMain, long packed) {
    if (ancestorLongs == ancestors.length) {
      ancestors = Arrays.copyOf(ancestors, Math.max(8, ancestors.length * 2));
    }
    ancestors[ancestorLongs++] = ancestorMain;
    ancestors[ancestorLongs++] = packed;
  }

  /** Verifies the payload's checksum and returns a borrowed, read-only view of it. */
  ByteBuffer payload(RecordCodec codec) {
    Row heapRow = row;
    return heapRow != null ? heapRow.payloadView() : narrow(recordBuffer.asReadOnlyBuffer(), codec);
  }

  /**
   * Like {@link #payload}, but may return the record's own buffer with its position and limit
   * adjusted, which saves a range read one allocation per row.
   */
  ByteBuffer payloadInPlace(RecordCodec codec) {
    return row == null && recordBuffer.isReadOnly() ? narrow(recordBuffer, codec) : payload(codec);
  }

  private ByteBuffer narrow(ByteBuffer payload, RecordCodec codec) {
    if (reference) {
      throw codec.corrupt("at revision " + main + "." + sub + " is missing its value", null);
    }
    payload.limit(payloadOffset + payloadLength).position(payloadOffset);
    if (payloadCrc != NO_PAYLOAD_CRC) {
      codec.checkPayload(payload, payloadCrc);
    }
    return payload;
  }

  /** Copies the payload, so that the slot no longer depends on borrowed bytes. */
  void detach(RecordCodec codec) {
    if (row == null) {
      RecordCodec.decodeLinks(this);
      recordBuffer = ByteBuffer.wrap(Buffers.toArray(payload(codec)));
      payloadOffset = 0;
      payloadCrc = NO_PAYLOAD_CRC;
    }
  }

  /** Returns the change as a heap row. */
  Row toRow(byte[] rowKey, boolean withPayload, boolean mayHaveStoredTombstone, RecordCodec codec) {
    Row heapRow = row;
    if (heapRow != null) {
      return heapRow;
    }
    byte[] payload = withPayload ? Buffers.toArray(payload(codec)) : null;
    return new Row(newVersion(rowKey, payload), payloadLength, links(), mayHaveStoredTombstone);
  }

  /** Returns the change as a heap row without its payload and links. */
  Row toMetadataRow(byte[] rowKey, boolean mayHaveStoredTombstone) {
    return new Row(newVersion(rowKey, null), payloadLength, null, mayHaveStoredTombstone);
  }

  /**
   * Converts the change to a {@link Version} for the engine's caller. The change must not be a
   * tombstone.
   */
  Version toVersion(byte[] versionKey, boolean withPayload, RecordCodec codec) {
    Row heapRow = row;
    if (heapRow != null && (!withPayload || heapRow.hasPayload())) {
      return heapRow.toVersion(withPayload);
    }
    byte[] payload = withPayload ? Buffers.toArray(payload(codec)) : null;
    return newVersion(versionKey, payload);
  }

  private Version newVersion(byte[] versionKey, byte @Nullable [] payload) {
    return new Version(versionKey, createRevision, main, sub, version, leaseId, payload);
  }

  /** Decodes the links and returns a copy of them. */
  Links links() {
    RecordCodec.decodeLinks(this);
    if (previousMain == 0) {
      return Links.NONE;
    }
    long[] copy = Arrays.copyOf(ancestors, ancestorLongs);
    return new Links(previousMain, previousSub, previousBytes, level, copy);
  }
}
