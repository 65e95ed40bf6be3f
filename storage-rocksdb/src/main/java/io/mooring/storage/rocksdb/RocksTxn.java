package io.mooring.storage.rocksdb;

import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreTxn;
import io.mooring.storage.rocksdb.FileCompactor.Tombstones;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** A write transaction, implemented as a RocksDB write batch. */
final class RocksTxn implements StoreTxn {

  private final RocksStore store;
  private final WriteBatch batch = new WriteBatch();
  private final ScratchPool.Pair scratch;
  private final ScratchPool.Scratch keyBuffer;
  private final Map<Space, Tombstones> deleted = new EnumMap<>(Space.class);
  private boolean closed;

  /**
   * The caller must have acquired a reference to the store. Closing the transaction releases it.
   */
  RocksTxn(RocksStore store) {
    this.store = store;
    scratch = store.scratchPool().acquire();
    keyBuffer = scratch.key();
  }

  @Override
  public void put(Space space, byte[] key, ByteBuffer value) {
    checkOpen();
    try {
      if (this.keyBuffer.fits(key.length)) {
        batch.put(store.family(space), this.keyBuffer.fill(key), value);
      } else {
        byte[] copy = new byte[value.remaining()];
        value.get(copy);
        batch.put(store.family(space), key, copy);
      }
    } catch (RocksDBException e) {
      throw store.errors().ofWrite("cannot put", e);
    }
  }

  @Override
  public void append(Space space, byte[] key, ByteBuffer value) {
    put(space, key, value);
  }

  @Override
  public void delete(Space space, byte[] key) {
    checkOpen();
    try {
      batch.delete(store.family(space), key);
    } catch (RocksDBException e) {
      throw store.errors().ofWrite("cannot delete", e);
    }
    byte[] keyCopy = key.clone();
    deleted.merge(space, new Tombstones(1, keyCopy, keyCopy), Tombstones::plus);
  }

  @Override
  public void deleteRange(Space space, byte[] from, byte[] to) {
    checkOpen();
    try {
      batch.deleteRange(store.family(space), from, to);
    } catch (RocksDBException e) {
      throw store.errors().ofWrite("cannot delete a range", e);
    }
  }

  @Override
  public @Nullable ByteBuffer get(Space space, byte[] key) {
    checkOpen();
    return store.get(space, store.latestReadOptions(), key, scratch);
  }

  @Override
  public void commit(long sequence) {
    checkOpen();
    store.commit(batch, deleted, sequence);
    close();
  }

  private void checkOpen() {
    if (closed) {
      throw store.errors().closed();
    }
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    batch.close();
    store.scratchPool().release(scratch);
    store.onTxnClosed();
  }
}
