package io.mooring.storage.rocksdb;

import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreCursor;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * A cursor over one column family. The range end, if any, is passed to RocksDB as the upper bound.
 * Without that bound, the step past the last row might have to skip many deleted rows.
 */
final class RocksCursor implements StoreCursor {

  private static final int NOT_READ = -1;

  private final RocksView view;
  private final RocksStore store;
  private final @Nullable Slice end;
  private final @Nullable ReadOptions boundedReadOptions;
  private final RocksIterator iterator;
  private final ScratchPool.Pair scratch;
  private boolean positioned;
  private boolean valid;
  private boolean closed;
  private int keyBytes = NOT_READ;
  private int valueBytes = NOT_READ;

  RocksCursor(
      RocksView view,
      RocksStore store,
      Space space,
      SharedSnapshot snapshot,
      byte @Nullable [] to) {
    this.view = view;
    this.store = store;
    if (to == null) {
      end = null;
      boundedReadOptions = null;
      iterator = store.iterator(space, snapshot.readOptions());
    } else {
      // The slice and the options must outlive the iterator.
      end = new Slice(to);
      boundedReadOptions = new ReadOptions(snapshot.readOptions()).setIterateUpperBound(end);
      iterator = store.iterator(space, boundedReadOptions);
    }
    scratch = store.scratchPool().acquire();
  }

  @Override
  public boolean seek(byte[] from) {
    checkOpen();
    positioned = true;
    iterator.seek(from);
    return updateValid();
  }

  @Override
  public boolean next() {
    checkOpen();
    if (!positioned) {
      positioned = true;
      iterator.seekToFirst();
      return updateValid();
    }
    if (!valid) {
      return false;
    }
    iterator.next();
    return updateValid();
  }

  /**
   * Updates the cursor's state after the iterator has moved. An iterator that hits a corrupt block
   * simply appears to be at its end, so its status must be checked.
   */
  private boolean updateValid() {
    keyBytes = NOT_READ;
    valueBytes = NOT_READ;
    valid = iterator.isValid();
    if (!valid) {
      try {
        iterator.status();
      } catch (RocksDBException e) {
        throw store.errors().of("cannot iterate", e);
      }
    }
    return valid;
  }

  @Override
  public ByteBuffer key() {
    checkPositioned();
    if (keyBytes == NOT_READ) {
      keyBytes = iterator.key(scratch.key().clear());
      if (!scratch.key().fits(keyBytes)) {
        iterator.key(scratch.key().heapArray(keyBytes));
      }
    }
    return scratch.key().readOnly(keyBytes);
  }

  @Override
  public ByteBuffer value() {
    checkPositioned();
    if (valueBytes == NOT_READ) {
      valueBytes = iterator.value(scratch.value().clear());
      if (!scratch.value().fits(valueBytes)) {
        iterator.value(scratch.value().heapArray(valueBytes));
      }
    }
    return scratch.value().readOnly(valueBytes);
  }

  private void checkPositioned() {
    checkOpen();
    if (!valid) {
      throw new IllegalStateException("cursor is not at a row");
    }
  }

  private void checkOpen() {
    if (closed || store.isClosed()) {
      throw store.errors().closed();
    }
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    iterator.close();
    if (boundedReadOptions != null) {
      boundedReadOptions.close();
    }
    if (end != null) {
      end.close();
    }
    store.scratchPool().release(scratch);
    view.onCursorClosed(this);
  }
}
