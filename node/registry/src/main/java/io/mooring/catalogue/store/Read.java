package io.mooring.catalogue.store;

import io.mooring.api.etcdserverpb.RangeRequest;

/**
 * Describes a range read, and serves as the handle for looking up its result in a {@link
 * ReadResult}. Immutable: each option returns a new read. Reads are compared by identity.
 */
public final class Read {

  private final RangeRequest request;

  private Read(RangeRequest.Builder request) {
    this.request = request.build();
  }

  public static Read key(String key) {
    return of(Keys.key(key));
  }

  public static Read prefix(String prefix) {
    return of(Keys.prefix(prefix));
  }

  /** Reads the keys in ascending order. */
  public static Read of(Keys keys) {
    return new Read(RangeRequest.newBuilder().setKey(keys.first()).setRangeEnd(keys.end()));
  }

  public Read keysOnly() {
    return new Read(request.toBuilder().setKeysOnly(true));
  }

  /** Fetches only the {@linkplain ReadResult#count number} of keys. */
  public Read countOnly() {
    return new Read(request.toBuilder().setCountOnly(true));
  }

  /** Fetches at most {@code keyCount} keys. */
  public Read limit(long keyCount) {
    return new Read(request.toBuilder().setLimit(keyCount));
  }

  /** Fetches only the most recently modified key. */
  public Read newest() {
    return new Read(
        request.toBuilder()
            .setSortTarget(RangeRequest.SortTarget.MOD)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setLimit(1));
  }

  /** Reads the keys as of a revision. The read fails if that revision has been compacted. */
  public Read atRevision(long revision) {
    return new Read(request.toBuilder().setRevision(revision));
  }

  RangeRequest request() {
    return request;
  }
}
