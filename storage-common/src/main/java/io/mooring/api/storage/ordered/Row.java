package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Version;
import io.mooring.api.storage.heap.HeapRow;
import io.mooring.api.storage.heap.RowChecksum;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An on-heap change to a key. It is immutable except for {@link #replaced} and {@link #settled},
 * which the writer thread uses.
 *
 * <p>The payload and links are either objects that the row references, or part of its encoded
 * record in a {@link SlabAllocator.Slab}. A row in a slab may be used only by the apply thread, the
 * writer thread, and readers of a heap state that contains the row. Once they are done with the
 * row, its memory is reused.
 */
final class Row extends HeapRow {

  static final byte[] NO_BYTES = {};

  /** Estimated heap size of a row without its key and payload. */
  private static final int OVERHEAD_BYTES = 160;

  final int payloadLength;

  /** Null if the row is in a slab, or if only the version's metadata was read. */
  private final byte @Nullable [] payload;

  /** See {@link RowChecksum}. Meaningless if the row has no payload. */
  private final int checksum;

  /** Null if the links must be decoded from the slab. */
  private final @Nullable Links links;

  final SlabAllocator.@Nullable Slab slab;

  /**
   * Offset of the encoded record in the slab. The record includes the key and ends with the
   * payload.
   */
  final int recordOffset;

  final int recordLength;

  /**
   * Whether the store may contain a tombstone for this key, which must be deleted when this row is
   * merged.
   */
  final boolean mayHaveStoredTombstone;

  /**
   * The change that this one replaced in the overlay. Cleared once this change is in the history.
   * The apply thread sets it before publishing the row, and the writer thread uses it afterward.
   */
  @Nullable Row replaced;

  /**
   * Whether this change has been merged, or superseded by a later change in the history. Writer
   * thread only.
   */
  boolean settled;

  /**
   * Creates a row for a version that was read or is about to be written.
   *
   * @param change the version, whose version number is 0 for a tombstone
   * @param payloadLength the payload's length, even if the payload itself was not read
   * @param links null if only the version's metadata was read
   */
  Row(Version change, int payloadLength, @Nullable Links links, boolean mayHaveStoredTombstone) {
    super(
        change.key(),
        change.modRevision(),
        change.modSub(),
        change.createRevision(),
        change.version(),
        change.leaseId());
    this.payload = change.payload();
    this.checksum = payload == null ? 0 : RowChecksum.of(key, payload);
    this.payloadLength = payloadLength;
    this.links = links;
    this.mayHaveStoredTombstone = mayHaveStoredTombstone;
    slab = null;
    recordOffset = 0;
    recordLength = 0;
  }

  private Row(Row source, SlabAllocator.Slab slab, int recordOffset, int recordLength) {
    super(
        source.key, source.main, source.sub, source.createRevision, source.version, source.leaseId);
    payloadLength = source.payloadLength;
    mayHaveStoredTombstone = source.mayHaveStoredTombstone;
    payload = null;
    links = source.links == Links.NONE ? Links.NONE : null;
    this.slab = slab;
    this.recordOffset = recordOffset;
    this.recordLength = recordLength;
    checksum = source.hasPayload() ? source.checksum : RowChecksum.of(key, payloadSlice(slab));
  }

  /** Returns a copy of this row that is backed by a record in a slab. */
  Row withSlab(SlabAllocator.Slab newSlab, int offset, int length) {
    return new Row(this, newSlab, offset, length);
  }

  boolean hasPayload() {
    return slab != null || payload != null;
  }

  /** Verifies and returns the payload, which must be present. The array must not be modified. */
  byte[] payload() {
    byte[] bytes = unverifiedPayload();
    checkChecksum(RowChecksum.of(key, bytes));
    return bytes;
  }

  /**
   * Like {@link #payload}, but skips verification. For a row that has just been created or
   * verified.
   */
  byte[] unverifiedPayload() {
    SlabAllocator.Slab from = slab;
    if (from != null) {
      byte[] copy = new byte[payloadLength];
      from.view.get(recordOffset + recordLength - payloadLength, copy);
      return copy;
    }
    byte[] own = payload;
    if (own == null) {
      throw new IllegalStateException("the row has no payload");
    }
    return own;
  }

  /**
   * Verifies the payload and returns a read-only view of it, valid for as long as the row may be
   * used.
   */
  ByteBuffer payloadView() {
    SlabAllocator.Slab from = slab;
    if (from == null) {
      return ByteBuffer.wrap(payload()).asReadOnlyBuffer();
    }
    ByteBuffer view = payloadSlice(from);
    checkChecksum(RowChecksum.of(key, view));
    return view;
  }

  /** Throws if the key or payload has been corrupted since the row was created. */
  void verify() {
    if (slab != null) {
      checkChecksum(RowChecksum.of(key, payloadSlice(slab)));
    } else if (payload != null) {
      checkChecksum(RowChecksum.of(key, payload));
    }
  }

  private ByteBuffer payloadSlice(SlabAllocator.Slab from) {
    return from.view.slice(recordOffset + recordLength - payloadLength, payloadLength);
  }

  private void checkChecksum(int found) {
    if (found != checksum) {
      throw RowChecksum.mismatch(this);
    }
  }

  /** Returns the links. For a row in a slab, they are decoded on every call. */
  Links links() {
    SlabAllocator.Slab from = slab;
    if (from != null && links == null) {
      return RecordCodec.linksOf(from.view, recordOffset, main);
    }
    Links own = links;
    if (own == null) {
      throw new IllegalStateException("the row has no links");
    }
    return own;
  }

  /**
   * Returns the main revision of the key's previous change, or 0 if there is none. Cheaper than
   * {@link #links}.
   */
  long previousMain() {
    SlabAllocator.Slab from = slab;
    return from == null || links != null
        ? links().previousMain
        : RecordCodec.previousMainOf(from.view, recordOffset, main);
  }

  /** Returns how much this row counts toward {@code EngineState.logicalBytes}. */
  int logicalBytes() {
    return key.length + payloadLength;
  }

  /** Returns how much this row counts toward heap limits. */
  int heapBytes() {
    return OVERHEAD_BYTES + key.length + (hasPayload() ? payloadLength : 0);
  }

  /**
   * Converts the row to a {@link Version} for the engine's caller. The row must not be a tombstone.
   */
  Version toVersion(boolean withPayload) {
    return new Version(
        key, createRevision, main, sub, version, leaseId, withPayload ? payload() : null);
  }
}
