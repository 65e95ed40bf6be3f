package io.mooring.client;

import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import java.util.List;

/** The result of a {@link Delete}. Immutable. */
public final class DeleteResult {

  private final DeleteRangeResponse proto;
  private final long revision;

  DeleteResult(DeleteRangeResponse proto, long revision) {
    this.proto = proto;
    this.revision = revision;
  }

  /** Returns the store revision after the delete. */
  public long revision() {
    return revision;
  }

  /** Returns the number of deleted keys. */
  public long deleted() {
    return proto.getDeleted();
  }

  /** Returns the deleted versions if they were requested with {@link Delete#withPrevious}. */
  public List<KeyValue> previous() {
    return KeyValue.listOf(proto.getPrevKvsList());
  }
}
