package io.mooring.member;

import io.mooring.api.storage.MvccEngine;
import io.mooring.backup.StoreScans;
import io.mooring.eventloop.Loop;
import io.mooring.raft.RaftDriver;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The defragmentation of an engine whose files never shrink: the member changes to a copy of its
 * store. It applies nothing meanwhile, so a leader hands over if that takes long.
 */
record StoreRewrite(MemberCore core) implements StoreScans.Rewrite {

  private static final Logger LOG = LoggerFactory.getLogger(StoreRewrite.class);

  /** A shorter pause of the leader disturbs clients less than a change of leader does. */
  private static final long HAND_OVER_NS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Files that exceed their keys and values by less are not worth a pause. */
  private static final long MIN_GAIN_BYTES = 1 << 20;

  @Override
  public Future<Void> run(Loop loop) {
    MvccEngine engine = core.apply().view().engine();
    long mostGainBytes = engine.stats().diskBytes() - engine.state().logicalBytes();
    if (core.storage().shrinksFiles() || mostGainBytes < MIN_GAIN_BYTES) {
      return Future.succeededFuture();
    }
    Loop.Timer handOver = loop.timer(HAND_OVER_NS, () -> handOver(loop));
    return core.snapshots()
        .rewriteStore(loop)
        .andThen(copied -> handOver.cancel())
        .compose(switched -> core.snapshots().retiredDeleted(loop));
  }

  private void handOver(Loop loop) {
    RaftDriver raft = core.raft();
    Optional<Long> successor = core.successor();
    if (successor.isPresent()) {
      long deadlineNs = loop.nowNs() + core.config().timing().electionTimeoutNs();
      raft.transfer(loop, successor.get(), deadlineNs)
          .onFailure(
              cause -> LOG.warn("this member leads while it defragments: {}", cause.getMessage()));
    }
  }
}
