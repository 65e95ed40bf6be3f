package io.mooring.machine.mvcc;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeRequest.SortOrder;
import io.mooring.api.etcdserverpb.RangeRequest.SortTarget;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.util.Buffers;
import io.mooring.base.Check;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The options of a Range request, other than its revision. Unary ranges, streamed ranges and ranges
 * in transactions all share this interpretation of etcd's options.
 *
 * @param keys the key range
 * @param limit the maximum number of key-values in the response, or 0 for no limit
 * @param countOnly whether to return only the count, which ignores the limit and filters
 * @param keysOnly whether to omit values
 * @param includesLease whether a {@code keysOnly} response includes leases. Unless a keys-only
 *     range is sorted by value, etcd 3.7 serves it from the index, which has no leases
 * @param needsCount whether the response needs the count. The pages of a streamed range do not
 * @param order the requested sort order
 * @param target the requested sort target
 * @param filter the bounds on mod and create revisions
 * @param mask applied to values before they are sorted or returned
 */
public record RangeQuery(
    KeyRange keys,
    long limit,
    boolean countOnly,
    boolean keysOnly,
    boolean includesLease,
    boolean needsCount,
    SortOrder order,
    SortTarget target,
    Filter filter,
    CredentialMask mask) {

  /** How the key-values are sorted. */
  enum Plan {
    /** The cursor's order is already the response order, so nothing is buffered. */
    STREAM,
    /**
     * The first {@code limit + 1} key-values in key order are sorted, and then truncated to the
     * limit.
     */
    WINDOW,
    /** All key-values that pass the filters are sorted, and then truncated to the limit. */
    SORT
  }

  /** Inclusive revision bounds, where 0 means unbounded. */
  record Filter(long minMod, long maxMod, long minCreate, long maxCreate) {

    static final Filter NONE = new Filter(0, 0, 0, 0);

    boolean passes(long create, long mod) {
      return (minMod == 0 || mod >= minMod)
          && (maxMod == 0 || mod <= maxMod)
          && (minCreate == 0 || create >= minCreate)
          && (maxCreate == 0 || create <= maxCreate);
    }
  }

  /** Returns the query for a validated request, with no mask. */
  public static RangeQuery of(RangeRequest request) {
    return of(request, CredentialMask.NONE);
  }

  /** Returns the query for a user's validated request. */
  public static RangeQuery of(RangeRequest request, CredentialMask mask) {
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
        filter.equals(Filter.NONE) ? Filter.NONE : filter,
        mask);
  }

  /** Returns a query for all key-values in a range, in key order and without a count or mask. */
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
        Filter.NONE,
        CredentialMask.NONE);
  }

  /**
   * Returns the query for one page of this query, which must be in key order. Streamed ranges send
   * their pages in sequence, without counts.
   *
   * @param from the page's first key, which immediately follows the last key sent
   * @param pageLimit the maximum number of key-values; at least 1
   */
  public RangeQuery page(byte[] from, long pageLimit) {
    Check.that(!needsSort(), "only a range in key order can be paged");
    return new RangeQuery(
        keys.point() ? keys : new KeyRange(from, keys.to(), false),
        pageLimit,
        false,
        keysOnly,
        includesLease,
        false,
        SortOrder.NONE,
        SortTarget.KEY,
        filter,
        mask);
  }

  /**
   * Returns the error if a revision cannot be read, or null if it can. For requests outside
   * transactions, where 0 or less means the latest revision.
   */
  public static @Nullable WireError checkRevision(
      long requested, long currentRevision, long compactRevision, RevisionGaps gaps) {
    if (requested > currentRevision) {
      return EtcdError.FUTURE_REVISION;
    }
    return requested > 0 && (requested < compactRevision || gaps.contains(requested))
        ? EtcdError.COMPACTED
        : null;
  }

  /**
   * Runs the whole query in one call. Use {@link RangeScan} to run it in slices.
   *
   * @param atRevision a readable main revision, or {@link Long#MAX_VALUE} for the latest
   */
  public RangeResult run(VersionReader reader, long atRevision, RangeSink sink) {
    try (RangeScan scan = new RangeScan(this, reader, atRevision, sink)) {
      while (!scan.advance(Integer.MAX_VALUE, Long.MAX_VALUE)) {
        // Counting takes a separate slice.
      }
      return scan.result();
    }
  }

  /**
   * Runs a single-key query on a version that has already been read. {@code version} is null if the
   * key does not exist.
   */
  public RangeResult runPoint(@Nullable Version version, RangeSink sink) {
    if (version == null) {
      return new RangeResult(0, false);
    }
    if (!countOnly && filter.passes(version.createRevision(), version.modRevision())) {
      sink.onKeyValue(ByteBuffer.wrap(encoded(version)));
    }
    return new RangeResult(1, false);
  }

  /** Returns whether versions must be read with their payloads. */
  public boolean wantsPayload() {
    return !countOnly && (!keysOnly || target == SortTarget.VALUE);
  }

  /** Returns whether the response must be sorted, because it is not in ascending key order. */
  public boolean needsSort() {
    return !keys.point() && plan() != Plan.STREAM;
  }

  /** Returns whether the query has revision filters. */
  @SuppressWarnings("ReferenceEquality") // the identity comparison is intentional
  public boolean hasFilter() {
    return filter != Filter.NONE;
  }

  /**
   * Returns the maximum number of keys to scan: the limit plus one for an implicit sort, and
   * otherwise unlimited.
   */
  long scanLimit() {
    return plan() == Plan.WINDOW && limit < Long.MAX_VALUE ? limit + 1 : Long.MAX_VALUE;
  }

  @SuppressWarnings("ReferenceEquality") // the identity comparison is intentional
  private Plan plan() {
    if (target == SortTarget.KEY && order != SortOrder.DESCEND) {
      return Plan.STREAM;
    }
    // etcd applies the limit before an implicit sort, but after an explicit sort or a filter.
    boolean implicitSort = order == SortOrder.NONE && filter == Filter.NONE;
    return implicitSort && limit > 0 ? Plan.WINDOW : Plan.SORT;
  }

  /**
   * Encodes a cursor's version for {@link #keysOnly}. Getting the lease of an old version can cost
   * a store read.
   */
  byte[] encodedKeyOnly(VersionCursor cursor) {
    return KeyValueCodec.encodeKeyOnly(
        Buffers.toArray(cursor.key()),
        cursor.createRevision(),
        cursor.modRevision(),
        cursor.version(),
        includesLease ? cursor.leaseId() : 0);
  }

  /** Returns a version's encoding for the response. */
  byte[] encoded(Version version) {
    byte[] payload = version.payload();
    if (!keysOnly && payload != null) {
      return mask.apply(payload);
    }
    return KeyValueCodec.encodeKeyOnly(
        version.key(),
        version.createRevision(),
        version.modRevision(),
        version.version(),
        includesLease ? version.leaseId() : 0);
  }
}
