package io.mooring.member;

import io.mooring.backup.StoreScans;
import io.mooring.eventloop.Loop;
import io.mooring.snapshot.StoreRewriter;
import io.mooring.store.ReplicatedStore;
import io.vertx.core.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes a defragmentation. If the engine's files never shrink, the member copies its store and
 * switches to the copy. It does so unconditionally, because an engine cannot tell how full its
 * pages are.
 */
record Defragmenter(ReplicatedStore store, MemberStorage storage) implements StoreScans.Rewrite {

  private static final Logger LOG = LoggerFactory.getLogger(Defragmenter.class);

  @Override
  public Future<Void> run(Loop loop, long bytesBefore) {
    if (storage.shrinksFiles()) {
      long bytesAfter = store.apply().view().engine().stats().diskBytes();
      LOG.info(
          "defragmented the store from {} to {} bytes{}",
          bytesBefore,
          bytesAfter,
          bytesAfter < bytesBefore ? "" : "; this engine frees unused space automatically");
      return Future.succeededFuture();
    }
    StoreRewriter rewriter = store.snapshots().rewriter();
    return rewriter.rewrite(loop).compose(switched -> rewriter.awaitRetiredDeletion(loop));
  }
}
