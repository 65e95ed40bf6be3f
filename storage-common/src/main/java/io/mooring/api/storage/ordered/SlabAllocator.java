package io.mooring.api.storage.ordered;

import io.mooring.api.storage.heap.ReaderEpoch;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/**
 * Stores row records in large off-heap buffers, called slabs, and reuses a slab once no reader can
 * see any of its rows. Records in slabs cost the garbage collector nothing. Apply thread only.
 *
 * <pre>
 *   current ──full──► in use ──last row gone──► emptied ──next heap state──► retired ──► free
 *      ▲                                                     no reader of its epochs left  │
 *      └───────────────────────────────────────────────────────────────────────────────────┘
 * </pre>
 *
 * <p>A row is released once it has been merged, or superseded by a change that the writer has
 * processed. By then the store contains the row, and the next published heap state does not. Rows
 * are not released in the order in which they were added, so slabs use about twice as much memory
 * as their live rows.
 *
 * <p>Direct buffers are freed only by garbage collection, and with {@code -XX:+DisableExplicitGC},
 * running out of direct memory does not trigger one. Surplus slabs are therefore reused until they
 * are collected.
 */
final class SlabAllocator {

  /** A record larger than 1/16 of the slab size stays on the heap. */
  private static final int MAX_RECORD_DIVISOR = 16;

  /** Free slabs beyond this limit become {@link #surplus}. */
  private static final int MAX_FREE_BYTES = 64 << 20;

  /**
   * A slab that may still be visible to readers, but only to those of epochs up to {@code
   * lastEpoch}.
   */
  private record Retired(Slab slab, long lastEpoch) {}

  private final ArrayDeque<Slab> free = new ArrayDeque<>();

  /**
   * Free slabs that may be garbage collected, and are reused until they are. Allocating direct
   * memory does not trigger a collection, so slabs that were simply dropped could pile up.
   */
  private final ArrayDeque<WeakReference<Slab>> surplus = new ArrayDeque<>();

  private final ArrayDeque<Retired> retired = new ArrayDeque<>();
  private final List<Slab> emptied = new ArrayList<>();

  /** Epochs that have ended but still have readers, oldest first. */
  private final ArrayDeque<ReaderEpoch> pastEpochs = new ArrayDeque<>();

  private ReaderEpoch epoch = new ReaderEpoch(0);
  private Slab current;
  private final int slabBytes;
  private final int maxFreeSlabs;

  SlabAllocator(int slabBytes) {
    this(slabBytes, MAX_FREE_BYTES);
  }

  SlabAllocator(int slabBytes, int maxFreeBytes) {
    maxFreeSlabs = maxFreeBytes / slabBytes;
    this.slabBytes = slabBytes;
    current = new Slab(slabBytes);
  }

  /** Returns the epoch of the heap states currently being published. */
  ReaderEpoch epoch() {
    return epoch;
  }

  /**
   * Copies a row's record into a slab.
   *
   * @param row the change's metadata
   * @param record its encoded form, including the key
   * @return a row backed by the slab, or the given row if the record is too large
   */
  Row add(Row row, ByteBuffer record) {
    int length = record.remaining();
    if (length > slabBytes / MAX_RECORD_DIVISOR) {
      return row;
    }
    if (current.usedBytes + length > slabBytes) {
      Slab full = current;
      current = take();
      if (full.liveRows == 0) {
        emptied.add(full);
      }
    }
    Slab slab = current;
    int offset = slab.usedBytes;
    slab.bytes.put(offset, record, record.position(), length);
    slab.usedBytes += length;
    slab.liveRows++;
    return row.withSlab(slab, offset, length);
  }

  private Slab take() {
    reclaim();
    Slab slab = free.poll();
    while (slab == null && !surplus.isEmpty()) {
      slab = surplus.remove().get();
    }
    if (slab == null) {
      slab = new Slab(slabBytes);
    }
    slab.usedBytes = 0;
    slab.firstEpoch = epoch.number;
    return slab;
  }

  /**
   * Releases a row that the writer has finished with and that the next published heap state will
   * not contain.
   */
  void release(Row row) {
    Slab slab = row.slab;
    if (slab == null) {
      return;
    }
    if (--slab.liveRows < 0) {
      throw new IllegalStateException("a row was released from its slab twice");
    }
    if (slab.liveRows == 0 && slab != current) {
      emptied.add(slab);
    }
  }

  void releaseAll(Row[] rows) {
    for (Row row : rows) {
      release(row);
    }
  }

  /**
   * Returns the epoch for the next heap state, which is a new one if any slab has been emptied. The
   * caller must publish the state and then call {@link #onPublished}.
   */
  ReaderEpoch nextEpoch() {
    return emptied.isEmpty() ? epoch : new ReaderEpoch(epoch.number + 1);
  }

  /**
   * Records that a heap state with the given epoch has been published. From then on, previously
   * emptied slabs are visible only to readers of earlier states.
   */
  void onPublished(ReaderEpoch newEpoch) {
    if (newEpoch == epoch) {
      return;
    }
    for (Slab slab : emptied) {
      retired.add(new Retired(slab, epoch.number));
    }
    emptied.clear();
    pastEpochs.add(epoch);
    epoch = newEpoch;
  }

  private void reclaim() {
    pastEpochs.removeIf(ended -> !ended.hasReaders());
    for (Iterator<Retired> all = retired.iterator(); all.hasNext(); ) {
      Retired next = all.next();
      if (!isVisibleToReaders(next)) {
        all.remove();
        assert poison(next.slab());
        if (free.size() < maxFreeSlabs) {
          free.add(next.slab());
        } else {
          surplus.add(new WeakReference<>(next.slab()));
        }
      }
    }
  }

  /** Overwrites a free slab, so that tests detect readers that still use it. */
  private static boolean poison(Slab slab) {
    byte[] poison = new byte[4 << 10];
    Arrays.fill(poison, (byte) 0xdb);
    for (int at = 0, end = slab.bytes.capacity(); at < end; at += poison.length) {
      slab.bytes.put(at, poison, 0, Math.min(poison.length, end - at));
    }
    return true;
  }

  private boolean isVisibleToReaders(Retired retiredSlab) {
    for (ReaderEpoch ended : pastEpochs) {
      if (ended.number >= retiredSlab.slab().firstEpoch
          && ended.number <= retiredSlab.lastEpoch()) {
        return true;
      }
    }
    return false;
  }

  /**
   * An off-heap buffer that holds the records of many rows. {@link SlabAllocator} allocates, tracks
   * and reuses it.
   */
  static final class Slab {

    /** Written only by the apply thread. Its position never changes. */
    final ByteBuffer bytes;

    /** A read-only view of the same memory, which any thread may slice. */
    final ByteBuffer view;

    // The following fields are confined to the apply thread.
    int usedBytes;
    int liveRows;

    /** The number of the {@link ReaderEpoch} in which the slab was put into use. */
    long firstEpoch;

    Slab(int sizeBytes) {
      bytes = ByteBuffer.allocateDirect(sizeBytes);
      view = bytes.asReadOnlyBuffer();
    }
  }
}
