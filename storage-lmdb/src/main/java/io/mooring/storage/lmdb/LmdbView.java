package io.mooring.storage.lmdb;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreCursor;
import io.mooring.api.storage.ordered.StoreView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A read view that borrows a pooled read transaction. Closing it also closes its cursors and
 * returns the transaction. Later calls on the view throw an exception and never reach the
 * transaction, which may belong to another view by then.
 */
final class LmdbView implements StoreView {

  private final LmdbStore store;
  private final NativeTxn transaction;
  private final List<LmdbCursor> cursors = new ArrayList<>(2);
  private boolean closed;

  LmdbView(LmdbStore store, NativeTxn transaction) {
    this.store = store;
    this.transaction = transaction;
  }

  @Override
  public @Nullable ByteBuffer get(Space space, byte[] key) {
    checkOpen();
    try {
      return transaction.get(space, key);
    } catch (RuntimeException e) {
      throw error(e);
    }
  }

  @Override
  public StoreCursor cursor(Space space) {
    checkOpen();
    try {
      LmdbCursor cursor = new LmdbCursor(this, transaction, space);
      cursors.add(cursor);
      return cursor;
    } catch (RuntimeException e) {
      throw error(e);
    }
  }

  /** Returns the LMDB transaction ID of the commit that this view reads. */
  long commitId() {
    return transaction.txn.id();
  }

  void onCursorClosed(LmdbCursor cursor) {
    cursors.remove(cursor);
  }

  void checkOpen() {
    if (closed) {
      throw LmdbErrors.closed(store.directory());
    }
  }

  EngineException error(RuntimeException cause) {
    return LmdbErrors.of(store.directory(), cause);
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    for (LmdbCursor cursor : cursors) {
      cursor.release();
    }
    cursors.clear();
    store.returnToPool(transaction);
  }
}
