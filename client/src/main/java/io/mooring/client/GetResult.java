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

  /** Returns the number of keys in the range, regardless of the limit and of revision bounds. */
  public long count() {
    return proto.getCount();
  }

  /** Returns whether the limit has left out keys. */
  public boolean hasMore() {
    return proto.getMore();
  }

  /** Returns the revision of the store when it answered, also for a read of an older one. */
  public long revision() {
    return revision;
  }
}
