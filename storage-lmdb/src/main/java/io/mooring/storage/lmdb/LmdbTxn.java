package io.mooring.storage.lmdb;

import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreTxn;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.GetOp;
import org.lmdbjava.PutFlags;

/** The write transaction. LMDB syncs it on commit. */
final class LmdbTxn implements StoreTxn {

  private final LmdbStore store;
  private final NativeTxn transaction;
  private final Map<Space, Cursor<ByteBuffer>> cursors = new EnumMap<>(Space.class);
  private long writtenBytes;
  private int largestValueBytes;
  private boolean done;

  LmdbTxn(LmdbStore store, NativeTxn transaction) {
    this.store = store;
    this.transaction = transaction;
  }

  @Override
  public void put(Space space, byte[] key, ByteBuffer value) {
    try {
      ByteBuffer valueBuffer = recordValue(value);
      if (key.length > LongKeys.MAX_PLAIN_BYTES) {
        LongKeys.put(transaction, space, key, valueBuffer);
      } else {
        cursor(space).put(transaction.key(key), valueBuffer);
      }
    } catch (RuntimeException e) {
      throw LmdbErrors.of(store.directory(), e);
    }
  }

  @Override
  public void append(Space space, byte[] key, ByteBuffer value) {
    try {
      ByteBuffer valueBuffer = recordValue(value);
      cursor(space).put(transaction.key(key), valueBuffer, PutFlags.MDB_APPEND);
    } catch (RuntimeException e) {
      throw LmdbErrors.of(store.directory(), e);
    }
  }

  /**
   * Records a value's size, and returns a buffer that starts at position 0, which is where LMDB
   * reads from.
   */
  private ByteBuffer recordValue(ByteBuffer value) {
    writtenBytes += value.remaining();
    largestValueBytes = Math.max(largestValueBytes, value.remaining());
    return value.position() == 0 ? value : value.slice();
  }

  /**
   * Reuses one cursor per space. Rows arrive in key order, and a cursor searches from the root only
   * when it leaves its page.
   */
  private Cursor<ByteBuffer> cursor(Space space) {
    Cursor<ByteBuffer> cursor = cursors.get(space);
    if (cursor == null) {
      cursor = transaction.databases.of(space).openCursor(transaction.txn);
      cursors.put(space, cursor);
    }
    return cursor;
  }

  private void closeCursors() {
    cursors.values().forEach(Cursor::close);
    cursors.clear();
  }

  @Override
  public void delete(Space space, byte[] key) {
    try {
      if (key.length > LongKeys.MAX_PLAIN_BYTES) {
        LongKeys.delete(transaction, space, key);
      } else {
        transaction.databases.of(space).delete(transaction.txn, transaction.key(key));
      }
    } catch (RuntimeException e) {
      throw LmdbErrors.of(store.directory(), e);
    }
  }

  @Override
  public void deleteRange(Space space, byte[] from, byte[] to) {
    ByteBuffer end = ByteBuffer.wrap(to);
    try (Cursor<ByteBuffer> cursor = transaction.databases.of(space).openCursor(transaction.txn)) {
      boolean hasRow = cursor.get(transaction.key(from), GetOp.MDB_SET_RANGE);
      while (hasRow && Space.compareKeys(cursor.key(), end) < 0) {
        cursor.delete();
        hasRow = cursor.next();
      }
    } catch (RuntimeException e) {
      throw LmdbErrors.of(store.directory(), e);
    }
  }

  @Override
  public @Nullable ByteBuffer get(Space space, byte[] key) {
    try {
      return transaction.get(space, key);
    } catch (RuntimeException e) {
      throw LmdbErrors.of(store.directory(), e);
    }
  }

  @Override
  public void commit(long sequence) {
    try {
      LmdbDatabases.Usage usage = transaction.databases.usage(transaction.txn);
      done = true;
      closeCursors();
      transaction.txn.commit();
      transaction.txn.close();
      store.onCommit(sequence, usage, writtenBytes, largestValueBytes);
    } catch (RuntimeException e) {
      throw LmdbErrors.of(store.directory(), e);
    } finally {
      store.removeUser();
    }
  }

  @Override
  public void close() {
    if (!done) {
      done = true;
      try {
        closeCursors();
        transaction.txn.abort();
        transaction.txn.close();
      } finally {
        store.removeUser();
      }
    }
  }
}
