package io.mooring.catalogue.store;

import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.base.Check;
import java.util.List;

/** What some {@link Read}s have found, all in one state of the store. Immutable. */
public final class ReadResult {

  private final List<Read> reads;
  private final TxnResponse response;

  ReadResult(List<Read> reads, TxnResponse response) {
    this.reads = reads;
    this.response = response;
  }

  /** Returns the first key of a read; one that does not {@link StoredKey#exists exist} if none. */
  public StoredKey one(Read read) {
    RangeResponse found = responseTo(read);
    return found.getKvsCount() == 0
        ? StoredKey.absent(read.request().getKey())
        : StoredKey.of(found.getKvs(0));
  }

  /** Returns the keys of a read. */
  public List<StoredKey> all(Read read) {
    return responseTo(read).getKvsList().stream().map(StoredKey::of).toList();
  }

  /** Returns the number of keys in the range of a read, whatever its limit is. */
  public long count(Read read) {
    return responseTo(read).getCount();
  }

  /** Returns whether the limit of a read has left keys out. */
  public boolean hasMore(Read read) {
    return responseTo(read).getMore();
  }

  /** Returns the revision of the store at the time of the reads. */
  public long revision() {
    return response.getHeader().getRevision();
  }

  private RangeResponse responseTo(Read read) {
    int position = reads.indexOf(read);
    Check.that(position >= 0, "the result of a read that was not made");
    return response.getResponses(position).getResponseRange();
  }
}
