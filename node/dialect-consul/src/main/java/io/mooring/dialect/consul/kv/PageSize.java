package io.mooring.dialect.consul.kv;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.store.Transactions;
import io.vertx.core.Future;

/**
 * The number of keys to request per page. The store limits reads by key count rather than by bytes,
 * so an oversized page is discarded before it is parsed, and read again with fewer keys.
 */
record PageSize(int keyCount) {

  static final PageSize FIRST = new PageSize(128);

  private static final int MAX_KEYS = 1_024;
  private static final int MAX_BYTES = 1 << 20;
  private static final int SHRINK_FACTOR = 4;

  /** Reads a page of at most the given size. */
  interface Attempt<T> {
    Future<T> read(Transactions transactions, PageSize size);
  }

  <T> Future<T> read(Transactions transactions, Attempt<T> attempt) {
    if (keyCount == 1) {
      return attempt.read(
          transactions, this); // a single key is already bounded by the request size limit
    }
    PageSize smaller = new PageSize(Math.max(1, keyCount / SHRINK_FACTOR));
    return attempt
        .read(transactions.withMaxReplyBytes(MAX_BYTES), this)
        .recover(cause ->
            isTooLarge(cause) ? smaller.read(transactions, attempt) : Future.failedFuture(cause));
  }

  private static boolean isTooLarge(Throwable cause) {
    return cause instanceof EtcdException rejection
        && rejection.error().code() == Code.RESOURCE_EXHAUSTED;
  }

  /** Returns the size to try after a page of this size was read successfully. */
  PageSize next() {
    return new PageSize(Math.min(2 * keyCount, MAX_KEYS));
  }
}
