package io.mooring.client;

import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;

/** Deletes keys, all at the same revision. */
public final class Delete extends Op<DeleteResult> {

  private final DeleteRangeRequest proto;

  private Delete(DeleteRangeRequest.Builder proto) {
    this.proto = proto.build();
  }

  /** Deletes one key. */
  public static Delete key(String key) {
    return of(KeyRange.key(key));
  }

  /** Deletes the keys that begin with a prefix. */
  public static Delete prefix(String prefix) {
    return of(KeyRange.prefix(prefix));
  }

  /** Deletes a range. */
  public static Delete of(KeyRange range) {
    return new Delete(DeleteRangeRequest.newBuilder().setKey(range.start).setRangeEnd(range.end));
  }

  /** Requests the deleted versions, which {@link DeleteResult#previous} returns. */
  public Delete withPrevious() {
    return new Delete(proto.toBuilder().setPrevKv(true));
  }

  @Override
  Call<?, ?, DeleteResult> call() {
    return new Call<>(
        Rpc.DELETE_RANGE, proto, done -> new DeleteResult(done, done.getHeader().getRevision()));
  }

  @Override
  RequestOp request() {
    return RequestOp.newBuilder().setRequestDeleteRange(proto).build();
  }

  @Override
  DeleteResult result(ResponseOp response, long revision) {
    return new DeleteResult(response.getResponseDeleteRange(), revision);
  }

  @Override
  boolean isReadOnly() {
    return false;
  }
}
