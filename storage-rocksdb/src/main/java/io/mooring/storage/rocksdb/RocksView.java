package io.mooring.storage.rocksdb;

import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreCursor;
import io.mooring.api.storage.ordered.StoreView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A read view, consisting of a shared RocksDB snapshot and the cursors opened on it. All calls fail
 * once the store is closed, but the native resources are kept until the view itself is closed.
 */
final class RocksView implements StoreView {

  private final RocksStore store;
  private final SharedSnapshot snapshot;
  private final List<RocksCursor> cursors = new ArrayList<>(2);
  private ScratchPool.@Nullable Pair scratch;
  private boolean closed;

  /** The caller must have acquired a reference to the snapshot. Closing the view releases it. */
  RocksView(RocksStore store, SharedSnapshot snapshot) {
    this.store = store;
    this.snapshot = snapshot;
  }

  @Override
  public @Nullable ByteBuffer get(Space space, byte[] key) {
    checkOpen();
    if (scratch == null) {
      scratch = store.scratchPool().acquire();
    }
    return store.get(space, snapshot.readOptions(), key, scratch);
  }

  @Override
  public @Nullable ByteBuffer get(Space space, byte[] key, int minBytes) {
    if (minBytes <= ScratchPool.VALUE_BYTES) {
      return get(space, key);
    }
    checkOpen();
    return store.getOnHeap(space, snapshot.readOptions(), key);
  }

  @Override
  public StoreCursor cursor(Space space) {
    return cursor(space, null);
  }

  @Override
  public StoreCursor cursor(Space space, byte @Nullable [] to) {
    checkOpen();
    RocksCursor cursor = new RocksCursor(this, store, space, snapshot, to);
    cursors.add(cursor);
    return cursor;
  }

  /** Called by a cursor when it is closed. */
  void onCursorClosed(RocksCursor cursor) {
    cursors.remove(cursor);
  }

  private void checkOpen() {
    if (closed || store.isClosed()) {
      throw store.errors().closed();
    }
  }

  /**
   * Closes the view and its open cursors, because a native iterator must not outlive its snapshot.
   */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    for (int i = cursors.size() - 1; i >= 0; i--) {
      cursors.get(i).close();
    }
    if (scratch != null) {
      store.scratchPool().release(scratch);
    }
    snapshot.releaseReference();
  }
}
