package io.mooring.client;

import io.mooring.api.etcdserverpb.RangeResponse;
import java.util.List;
import java.util.Optional;

/** The result of a {@link Get}. Immutable. */
public final class GetResult {

  private final RangeResponse proto;
  private final long revision;

  GetResult(RangeResponse proto, long revision) {
    this.proto = proto;
    this.revision = revision;
  }

  /** Returns the keys, in the requested order. */
  public List<KeyValue> keyValues() {
    return KeyValue.listOf(proto.getKvsList());
  }

  /** Returns the first key, if there is one. */
  public Optional<KeyValue> first() {
    return proto.getKvsCount() == 0 ? Optional.empty() : Optional.of(new KeyValue(proto.getKvs(0)));
  }

  /** Returns the number of keys in the range, ignoring the limit and any revision bounds. */
  public long count() {
    return proto.getCount();
  }

  /** Returns whether keys were omitted because of the limit. */
  public boolean hasMore() {
    return proto.getMore();
  }

  /**
   * Returns the store revision at the time of the response, even if the read was at an older
   * revision.
   */
  public long revision() {
    return revision;
  }
}
