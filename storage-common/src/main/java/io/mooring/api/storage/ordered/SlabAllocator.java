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
 * Stores the records of rows in large buffers outside the heap, called slabs, and reuses a slab
 * when no reader can see any of its rows. Rows in slabs cost the garbage collector nothing. Apply
 * thread.
 *
 * <pre>
 *   current ──full──► in use ──last row gone──► emptied ──next heap state──► retired ──► free
 *      ▲                                                     no reader of its epochs left  │
 *      └───────────────────────────────────────────────────────────────────────────────────┘
 * </pre>
 *
 * <p>A row is released when the store contains it and the next published heap state does not: it
 * was merged, or superseded by a change that the writer has processed. Rows are released in a
 * different order than they were added, so slabs take about twice the bytes of their rows.
 */
final class SlabAllocator {

  /** A record larger than this fraction of a slab stays an object of its own. */
  private static final int SMALLEST_SHARE = 16;

  /** Free slabs beyond this limit become {@link #surplus}. */
  private static final int MAX_FREE_BYTES = 64 << 20;

  /** A slab that only readers of epochs up to {@code lastEpoch} may still see. */
  private record Retired(Slab slab, long lastEpoch) {}

  private final ArrayDeque<Slab> free = new ArrayDeque<>();

  /**
   * Free slabs that the garbage collector may take. Until it does they are reused: direct memory
   * causes no collection, so slabs that were merely dropped could pile up.
   */
  private final ArrayDeque<WeakReference<Slab>> surplus = new ArrayDeque<>();

  private final ArrayDeque<Retired> retired = new ArrayDeque<>();
  private final List<Slab> emptied = new ArrayList<>();

  /** Epochs that have ended but still have readers, oldest first. */
  private final ArrayDeque<ReaderEpoch> past = new ArrayDeque<>();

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

  /** The epoch of the heap states that are published now. */
  ReaderEpoch epoch() {
    return epoch;
  }

  /**
   * Copies the record of a row into a slab.
   *
   * @param row description of the change
   * @param record its stored form, which includes the key
   * @return a row that refers to the slab, or the given row when the record is too large
   */
  Row add(Row row, ByteBuffer record) {
    int length = record.remaining();
    if (length > slabBytes / SMALLEST_SHARE) {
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
    return row.in(slab, offset, length);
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
   * The next published heap state will not contain this row, and the writer has finished with it.
   */
  void release(Row row) {
    Slab slab = row.slab;
    if (slab == null) {
      return;
    }
    if (--slab.liveRows < 0) {
      throw new IllegalStateException("a row left its slab twice");
    }
    if (slab.liveRows == 0 && slab != current) {
      emptied.add(slab);
    }
  }

  /** Releases several rows. */
  void releaseAll(Row[] rows) {
    for (Row row : rows) {
      release(row);
    }
  }

  /**
   * The epoch for the next heap state: a new one if any slab was emptied. Publish the state and
   * then call {@link #published}.
   */
  ReaderEpoch nextEpoch() {
    return emptied.isEmpty() ? epoch : new ReaderEpoch(epoch.number + 1);
  }

  /**
   * Reports that a heap state of an epoch was published. Only readers of earlier states can still
   * see the slabs that were emptied before.
   */
  void published(ReaderEpoch newEpoch) {
    if (newEpoch == epoch) {
      return;
    }
    for (Slab slab : emptied) {
      retired.add(new Retired(slab, epoch.number));
    }
    emptied.clear();
    past.add(epoch);
    epoch = newEpoch;
  }

  private void reclaim() {
    past.removeIf(ended -> !ended.hasReaders());
    for (Iterator<Retired> all = retired.iterator(); all.hasNext(); ) {
      Retired next = all.next();
      if (!seen(next)) {
        all.remove();
        assert poisoned(next.slab());
        if (free.size() < maxFreeSlabs) {
          free.add(next.slab());
        } else {
          surplus.add(new WeakReference<>(next.slab()));
        }
      }
    }
  }

  /** Overwrites a free slab, so that tests notice readers which still use it. */
  private static boolean poisoned(Slab slab) {
    byte[] poison = new byte[4 << 10];
    Arrays.fill(poison, (byte) 0xdb);
    for (int at = 0, end = slab.bytes.capacity(); at < end; at += poison.length) {
      slab.bytes.put(at, poison, 0, Math.min(poison.length, end - at));
    }
    return true;
  }

  private boolean seen(Retired retiredSlab) {
    for (ReaderEpoch ended : past) {
      if (ended.number >= retiredSlab.slab().firstEpoch
          && ended.number <= retiredSlab.lastEpoch()) {
        return true;
      }
    }
    return false;
  }

  /**
   * A buffer outside the heap with the records of many rows. {@link SlabAllocator} allocates,
   * counts and reuses it.
   */
  static final class Slab {

    /** Written by the apply thread; its position never moves. */
    final ByteBuffer bytes;

    /** The same memory, read-only. Any thread may slice it. */
    final ByteBuffer view;

    // The following fields belong to the apply thread.
    int usedBytes;
    int liveRows;

    /** Number of the {@link ReaderEpoch} in which the slab was taken into use. */
    long firstEpoch;

    Slab(int sizeBytes) {
      bytes = ByteBuffer.allocateDirect(sizeBytes);
      view = bytes.asReadOnlyBuffer();
    }
  }
}
