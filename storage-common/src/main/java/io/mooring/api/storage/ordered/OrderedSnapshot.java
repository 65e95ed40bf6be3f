package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.TreeCursor;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A read view of one commit. It combines a heap state and a store view, neither of which is
 * affected by later commits.
 */
final class OrderedSnapshot extends StoreReader implements Snapshot {

  private final OrderedEngine engine;
  private final HeapState heap;
  private final StoreView view;
  private final long highestTombstoneMain;
  private final long readableFrom;
  private boolean closed;

  /**
   * Takes ownership of the view. The caller must fetch the heap state, then open the view, and then
   * read {@code readableFrom} and {@code highestTombstoneMain}, in that order.
   */
  OrderedSnapshot(
      OrderedEngine engine,
      HeapState heap,
      StoreView view,
      long readableFrom,
      long highestTombstoneMain,
      RecordCodec codec) {
    super(engine, codec);
    this.engine = engine;
    this.heap = heap;
    this.view = view;
    this.readableFrom = readableFrom;
    this.highestTombstoneMain = highestTombstoneMain;
  }

  @Override
  public EngineState state() {
    return heap.state();
  }

  @Override
  @Nullable Row overlayGet(byte[] key) {
    checkOpen();
    return heap.overlay().get(key);
  }

  @Override
  TreeCursor<Row> overlayCursor(byte[] from, byte @Nullable [] to) {
    return heap.overlay().cursor(from, to);
  }

  @Override
  ChangeWindow<Row> tail() {
    return heap.tail();
  }

  @Override
  @Nullable TableRow tableOverlayGet(byte[] storeKey) {
    checkOpen();
    return heap.tables().get(storeKey);
  }

  @Override
  TreeCursor<TableRow> tableOverlayCursor(byte[] from, byte[] to) {
    return heap.tables().cursor(from, to);
  }

  @Override
  long newestMain() {
    return heap.state().revision();
  }

  @Override
  StoreView view() {
    checkOpen();
    return view;
  }

  @Override
  long highestTombstoneMain() {
    return highestTombstoneMain;
  }

  @Override
  long readableFrom() {
    return readableFrom;
  }

  @Override
  public long count(byte[] from, byte @Nullable [] to, long atRevision) {
    long revision = clampRevision(atRevision);
    CountCheckpoints.Checkpoint next = heap.checkpoints().ceiling(revision);
    return next == null || revision == newestMain()
        ? heap.counts().count(this, newestMain(), from, to, revision)
        : next.counts().count(this, next.revision(), from, to, revision);
  }

  @Override
  public List<byte[]> splitKeys(long rangeKeys) {
    return heap.counts().splitKeys(rangeKeys);
  }

  private void checkOpen() {
    if (closed || engine.isStoreClosed()) {
      throw engine.closedException();
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      view.close();
      engine.onSnapshotClosed(heap, codec);
    }
  }
}
