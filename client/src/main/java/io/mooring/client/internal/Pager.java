package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.client.MooringException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reads a range at one revision, in pages of about 2 MiB. Unlike RangeStream, this works with every
 * etcd version and can continue on another member. Only one page may be requested at a time.
 */
public final class Pager {

  private static final int TARGET_PAGE_BYTES = 2 << 20;
  private static final int FIRST_PAGE_KEYS = 128;
  private static final int MAX_PAGE_KEYS = 10_000;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final Transport transport;
  private final boolean internal;
  private RangeRequest request;
  private long remaining;

  /** The cluster that served the pages so far, or 0 before the first page. */
  private long clusterId;

  private long pageKeys = FIRST_PAGE_KEYS;

  /** Creates a pager for an application's scan. */
  public Pager(Transport transport, RangeRequest request) {
    this(transport, request, false);
  }

  /**
   * Creates a pager. An {@code internal} pager is used on the event loop, and its calls are exempt
   * from the pending call limit.
   */
  Pager(Transport transport, RangeRequest request, boolean internal) {
    this.transport = transport;
    this.request = request;
    this.internal = internal;
    remaining = request.getLimit() == 0 ? Long.MAX_VALUE : request.getLimit();
  }

  /** Checks that the request can be paginated, and returns it without a sort order. */
  public static RangeRequest check(RangeRequest request) {
    if (request.getCountOnly()
        || request.getSortTarget() != RangeRequest.SortTarget.KEY
        || request.getSortOrder() == RangeRequest.SortOrder.DESCEND) {
      throw new IllegalArgumentException(
          "a scan supports only ascending key order, and no count-only requests");
    }
    // If any sort order is set, etcd reads the whole range for each page.
    return request.toBuilder().clearSortOrder().build();
  }

  public boolean hasNext() {
    return remaining > 0;
  }

  /** Returns the revision of the read, which is known after the first page. */
  long revision() {
    return request.getRevision();
  }

  /** Reads the next page. The future completes on the event loop. */
  public CompletableFuture<List<KeyValue>> next() {
    var call =
        new Call<>(
            request.getSerializable() ? Rpc.SERIALIZABLE_RANGE : Rpc.RANGE,
            request.toBuilder().setLimit(Math.min(pageKeys, remaining)).build(),
            this::advance);
    return (internal ? transport.callInternal(call) : transport.callOnLoop(call))
        .exceptionallyCompose(error -> {
          if (pageKeys > 1
              && error instanceof MooringException failure
              && failure.reason() == MooringException.Reason.LIMIT_EXCEEDED) {
            pageKeys = Math.max(1, pageKeys / 8);
            return next();
          }
          boolean revisionMissing =
              clusterId != 0 && StatusException.is(error, EtcdError.FUTURE_REVISION);
          if (revisionMissing && request.getSerializable()) {
            // The member may only be lagging, and a linearizable read waits for it to catch up.
            request = request.toBuilder().setSerializable(false).build();
            return next();
          }
          return CompletableFuture.failedFuture(revisionMissing ? historyReplacedError() : error);
        });
  }

  private static MooringException historyReplacedError() {
    return new MooringException(
        MooringException.Reason.COMPACTED, RestoreDetector.HISTORY_REPLACED_MESSAGE);
  }

  private List<KeyValue> advance(RangeResponse page) {
    if (clusterId != 0 && clusterId != page.getHeader().getClusterId()) {
      throw historyReplacedError();
    }
    clusterId = page.getHeader().getClusterId();
    int keys = page.getKvsCount();
    remaining = page.getMore() && keys > 0 ? remaining - keys : 0;
    RangeRequest.Builder rest = request.toBuilder();
    if (request.getRevision() == 0) {
      rest.setRevision(page.getHeader().getRevision());
    }
    if (remaining > 0) {
      rest.setKey(page.getKvs(keys - 1).getKey().concat(ZERO));
      long pageBytes = Math.min(TARGET_PAGE_BYTES, transport.settings.maxResponseBytes / 2);
      pageKeys = Math.clamp(keys * pageBytes / page.getSerializedSize(), 1, MAX_PAGE_KEYS);
    }
    request = rest.build();
    return page.getKvsList();
  }
}
