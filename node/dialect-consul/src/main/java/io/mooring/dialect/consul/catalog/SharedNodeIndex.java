package io.mooring.dialect.consul.catalog;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.NodeIndex;
import io.mooring.dialect.NodeIndex.Snapshot;
import io.vertx.core.Future;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The member-wide {@link NodeIndex}. It is built off the event loops on first use, so it costs
 * nothing if unused, and is rebuilt if it falls too far behind. May be called from any event loop.
 */
final class SharedNodeIndex {

  private final NodeIndex.Naming naming;
  private final LongConsumer sizeListener;
  private @Nullable NodeIndex index;

  /** Null unless a build is in progress. */
  private @Nullable CompletableFuture<Snapshot> building;

  /** Creates an index that reports its size to {@code sizeListener}. */
  SharedNodeIndex(NodeIndex.Naming naming, LongConsumer sizeListener) {
    this.sizeListener = sizeListener;
    this.naming = naming;
  }

  /** Like {@link #get}, but returns null instead of waiting for a build. */
  @Nullable Snapshot poll(CatalogueView view, DialectLoop loop) {
    return get(view, loop).result();
  }

  /** Returns a snapshot that is at least as recent as {@code view}, which must be fully loaded. */
  Future<Snapshot> get(CatalogueView view, DialectLoop loop) {
    CompletableFuture<Snapshot> built;
    boolean startsBuild;
    synchronized (this) {
      Snapshot current = index == null ? null : index.catchUp();
      reportSize();
      if (current != null) {
        return Future.succeededFuture(current);
      }
      index = null;
      startsBuild = building == null;
      built = building == null ? new CompletableFuture<>() : building;
      building = built;
    }
    if (startsBuild) {
      return build(view, loop).onComplete(built::complete, built::completeExceptionally);
    }
    // The build in progress may be for an older view, so catch up afterward.
    return loop.onLoop(built).compose(done -> get(view, loop));
  }

  private Future<Snapshot> build(CatalogueView view, DialectLoop loop) {
    CatalogueCursor cursor = loop.cursor();
    return loop.offLoop(() -> new NodeIndex(naming, cursor, view))
        .onFailure(cause -> install(null))
        .map(built -> {
          Snapshot first = built.snapshotOf(view);
          install(built);
          return first;
        });
  }

  private synchronized void install(@Nullable NodeIndex built) {
    index = built;
    building = null;
    reportSize();
  }

  private void reportSize() {
    sizeListener.accept(index == null ? 0 : index.heapBytes());
  }
}
