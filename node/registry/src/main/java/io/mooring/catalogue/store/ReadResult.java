package io.mooring.catalogue.store;

import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.base.Check;
import java.util.List;

/** The results of one or more {@link Read}s, all from the same state of the store. Immutable. */
public final class ReadResult {

  private final List<Read> reads;
  private final TxnResponse response;

  ReadResult(List<Read> reads, TxnResponse response) {
    this.reads = reads;
    this.response = response;
  }

  /**
   * Returns the first key that a read found, or a key that does not {@link StoredKey#exists exist}
   * if it found none.
   */
  public StoredKey one(Read read) {
    RangeResponse found = responseTo(read);
    return found.getKvsCount() == 0
        ? StoredKey.absent(read.request().getKey())
        : StoredKey.of(found.getKvs(0));
  }

  /** Returns all keys that a read found. */
  public List<StoredKey> all(Read read) {
    return responseTo(read).getKvsList().stream().map(StoredKey::of).toList();
  }

  /** Returns the number of keys in a read's range, regardless of its limit. */
  public long count(Read read) {
    return responseTo(read).getCount();
  }

  /** Returns whether a read's limit truncated its result. */
  public boolean hasMore(Read read) {
    return responseTo(read).getMore();
  }

  /** Returns the store's revision at the time of the reads. */
  public long revision() {
    return response.getHeader().getRevision();
  }

  private RangeResponse responseTo(Read read) {
    int position = reads.indexOf(read);
    Check.that(position >= 0, "read is not part of this result");
    return response.getResponses(position).getResponseRange();
  }
}
