package io.mooring.member;

import io.mooring.api.storage.MvccEngine;
import io.mooring.backup.StoreScans;
import io.mooring.eventloop.Loop;
import io.mooring.replica.Replica;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The defragmentation of an engine whose files never shrink: the member changes to a copy of its
 * store. It applies nothing meanwhile, so a leader hands over if that takes long.
 */
record StoreRewrite(Replica replica, MemberStorage storage) implements StoreScans.Rewrite {

  private static final Logger LOG = LoggerFactory.getLogger(StoreRewrite.class);

  /** A shorter pause of the leader disturbs clients less than a change of leader does. */
  private static final long HAND_OVER_NS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Files that exceed their keys and values by less are not worth a pause. */
  private static final long MIN_GAIN_BYTES = 1 << 20;

  @Override
  public Future<Void> run(Loop loop) {
    MvccEngine engine = replica.apply().view().engine();
    long mostGainBytes = engine.stats().diskBytes() - engine.state().logicalBytes();
    if (storage.shrinksFiles() || mostGainBytes < MIN_GAIN_BYTES) {
      return Future.succeededFuture();
    }
    Loop.Timer handOver = loop.timer(HAND_OVER_NS, () -> handOver(loop));
    return replica
        .snapshots()
        .rewriteStore(loop)
        .andThen(copied -> handOver.cancel())
        .compose(switched -> replica.snapshots().retiredDeleted(loop));
  }

  private void handOver(Loop loop) {
    replica
        .handOver(loop)
        .onFailure(
            cause -> LOG.warn("this member leads while it defragments: {}", cause.getMessage()));
  }
}
