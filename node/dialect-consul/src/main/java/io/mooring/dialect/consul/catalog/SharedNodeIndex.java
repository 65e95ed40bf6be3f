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
 * The {@link NodeIndex} of a member. It is built off the loops when it is first asked for, and
 * again after it has lagged too far; so it costs nothing unless it is used. Any loop.
 */
final class SharedNodeIndex {

  private final NodeIndex.Naming naming;
  private final LongConsumer heapBytes;
  private @Nullable NodeIndex index;

  /** Null unless an index is being built. */
  private @Nullable CompletableFuture<Snapshot> building;

  /** Creates an index that reports its size to {@code heapBytes}. */
  SharedNodeIndex(NodeIndex.Naming naming, LongConsumer heapBytes) {
    this.heapBytes = heapBytes;
    this.naming = naming;
  }

  /** Returns the index of a loaded view, or of a later one; null while it is being built. */
  @Nullable Snapshot poll(CatalogueView view, DialectLoop loop) {
    return get(view, loop).result();
  }

  /** Returns the index of a loaded view, or of a later one. */
  Future<Snapshot> get(CatalogueView view, DialectLoop loop) {
    CompletableFuture<Snapshot> built;
    boolean builds;
    synchronized (this) {
      Snapshot current = index == null ? null : index.catchUp();
      reportSize();
      if (current != null) {
        return Future.succeededFuture(current);
      }
      index = null;
      builds = building == null;
      built = building == null ? new CompletableFuture<>() : building;
      building = built;
    }
    if (builds) {
      return build(view, loop).onComplete(built::complete, built::completeExceptionally);
    }
    // That build may be of an earlier view.
    return loop.onLoop(built).compose(done -> get(view, loop));
  }

  private Future<Snapshot> build(CatalogueView view, DialectLoop loop) {
    CatalogueCursor cursor = loop.cursor();
    return loop.offLoop(() -> new NodeIndex(naming, cursor, view))
        .onFailure(cause -> install(null))
        .map(
            built -> {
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
    heapBytes.accept(index == null ? 0 : index.heapBytes());
  }
}
