package io.mooring.catalogue.store;

import io.mooring.api.etcdserverpb.RangeRequest;

/**
 * A read of some keys, and the name under which a {@link ReadResult} has what it found. Immutable:
 * each option returns another read, and two reads are equal only if they are the same object.
 */
public final class Read {

  private final RangeRequest request;

  private Read(RangeRequest.Builder request) {
    this.request = request.build();
  }

  /** Reads one key. */
  public static Read key(String key) {
    return of(Keys.key(key));
  }

  /** Reads all keys that begin with a text. */
  public static Read prefix(String prefix) {
    return of(Keys.prefix(prefix));
  }

  /** Reads keys in their order. */
  public static Read of(Keys keys) {
    return new Read(RangeRequest.newBuilder().setKey(keys.first()).setRangeEnd(keys.end()));
  }

  /** Leaves out the values. */
  public Read keysOnly() {
    return new Read(request.toBuilder().setKeysOnly(true));
  }

  /** Finds only the {@linkplain ReadResult#count number} of keys. */
  public Read countOnly() {
    return new Read(request.toBuilder().setCountOnly(true));
  }

  /** Finds only the first keys. */
  public Read limit(long keyCount) {
    return new Read(request.toBuilder().setLimit(keyCount));
  }

  /** Finds only the key that was written last. */
  public Read newest() {
    return new Read(
        request.toBuilder()
            .setSortTarget(RangeRequest.SortTarget.MOD)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setLimit(1));
  }

  /** Reads the keys as they were at a revision. The read fails if that is compacted. */
  public Read atRevision(long revision) {
    return new Read(request.toBuilder().setRevision(revision));
  }

  RangeRequest request() {
    return request;
  }
}
