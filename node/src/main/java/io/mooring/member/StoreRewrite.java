package io.mooring.member;

import io.mooring.api.storage.EngineStats;
import io.mooring.backup.StoreScans;
import io.mooring.eventloop.Loop;
import io.mooring.replica.Replica;
import io.vertx.core.Future;

/**
 * The defragmentation of an engine whose files never shrink: the member changes to a copy of its
 * store.
 */
record StoreRewrite(Replica replica, MemberStorage storage) implements StoreScans.Rewrite {

  /** A full history frees up to this part of the files with each step, and then fills it again. */
  private static final int MIN_GAIN_PART = 4;

  private static final long MIN_GAIN_BYTES = 1 << 20;

  @Override
  public Future<Void> run(Loop loop) {
    EngineStats files = replica.apply().view().engine().stats();
    long gainBytes = files.diskBytes() - files.diskBytesInUse();
    if (storage.shrinksFiles()
        || gainBytes < Math.max(MIN_GAIN_BYTES, files.diskBytes() / MIN_GAIN_PART)) {
      return Future.succeededFuture();
    }
    return replica
        .snapshots()
        .rewriteStore(loop)
        .compose(switched -> replica.snapshots().retiredDeleted(loop));
  }
}
