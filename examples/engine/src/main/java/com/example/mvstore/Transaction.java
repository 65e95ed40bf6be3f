package com.example.mvstore;

import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreTxn;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.h2.mvstore.MVMap;

/** Collects changes until the commit, so that dropping them needs no rollback. */
final class Transaction implements StoreTxn {

  private final MvStore store;
  private final List<Runnable> changes = new ArrayList<>();

  Transaction(MvStore store) {
    this.store = store;
  }

  @Override
  public void put(Space space, byte[] key, ByteBuffer value) {
    byte[] keyCopy = key.clone();
    byte[] valueCopy = new byte[value.remaining()];
    value.get(valueCopy);
    changes.add(() -> store.map(space).put(keyCopy, valueCopy));
  }

  @Override
  public void append(Space space, byte[] key, ByteBuffer value) {
    put(space, key, value);
  }

  @Override
  public void delete(Space space, byte[] key) {
    byte[] keyCopy = key.clone();
    changes.add(() -> store.map(space).remove(keyCopy));
  }

  @Override
  public void deleteRange(Space space, byte[] from, byte[] to) {
    byte[] first = from.clone();
    byte[] end = to.clone();
    changes.add(() -> removeRange(store.map(space), first, end));
  }

  private static void removeRange(MVMap<byte[], byte[]> map, byte[] first, byte[] end) {
    for (Iterator<byte[]> keys = map.keyIterator(first); keys.hasNext(); ) {
      byte[] key = keys.next();
      if (Arrays.compareUnsigned(key, end) >= 0) {
        return;
      }
      map.remove(key);
    }
  }

  @Override
  public ByteBuffer get(Space space, byte[] key) {
    return View.wrap(store.call(() -> store.map(space).get(key)));
  }

  @Override
  public void commit(long sequence) {
    store.commit(changes, sequence);
  }

  @Override
  public void close() {
    changes.clear();
  }
}
