package io.mooring.sim.cluster;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.HeapStore;
import io.mooring.api.storage.ordered.OrderedStore;
import io.mooring.api.storage.ordered.Space;
import io.mooring.api.storage.ordered.StoreCursor;
import io.mooring.api.storage.ordered.StoreTxn;
import io.mooring.api.storage.ordered.StoreView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A simulated store whose rows can disappear or revert to older values, as they would on a corrupt
 * page.
 */
final class CorruptibleStore implements OrderedStore {

  private static final List<Space> SPACES =
      List.of(Space.LATEST, Space.LATEST, Space.HISTORY, Space.TABLE);

  final HeapStore heap;
  private StoreView lastSynced;
  private long durableSequence;

  CorruptibleStore(HeapStore.Disk disk) {
    heap = new HeapStore(disk, true);
    lastSynced = heap.view();
  }

  /**
   * Durably corrupts a few adjacent rows, bypassing the engine. Each remaining record is still
   * valid on its own.
   *
   * @param stale whether the rows revert to their state at the last sync instead of disappearing
   * @return false if the chosen space has no suitable rows
   */
  boolean corruptRows(SplittableRandom random, boolean stale) {
    Space space = SPACES.get(random.nextInt(SPACES.size()));
    List<byte[]> keys = new ArrayList<>();
    try (StoreView currentView = heap.view();
        StoreCursor row = currentView.cursor(space)) {
      while (row.next()) {
        byte[] key = new byte[row.key().remaining()];
        row.key().get(key);
        if (!stale || !row.value().equals(lastSynced.get(space, key))) {
          keys.add(key);
        }
      }
    }
    if (keys.isEmpty()) {
      return false;
    }
    int first = random.nextInt(keys.size());
    int end = Math.min(keys.size(), first + 1 + random.nextInt(4));
    heap.sync(); // reports the engine's last sequence number
    try (StoreTxn txn = heap.begin()) {
      for (byte[] key : keys.subList(first, end)) {
        ByteBuffer older = stale ? lastSynced.get(space, key) : null;
        if (older == null) {
          txn.delete(space, key);
        } else {
          txn.put(space, key, ByteBuffer.allocateDirect(older.remaining()).put(older).flip());
        }
      }
      txn.commit(durableSequence);
    }
    heap.sync();
    return true;
  }

  @Override
  public void listen(Listener engine) {
    heap.listen(
        new Listener() {
          @Override
          public void durable(long sequence) {
            durableSequence = sequence;
            engine.durable(sequence);
          }

          @Override
          public void failed(EngineException cause) {
            engine.failed(cause);
          }
        });
  }

  @Override
  public void sync() {
    heap.sync();
    lastSynced = heap.view();
  }

  @Override
  public void startFlush() {
    heap.startFlush();
  }

  @Override
  public StoreTxn begin() {
    return heap.begin();
  }

  @Override
  public StoreView view() {
    return heap.view();
  }

  @Override
  public void compact() {
    heap.compact();
  }

  @Override
  public Sizes sizes() {
    return heap.sizes();
  }

  @Override
  public void close() {
    heap.close();
  }
}
