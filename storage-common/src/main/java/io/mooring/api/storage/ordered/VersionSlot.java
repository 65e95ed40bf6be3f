package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Version;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Holds one change while it is read, from the heap or from the store: the numbers are copied, the
 * bytes are borrowed from the row, the view or the cursor. Reads reuse one slot for many changes,
 * to avoid an object for each. One thread at a time.
 */
final class VersionSlot {

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0).asReadOnlyBuffer();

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

  /**
   * Whether the links still have to be taken from the row or decoded from {@link #payloadHolder}.
   */
  boolean linksPending;

  int linksOffset;
  int linksLength;

  /** The key inside the stored record; empty when the record does not contain its key. */
  ByteBuffer key = NOTHING;

  /** The borrowed bytes with the payload, and its position in them. */
  ByteBuffer payloadHolder = NOTHING;

  int payloadOffset;
  int payloadLength;

  /**
   * Checksum of a large payload, which is verified when the payload is read; otherwise {@link
   * #UNCHECKED}.
   */
  long payloadCrc = UNCHECKED;

  static final long UNCHECKED = -1;

  /** Whether the payload is not here, but in the history; see {@link StoreReads#fetchPayload}. */
  boolean reference;

  /** The heap row in this slot; null when it holds stored bytes. */
  @Nullable Row row;

  boolean tombstone() {
    return version == 0;
  }

  /** Puts a heap row into the slot. */
  void show(Row shown) {
    row = shown;
    reference = false;
    linksPending = true;
    main = shown.main;
    sub = shown.sub;
    createRevision = shown.createRevision;
    version = shown.version;
    leaseId = shown.leaseId;
    payloadLength = shown.payloadLength;
    payloadCrc = UNCHECKED;
  }

  /** Copies the links of the row. Only reads of old revisions need them. */
  void takeLinks(Links links) {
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

  /** A read-only, borrowed view of the payload with a verified checksum. */
  ByteBuffer payload(RecordCodec codec) {
    Row shown = row;
    return shown != null ? shown.payloadView() : narrow(payloadHolder.asReadOnlyBuffer(), codec);
  }

  /**
   * Like {@link #payload}, but may return the record's own buffer, with its position and limit
   * moved. A list then allocates nothing for a row.
   */
  ByteBuffer payloadInPlace(RecordCodec codec) {
    return row == null && payloadHolder.isReadOnly()
        ? narrow(payloadHolder, codec)
        : payload(codec);
  }

  private ByteBuffer narrow(ByteBuffer payload, RecordCodec codec) {
    if (reference) {
      throw codec.damaged("at revision " + main + "." + sub + " is missing its value", null);
    }
    payload.limit(payloadOffset + payloadLength).position(payloadOffset);
    if (payloadCrc != UNCHECKED) {
      codec.checkPayload(payload, payloadCrc);
    }
    return payload;
  }

  /** Copies the payload, so that the slot does not depend on borrowed bytes any more. */
  void detach(RecordCodec codec) {
    if (row == null) {
      RecordCodec.decodeLinks(this);
      payloadHolder = ByteBuffer.wrap(Buffers.toArray(payload(codec)));
      payloadOffset = 0;
      payloadCrc = UNCHECKED;
    }
  }

  /** The change as a heap row. */
  Row toRow(byte[] rowKey, boolean withPayload, boolean deadBefore, RecordCodec codec) {
    Row shown = row;
    if (shown != null) {
      return shown;
    }
    byte[] payload = withPayload ? Buffers.toArray(payload(codec)) : null;
    return new Row(described(rowKey, payload), payloadLength, links(), deadBefore);
  }

  /** The change as a heap row without payload and links. */
  Row description(byte[] rowKey, boolean deadBefore) {
    return new Row(described(rowKey, null), payloadLength, null, deadBefore);
  }

  /** The change as a version for the caller of the engine; it must not be a tombstone. */
  Version toVersion(byte[] versionKey, boolean withPayload, RecordCodec codec) {
    Row shown = row;
    if (shown != null && (!withPayload || shown.hasPayload())) {
      return shown.toVersion(withPayload);
    }
    byte[] payload = withPayload ? Buffers.toArray(payload(codec)) : null;
    return described(versionKey, payload);
  }

  private Version described(byte[] versionKey, byte @Nullable [] payload) {
    return new Version(versionKey, createRevision, main, sub, version, leaseId, payload);
  }

  /** The links as an object. */
  Links links() {
    RecordCodec.decodeLinks(this);
    if (previousMain == 0) {
      return Links.NONE;
    }
    long[] copy = Arrays.copyOf(ancestors, ancestorLongs);
    return new Links(previousMain, previousSub, previousBytes, level, copy);
  }
}
