package io.mooring.client;

import io.mooring.api.etcdserverpb.PutResponse;
import java.util.Optional;

/** The result of a {@link Put}. Immutable. */
public final class PutResult {

  private final PutResponse proto;
  private final long revision;

  PutResult(PutResponse proto, long revision) {
    this.proto = proto;
    this.revision = revision;
  }

  /** Returns the revision of the write. */
  public long revision() {
    return revision;
  }

  /**
   * Returns the replaced version, if there was one and it was requested with {@link
   * Put#withPrevious}.
   */
  public Optional<KeyValue> previous() {
    return proto.hasPrevKv() ? Optional.of(new KeyValue(proto.getPrevKv())) : Optional.empty();
  }
}
