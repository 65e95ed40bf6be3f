package io.mooring.watch;

import io.mooring.api.error.MooringError;
import io.mooring.base.WireBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Encodes {@code WatchResponse}s (see etcd's {@code rpc.proto}). A response consists of a head of
 * about 40 bytes, followed by events that are already encoded.
 */
public final class WatchResponses {

  private static final int HEADER = 1;
  private static final int WATCH_ID = 2;
  private static final int CREATED = 3;
  private static final int CANCELED = 4;
  private static final int COMPACT_REVISION = 5;
  private static final int CANCEL_REASON = 6;
  private static final int FRAGMENT = 7;

  /** The watch ID in responses that apply to no watcher, or to all watchers on the stream. */
  static final long NO_WATCH = -1;

  /** Upper bound on the size of a head: nine varints and their tags. */
  private static final int MAX_HEAD_BYTES = 96;

  private final long clusterId;
  private final long memberId;
  private final LongSupplier term;

  /**
   * Creates an encoder.
   *
   * @param memberId this member's ID
   * @param term supplies the current Raft term
   */
  public WatchResponses(long clusterId, long memberId, LongSupplier term) {
    this.clusterId = clusterId;
    this.memberId = memberId;
    this.term = term;
  }

  WireBuffer created(long revision, long watchId) {
    WireBuffer to = head(revision, watchId, 0);
    to.writeBoolField(CREATED, true);
    return to;
  }

  /** Encodes the rejection of a create request. {@code reason} must be ASCII. */
  WireBuffer rejected(long revision, String reason) {
    WireBuffer to = head(revision, NO_WATCH, reason.length());
    to.writeBoolField(CREATED, true);
    to.writeBoolField(CANCELED, true);
    to.writeBytesField(CANCEL_REASON, reason.getBytes(StandardCharsets.US_ASCII));
    return to;
  }

  WireBuffer canceled(long revision, long watchId) {
    WireBuffer to = head(revision, watchId, 0);
    to.writeBoolField(CANCELED, true);
    return to;
  }

  /** Encodes a server-initiated cancellation. {@code reason} must be ASCII. */
  WireBuffer canceled(long revision, long watchId, String reason) {
    WireBuffer to = head(revision, watchId, reason.length());
    to.writeBoolField(CANCELED, true);
    to.writeBytesField(CANCEL_REASON, reason.getBytes(StandardCharsets.US_ASCII));
    return to;
  }

  /** Encodes a cancellation due to compaction. As in etcd, its header has no revision. */
  WireBuffer compacted(long watchId, long compactRevision) {
    WireBuffer to = head(0, watchId, 0);
    to.writeBoolField(CANCELED, true);
    to.writeInt64Field(COMPACT_REVISION, compactRevision);
    return to;
  }

  /** Encodes the cancellation of a watcher that starts in a gap, which counts as compacted. */
  WireBuffer skipped(long watchId, long compactRevision) {
    WireBuffer to = compacted(watchId, compactRevision);
    String reason = MooringError.REVISION_SKIPPED.error().text();
    to.writeBytesField(CANCEL_REASON, reason.getBytes(StandardCharsets.US_ASCII));
    return to;
  }

  WireBuffer progress(long revision, long watchId) {
    return head(revision, watchId, 0);
  }

  /** Returns the size of a response without its events. */
  int headBytes(long revision, long watchId) {
    return head(revision, watchId, 0).size();
  }

  /**
   * Encodes a response with a range of a watcher's pending events.
   *
   * @param first the index of the first event
   * @param end the index after the last event
   * @param eventBytes the encoded size of those events
   */
  WireBuffer events(
      long revision, Watcher watcher, int first, int end, int eventBytes, boolean moreFragments) {
    WireBuffer to = head(revision, watcher.id(), eventBytes);
    to.writeBoolField(FRAGMENT, moreFragments);
    List<SharedEvent> events = watcher.pending();
    for (int i = first; i < end; i++) {
      events.get(i).writeTo(to, watcher.spec().prevKv(), watcher.session().mask());
    }
    return to;
  }

  /** Encodes the part of a response that precedes its events. */
  WireBuffer eventsHead(long revision, long watchId, boolean moreFragments) {
    WireBuffer to = head(revision, watchId, 0);
    to.writeBoolField(FRAGMENT, moreFragments);
    return to;
  }

  private WireBuffer head(long revision, long watchId, int eventBytes) {
    long raftTerm = term.getAsLong();
    int headerBytes =
        WireBuffer.int64FieldSize(clusterId)
            + WireBuffer.int64FieldSize(memberId)
            + WireBuffer.int64FieldSize(revision)
            + WireBuffer.int64FieldSize(raftTerm);
    WireBuffer to = new WireBuffer(MAX_HEAD_BYTES + eventBytes);
    to.beginDelimitedField(HEADER, headerBytes);
    to.writeInt64Field(1, clusterId);
    to.writeInt64Field(2, memberId);
    to.writeInt64Field(3, revision);
    to.writeInt64Field(4, raftTerm);
    to.writeInt64Field(WATCH_ID, watchId);
    return to;
  }
}
