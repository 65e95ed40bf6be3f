package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Version;
import io.mooring.api.storage.heap.HeapRow;
import io.mooring.api.storage.heap.RowChecksum;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A change of a key on the heap. It is immutable, except for two fields that the writer thread
 * uses.
 *
 * <p>Payload and links are either objects of the row or part of its stored record in a {@link
 * SlabAllocator.Slab}. A row in a slab may be used by the apply thread, the writer thread, and the
 * readers of a heap state that contains the row. After that the memory is reused.
 */
final class Row extends HeapRow {

  static final byte[] NO_BYTES = {};

  /** Estimated heap size of a row without its key and payload. */
  private static final int OVERHEAD_BYTES = 160;

  final int payloadLength;

  /** Null when the row is in a slab, and when only the description of the version was read. */
  private final byte @Nullable [] payload;

  /** See {@link RowChecksum}; of no meaning without the payload. */
  private final int checksum;

  /** Null when they must be read from the slab. */
  private final @Nullable Links links;

  final SlabAllocator.@Nullable Slab slab;

  /**
   * Position of the stored record in the slab. The record contains the key, and the payload is at
   * its end.
   */
  final int recordOffset;

  final int recordLength;

  /**
   * Whether the store may contain a tombstone of this key, which merging this row must then remove.
   */
  final boolean deadBefore;

  /**
   * The change that this one replaced in the overlay, until the history contains this one. Set by
   * the apply thread before it publishes the row; used by the writer thread afterwards.
   */
  @Nullable Row replaced;

  /**
   * Whether this change is merged, or a later change of its key is in the history. Writer thread.
   */
  boolean settled;

  /**
   * A version that was read or is to be written.
   *
   * @param change the version; a tombstone is version 0 of its key
   * @param payloadLength its length, also when the payload itself was not read
   * @param links null when only the description of the version was read
   */
  Row(Version change, int payloadLength, @Nullable Links links, boolean deadBefore) {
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
    this.deadBefore = deadBefore;
    slab = null;
    recordOffset = 0;
    recordLength = 0;
  }

  private Row(Row described, SlabAllocator.Slab slab, int recordOffset, int recordLength) {
    super(
        described.key,
        described.main,
        described.sub,
        described.createRevision,
        described.version,
        described.leaseId);
    payloadLength = described.payloadLength;
    deadBefore = described.deadBefore;
    payload = null;
    links = described.links == Links.NONE ? Links.NONE : null;
    this.slab = slab;
    this.recordOffset = recordOffset;
    this.recordLength = recordLength;
    checksum = described.hasPayload() ? described.checksum : RowChecksum.of(key, inSlab(slab));
  }

  /** The same change with its record in a slab. */
  Row in(SlabAllocator.Slab newSlab, int offset, int length) {
    return new Row(this, newSlab, offset, length);
  }

  boolean hasPayload() {
    return slab != null || payload != null;
  }

  /** The verified payload, which must be available. The array must not change. */
  byte[] payload() {
    byte[] bytes = unverifiedPayload();
    check(RowChecksum.of(key, bytes));
    return bytes;
  }

  /** Like {@link #payload}, for a row that has just been made or verified. */
  byte[] unverifiedPayload() {
    SlabAllocator.Slab from = slab;
    if (from != null) {
      byte[] copy = new byte[payloadLength];
      from.view.get(recordOffset + recordLength - payloadLength, copy);
      return copy;
    }
    byte[] own = payload;
    if (own == null) {
      throw new IllegalStateException("row without payload");
    }
    return own;
  }

  /** A read-only view of the verified payload, valid as long as the row may be used. */
  ByteBuffer payloadView() {
    SlabAllocator.Slab from = slab;
    if (from == null) {
      return ByteBuffer.wrap(payload()).asReadOnlyBuffer();
    }
    ByteBuffer view = inSlab(from);
    check(RowChecksum.of(key, view));
    return view;
  }

  /** Throws if the key or the payload has changed since the row was made. */
  void verify() {
    if (slab != null) {
      check(RowChecksum.of(key, inSlab(slab)));
    } else if (payload != null) {
      check(RowChecksum.of(key, payload));
    }
  }

  private ByteBuffer inSlab(SlabAllocator.Slab from) {
    return from.view.slice(recordOffset + recordLength - payloadLength, payloadLength);
  }

  private void check(int found) {
    if (found != checksum) {
      throw RowChecksum.mismatch(this);
    }
  }

  /** The links. For a row in a slab they are decoded on each call. */
  Links links() {
    SlabAllocator.Slab from = slab;
    if (from != null && links == null) {
      return RecordCodec.linksOf(from.view, recordOffset, main);
    }
    Links own = links;
    if (own == null) {
      throw new IllegalStateException("row without links");
    }
    return own;
  }

  /** Main revision of the previous change of the key, 0 for none. Cheaper than {@link #links}. */
  long previousMain() {
    SlabAllocator.Slab from = slab;
    return from == null || links != null
        ? links().previousMain
        : RecordCodec.previousMainOf(from.view, recordOffset, main);
  }

  /** Bytes of the row in {@code EngineState.logicalBytes}. */
  int logicalBytes() {
    return key.length + payloadLength;
  }

  /** Bytes of the row in limits of heap memory. */
  int heapBytes() {
    return OVERHEAD_BYTES + key.length + (hasPayload() ? payloadLength : 0);
  }

  /** The row as a version for the caller of the engine; it must not be a tombstone. */
  Version toVersion(boolean withPayload) {
    return new Version(
        key, createRevision, main, sub, version, leaseId, withPayload ? payload() : null);
  }
}
