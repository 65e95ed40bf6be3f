package io.mooring.lease;

import io.mooring.base.Check;
import io.mooring.machine.lease.Lease;
import io.mooring.outage.HoldPolicy;
import io.mooring.outage.HoldPolicy.Pause;
import it.unimi.dsi.fastutil.HashCommon;
import it.unimi.dsi.fastutil.longs.Long2IntOpenHashMap;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A timer queue of leases: {@link #schedule}, {@link #cancel} and {@link #poll}. Each lease has a
 * slot in parallel arrays, a map finds the slot by lease id, and a binary heap orders the slots by
 * the time at which they are due. A lease costs about eighty bytes and no object.
 *
 * <p>The arrays are cut into pages, and the map into parts, so that neither is ever copied as a
 * whole: with a million leases, that would hold up the event loop for 40 ms.
 *
 * <p>A lease may be due before its deadline, for a checkpoint, but never after it. A renewal only
 * moves the deadline: the lease comes up at its old time, and is then scheduled again. So a renewal
 * costs one look-up, and everything else O(log leases).
 *
 * <p>Owned by {@link Lessor}, and confined to its event loop. Slots are valid until their lease is
 * cancelled.
 */
final class DeadlineQueue {

  /** Stands for the slot of a lease that is not in the queue. */
  static final int NOT_FOUND = -1;

  /** Decides what happens to a lease that is due. */
  interface Handler {

    /**
     * Handles the first lease of the queue. To go on with the next one, the handler must cancel
     * this lease or postpone it with {@link #dueAt}.
     *
     * @return false to end the poll; a lease that was neither cancelled nor postponed stays first
     */
    boolean onDue(int slot, long nowNs);
  }

  private static final int PAGE_BITS = 12;
  private static final int PAGE_SLOTS = 1 << PAGE_BITS;
  private static final int MAP_BITS = 6;

  /** The leases of some consecutive slots. */
  private static final class Page {
    final long[] ids = new long[PAGE_SLOTS];
    final long[] grantIndex = new long[PAGE_SLOTS];
    final long[] ttlSeconds = new long[PAGE_SLOTS];

    /** Without the time that the {@link #pause} gives. */
    final long[] deadlineNs = new long[PAGE_SLOTS];

    final long[] dueNs = new long[PAGE_SLOTS];
    final byte[] flags = new byte[PAGE_SLOTS];

    /** Position of a slot in the heap; for a free slot, the next free one. */
    final int[] heapPosition = new int[PAGE_SLOTS];
  }

  private final Long2IntOpenHashMap[] slots = new Long2IntOpenHashMap[1 << MAP_BITS];
  private final List<Page> pages = new ArrayList<>();
  private int[] heap = new int[64];
  private int size;
  private int slotsUsed;
  private int firstFree = NOT_FOUND;

  private Pause pause = Pause.NONE;

  DeadlineQueue() {
    clear();
  }

  int size() {
    return size;
  }

  /** Returns the slot of the lease with an id, or {@link #NOT_FOUND}. */
  int find(long leaseId) {
    return slots(leaseId).get(leaseId);
  }

  private Long2IntOpenHashMap slots(long leaseId) {
    return slots[(int) (HashCommon.mix(leaseId) >>> (Long.SIZE - MAP_BITS))];
  }

  /**
   * Returns the slot of exactly this lease, or {@link #NOT_FOUND}. The queue may still hold an
   * older lease with the same id.
   */
  int find(Lease lease) {
    int slot = find(lease.id());
    return slot != NOT_FOUND && page(slot).grantIndex[at(slot)] == lease.grantIndex()
        ? slot
        : NOT_FOUND;
  }

  /**
   * Adds a lease that is due at its deadline. It replaces a lease with the same id.
   *
   * @return its slot
   */
  int schedule(Lease lease, long deadline) {
    long leaseId = lease.id();
    cancel(leaseId);
    int slot = firstFree;
    if (slot == NOT_FOUND) {
      slot = slotsUsed++;
      if (at(slot) == 0) {
        pages.add(new Page());
      }
    } else {
      firstFree = page(slot).heapPosition[at(slot)];
    }
    if (size == heap.length) {
      heap = Arrays.copyOf(heap, size + (size >> 1));
    }
    slots(leaseId).put(leaseId, slot);
    Page page = page(slot);
    int at = at(slot);
    page.ids[at] = leaseId;
    page.grantIndex[at] = lease.grantIndex();
    page.ttlSeconds[at] = lease.ttlSeconds();
    page.deadlineNs[at] = deadline;
    page.dueNs[at] = deadline;
    page.flags[at] = 0;
    siftUp(size++, slot);
    return slot;
  }

  /** Removes the lease with an id, if there is one. */
  void cancel(long leaseId) {
    int slot = slots(leaseId).remove(leaseId);
    if (slot == NOT_FOUND) {
      return;
    }
    int position = heapPosition(slot);
    int last = heap[--size];
    if (last != slot) {
      siftUp(position, last);
      siftDown(heapPosition(last), last);
    }
    page(slot).flags[at(slot)] = 0;
    page(slot).heapPosition[at(slot)] = firstFree;
    firstFree = slot;
  }

  void clear() {
    for (int i = 0; i < slots.length; i++) {
      slots[i] = new Long2IntOpenHashMap();
      slots[i].defaultReturnValue(NOT_FOUND);
    }
    pages.clear();
    pause = Pause.NONE;
    size = 0;
    slotsUsed = 0;
    firstFree = NOT_FOUND;
  }

  /** Gives at most {@code limit} leases that are due to a handler, in the order of their times. */
  void poll(long nowNs, int limit, Handler handler) {
    for (int i = 0; i < limit && isDue(nowNs); i++) {
      if (!handler.onDue(heap[0], nowNs)) {
        return;
      }
    }
  }

  /** Returns whether any lease is due. */
  boolean isDue(long nowNs) {
    return size > 0 && nextDueNs() - nowNs <= 0;
  }

  /** Returns when the first lease is due, or {@link Long#MAX_VALUE} if there is none. */
  long nextDueNs() {
    return size == 0 ? Long.MAX_VALUE : dueNs(heap[0]);
  }

  /** Sets when a lease is due next; its deadline stays. */
  void dueAt(int slot, long ns) {
    page(slot).dueNs[at(slot)] = ns;
    siftUp(heapPosition(slot), slot);
    siftDown(heapPosition(slot), slot);
  }

  /** Lets a lease be due earlier, unless it already is. */
  void dueBy(int slot, long ns) {
    if (dueNs(slot) - ns > 0) {
      dueAt(slot, ns);
    }
  }

  /** Moves a deadline further away. The lease stays due when it was, or is due at its deadline. */
  void extend(int slot, long deadline) {
    Check.that(deadline - deadlineNs(slot) >= 0, "a deadline moved closer (P18)", id(slot));
    page(slot).deadlineNs[at(slot)] = deadline;
    if (dueNs(slot) - deadline > 0) {
      dueAt(slot, deadline);
    }
  }

  /** Extends the deadlines that a pause has passed or come close to. Their leases stay due. */
  void paused(long pauseNs, long nowNs, long arrivalNs) {
    pause = pause.next(pauseNs, nowNs, arrivalNs);
  }

  /** Clears some flags of all leases. */
  void clearFlags(int flags) {
    for (int position = 0; position < size; position++) {
      set(heap[position], flags, false);
    }
  }

  /** Returns whether a lease is in the queue, with a deadline at or before a time. */
  boolean endsBy(long leaseId, long timeNs) {
    int slot = find(leaseId);
    return slot != NOT_FOUND && page(slot).deadlineNs[at(slot)] - timeNs <= 0;
  }

  long id(int slot) {
    return page(slot).ids[at(slot)];
  }

  long ttlSeconds(int slot) {
    return page(slot).ttlSeconds[at(slot)];
  }

  long deadlineNs(int slot) {
    long ttlNs = TimeUnit.SECONDS.toNanos(ttlSeconds(slot));
    return HoldPolicy.deadlineAfter(pause, page(slot).deadlineNs[at(slot)], ttlNs);
  }

  boolean has(int slot, int flag) {
    return (page(slot).flags[at(slot)] & flag) != 0;
  }

  void set(int slot, int flag, boolean value) {
    byte[] flags = page(slot).flags;
    flags[at(slot)] = (byte) (value ? flags[at(slot)] | flag : flags[at(slot)] & ~flag);
  }

  /**
   * Reads the remaining time of the leases in some consecutive slots.
   *
   * @param fromSlot 0, and then what the last call returned
   * @param pairs gets an id and its remaining nanoseconds for each lease
   * @return the next slot to read, or {@link #NOT_FOUND} after the last one
   */
  int remaining(int fromSlot, int slots, long nowNs, LongArrayList pairs) {
    int end = Math.min(fromSlot + slots, slotsUsed);
    for (int slot = fromSlot; slot < end; slot++) {
      int position = heapPosition(slot);
      if (position >= 0 && position < size && heap[position] == slot) { // not a free slot
        pairs.add(id(slot));
        pairs.add(deadlineNs(slot) - nowNs);
      }
    }
    return end < slotsUsed ? end : NOT_FOUND;
  }

  private Page page(int slot) {
    return pages.get(slot >>> PAGE_BITS);
  }

  private static int at(int slot) {
    return slot & (PAGE_SLOTS - 1);
  }

  private long dueNs(int slot) {
    return page(slot).dueNs[at(slot)];
  }

  private int heapPosition(int slot) {
    return page(slot).heapPosition[at(slot)];
  }

  private void siftUp(int from, int slot) {
    long due = dueNs(slot);
    int to = from;
    while (to > 0) {
      int parent = (to - 1) >>> 1;
      if (due - dueNs(heap[parent]) >= 0) {
        break;
      }
      place(to, heap[parent]);
      to = parent;
    }
    place(to, slot);
  }

  private void siftDown(int from, int slot) {
    long due = dueNs(slot);
    int to = from;
    while (true) {
      int child = 2 * to + 1;
      if (child >= size) {
        break;
      }
      long childDue = dueNs(heap[child]);
      if (child + 1 < size && dueNs(heap[child + 1]) - childDue < 0) {
        child++;
        childDue = dueNs(heap[child]);
      }
      if (childDue - due >= 0) {
        break;
      }
      place(to, heap[child]);
      to = child;
    }
    place(to, slot);
  }

  private void place(int position, int slot) {
    heap[position] = slot;
    page(slot).heapPosition[at(slot)] = position;
  }
}
