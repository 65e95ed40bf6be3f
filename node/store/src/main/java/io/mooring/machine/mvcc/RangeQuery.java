package io.mooring.machine.mvcc;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeRequest.SortOrder;
import io.mooring.api.etcdserverpb.RangeRequest.SortTarget;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.util.Buffers;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The options of a Range request, except its revision. Unary ranges, streamed ranges and ranges in
 * transactions all use this one interpretation of etcd's options.
 *
 * @param keys the range of keys
 * @param limit maximum number of key-values in the reply, 0 for all
 * @param countOnly only the count; limit and filters do not matter then
 * @param keysOnly without values
 * @param leaseShown whether {@code keysOnly} includes the lease: etcd 3.7 serves such a range from
 *     its index, which has no leases, unless it sorts by value
 * @param counted whether the reply needs the count; the pages of a streamed range do not
 * @param order as requested
 * @param target as requested
 * @param filter bounds of mod and create revisions
 */
public record RangeQuery(
    KeyRange keys,
    long limit,
    boolean countOnly,
    boolean keysOnly,
    boolean leaseShown,
    boolean counted,
    SortOrder order,
    SortTarget target,
    Filter filter) {

  /** How the key-values are sorted. */
  enum Plan {
    /** The order of the cursor is that of the reply, so nothing is collected. */
    STREAM,
    /** The first {@code limit + 1} in key order are sorted, then cut to the limit. */
    WINDOW,
    /** All that pass the filters are sorted, then cut to the limit. */
    SORT
  }

  /** Inclusive bounds of revisions; 0 for no bound. */
  record Filter(long minMod, long maxMod, long minCreate, long maxCreate) {

    static final Filter NONE = new Filter(0, 0, 0, 0);

    boolean passes(long create, long mod) {
      return (minMod == 0 || mod >= minMod)
          && (maxMod == 0 || mod <= maxMod)
          && (minCreate == 0 || create >= minCreate)
          && (maxCreate == 0 || create <= maxCreate);
    }
  }

  /** Returns the query of a validated request. */
  public static RangeQuery of(RangeRequest request) {
    Filter filter =
        new Filter(
            request.getMinModRevision(),
            request.getMaxModRevision(),
            request.getMinCreateRevision(),
            request.getMaxCreateRevision());
    return new RangeQuery(
        KeyRange.of(request.getKey(), request.getRangeEnd()),
        Math.max(0, request.getLimit()),
        request.getCountOnly(),
        request.getKeysOnly(),
        request.getSortTarget() == SortTarget.VALUE,
        true,
        request.getSortOrder(),
        request.getSortTarget(),
        filter.equals(Filter.NONE) ? Filter.NONE : filter);
  }

  /** Returns a query for all key-values of a range, in key order, without count. */
  static RangeQuery all(ByteString key, ByteString rangeEnd) {
    return new RangeQuery(
        KeyRange.of(key, rangeEnd),
        0,
        false,
        false,
        false,
        false,
        SortOrder.NONE,
        SortTarget.KEY,
        Filter.NONE);
  }

  /**
   * Returns the query for one page of this query, which must be in key order. Streamed ranges send
   * one page after the other, without count.
   *
   * @param from first key of the page, right after the last key sent
   * @param pageLimit maximum number of key-values, 1 or more
   */
  public RangeQuery page(byte[] from, long pageLimit) {
    Check.that(!sorted(), "a page needs a range in key order");
    return new RangeQuery(
        keys.point() ? keys : new KeyRange(from, keys.to(), false),
        pageLimit,
        false,
        keysOnly,
        leaseShown,
        false,
        SortOrder.NONE,
        SortTarget.KEY,
        filter);
  }

  /**
   * Returns why a revision cannot be read, or null. For requests outside transactions, where 0 and
   * below mean the newest revision.
   */
  public static @Nullable WireError refuseRevision(
      long requested, long currentRevision, long compactRevision) {
    if (requested > currentRevision) {
      return EtcdError.FUTURE_REVISION;
    }
    return requested > 0 && requested < compactRevision ? EtcdError.COMPACTED : null;
  }

  /**
   * Runs the whole query at once; {@link RangeScan} does it in slices.
   *
   * @param atRevision a readable main revision, or {@link Long#MAX_VALUE} for the newest
   */
  public RangeResult run(VersionReader reader, long atRevision, RangeSink sink) {
    try (RangeScan scan = new RangeScan(this, reader, atRevision, sink)) {
      while (!scan.advance(Integer.MAX_VALUE, Long.MAX_VALUE)) {
        // The count is a slice of its own.
      }
      return scan.result();
    }
  }

  /**
   * Runs a query for a single key, whose version has been read already; null if the key does not
   * exist.
   */
  public RangeResult answerPoint(@Nullable Version version, RangeSink sink) {
    if (version == null) {
      return new RangeResult(0, false);
    }
    if (!countOnly && filter.passes(version.createRevision(), version.modRevision())) {
      sink.keyValue(ByteBuffer.wrap(encoded(version)));
    }
    return new RangeResult(1, false);
  }

  /** Returns whether versions must be read with their payloads. */
  public boolean wantsPayload() {
    return !countOnly && (!keysOnly || target == SortTarget.VALUE);
  }

  /** Returns whether the reply has another order than the keys. */
  public boolean sorted() {
    return !keys.point() && plan() != Plan.STREAM;
  }

  /** Returns whether filters may leave out key-values. */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  public boolean filtered() {
    return filter != Filter.NONE;
  }

  /**
   * Returns the maximum number of keys to scan: for an implied sort the limit and one more, else
   * all.
   */
  long scanLimit() {
    return plan() == Plan.WINDOW && limit < Long.MAX_VALUE ? limit + 1 : Long.MAX_VALUE;
  }

  @SuppressWarnings("ReferenceEquality") // identity is meant
  private Plan plan() {
    if (target == SortTarget.KEY && order != SortOrder.DESCEND) {
      return Plan.STREAM;
    }
    // etcd applies the limit before an implied sort, but after an explicit one or a filter.
    boolean implied = order == SortOrder.NONE && filter == Filter.NONE;
    return implied && limit > 0 ? Plan.WINDOW : Plan.SORT;
  }

  /**
   * Encodes a cursor's version for {@link #keysOnly}. An old lease can cost a read of the store.
   */
  byte[] encodedKeyOnly(VersionCursor at) {
    return KeyValueCodec.encodeKeyOnly(
        Buffers.toArray(at.key()),
        at.createRevision(),
        at.modRevision(),
        at.version(),
        leaseShown ? at.leaseId() : 0);
  }

  /** Returns the bytes of a version in the reply. */
  byte[] encoded(Version version) {
    byte[] payload = version.payload();
    if (!keysOnly && payload != null) {
      return payload;
    }
    return KeyValueCodec.encodeKeyOnly(
        version.key(),
        version.createRevision(),
        version.modRevision(),
        version.version(),
        leaseShown ? version.leaseId() : 0);
  }
}
