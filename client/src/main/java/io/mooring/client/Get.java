package io.mooring.client;

import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;

/** Reads keys. By default, the read is linearizable and returns the keys in ascending order. */
public final class Get extends Op<GetResult> {

  /** The field by which results are sorted. */
  public enum Sort {
    /** By {@link KeyValue#key}. */
    KEY,
    /** By {@link KeyValue#version}. */
    VERSION,
    /** By {@link KeyValue#createRevision}. */
    CREATE_REVISION,
    /** By {@link KeyValue#modRevision}. */
    MOD_REVISION,
    /** By {@link KeyValue#value()}. */
    VALUE
  }

  final RangeRequest proto;

  private Get(RangeRequest.Builder proto) {
    this.proto = proto.build();
  }

  /** Reads one key. */
  public static Get key(String key) {
    return of(KeyRange.key(key));
  }

  /** Reads the keys that begin with a prefix. */
  public static Get prefix(String prefix) {
    return of(KeyRange.prefix(prefix));
  }

  /** Reads a range. If the range may not fit in memory, use {@link MooringClient#scan}. */
  public static Get of(KeyRange range) {
    return new Get(RangeRequest.newBuilder().setKey(range.start).setRangeEnd(range.end));
  }

  /** Reads the keys as they were at a revision, which must be positive and not yet compacted. */
  public Get atRevision(long revision) {
    return new Get(proto.toBuilder().setRevision(checkPositive("the revision", revision)));
  }

  /** Limits the number of keys returned. The limit must be positive. */
  public Get limit(long keys) {
    return new Get(proto.toBuilder().setLimit(checkPositive("the limit", keys)));
  }

  /** Sorts the results in ascending order, before the limit is applied. */
  public Get ascending(Sort by) {
    return sorted(by, RangeRequest.SortOrder.ASCEND);
  }

  /** Sorts the results in descending order, before the limit is applied. */
  public Get descending(Sort by) {
    return sorted(by, RangeRequest.SortOrder.DESCEND);
  }

  private Get sorted(Sort by, RangeRequest.SortOrder order) {
    RangeRequest.SortTarget target =
        switch (by) {
          case KEY -> RangeRequest.SortTarget.KEY;
          case VERSION -> RangeRequest.SortTarget.VERSION;
          case CREATE_REVISION -> RangeRequest.SortTarget.CREATE;
          case MOD_REVISION -> RangeRequest.SortTarget.MOD;
          case VALUE -> RangeRequest.SortTarget.VALUE;
        };
    return new Get(proto.toBuilder().setSortTarget(target).setSortOrder(order));
  }

  /** Omits the values, which are then empty in the result. */
  public Get keysOnly() {
    return new Get(proto.toBuilder().setKeysOnly(true));
  }

  /** Returns only {@link GetResult#count}. */
  public Get countOnly() {
    return new Get(proto.toBuilder().setCountOnly(true));
  }

  /** Lets a member serve the read without consulting a quorum. The result may be stale. */
  public Get serializable() {
    return new Get(proto.toBuilder().setSerializable(true));
  }

  /**
   * Returns only keys whose create revision is between two inclusive bounds. A bound of 0 means
   * unbounded.
   */
  public Get createdBetween(long min, long max) {
    checkBounds(min, max);
    return new Get(proto.toBuilder().setMinCreateRevision(min).setMaxCreateRevision(max));
  }

  /**
   * Returns only keys whose mod revision is between two inclusive bounds. A bound of 0 means
   * unbounded.
   */
  public Get modifiedBetween(long min, long max) {
    checkBounds(min, max);
    return new Get(proto.toBuilder().setMinModRevision(min).setMaxModRevision(max));
  }

  private static void checkBounds(long min, long max) {
    if (min < 0 || max < 0) {
      throw new IllegalArgumentException("a revision must not be negative: " + Math.min(min, max));
    }
  }

  @Override
  Call<?, ?, GetResult> call() {
    return new Call<>(
        proto.getSerializable() ? Rpc.SERIALIZABLE_RANGE : Rpc.RANGE,
        proto,
        got -> new GetResult(got, got.getHeader().getRevision()));
  }

  @Override
  RequestOp request() {
    return RequestOp.newBuilder().setRequestRange(proto).build();
  }

  @Override
  GetResult result(ResponseOp response, long revision) {
    return new GetResult(response.getResponseRange(), revision);
  }

  @Override
  boolean isReadOnly() {
    return true;
  }
}
