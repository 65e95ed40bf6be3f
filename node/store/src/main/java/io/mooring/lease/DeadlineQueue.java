package io.mooring.lease;

import io.mooring.base.Check;
import io.mooring.machine.lease.Lease;
import io.mooring.outage.DeferralPolicy;
import io.mooring.outage.DeferralPolicy.Pause;
import it.unimi.dsi.fastutil.HashCommon;
import it.unimi.dsi.fastutil.longs.Long2IntOpenHashMap;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A timer queue for leases; see {@link #schedule}, {@link #cancel} and {@link #poll}. Each lease
 * occupies a slot in parallel arrays. A map finds the slot by lease ID, and a binary heap orders
 * the slots by due time. A lease takes about 80 bytes and needs no object of its own.
 *
 * <p>The arrays are paged and the map is sharded, so that neither is ever copied as a whole. With a
 * million leases, such a copy would block the event loop for 40 ms.
 *
 * <p>A lease may be due before its deadline, for a checkpoint, but never after it. A renewal only
 * moves the deadline: the lease comes due at its old time, and is then rescheduled. A renewal
 * therefore costs one lookup, and all other operations cost O(log leases).
 *
 * <p>Owned by {@link Lessor}, and confined to its event loop. A slot is valid until its lease is
 * canceled.
 */
final class DeadlineQueue {

  /** Returned instead of a slot for a lease that is not in the queue. */
  static final int NOT_FOUND = -1;

  /** Decides what happens to a lease that is due. */
  interface Handler {

    /**
     * Handles the lease at the head of the queue. To advance to the next one, the handler must
     * cancel this lease or postpone it with {@link #setDueTime}.
     *
     * @return false to stop polling. A lease that was neither canceled nor postponed stays at the
     *     head
     */
    boolean onDue(int slot, long nowNs);
  }

  private static final int PAGE_BITS = 12;
  private static final int PAGE_SLOTS = 1 << PAGE_BITS;
  private static final int SHARD_BITS = 6;

  /** A fixed-size block of consecutive slots. */
  private static final class Page {
    final long[] ids = new long[PAGE_SLOTS];
    final long[] grantIndex = new long[PAGE_SLOTS];
    final long[] ttlSeconds = new long[PAGE_SLOTS];

    /** Excludes any extension for the last {@link #pause}. */
    final long[] deadlineNs = new long[PAGE_SLOTS];

    final long[] dueNs = new long[PAGE_SLOTS];
    final byte[] flags = new byte[PAGE_SLOTS];

    /** The slot's position in the heap or, for a free slot, the next free slot. */
    final int[] heapPosition = new int[PAGE_SLOTS];
  }

  private final Long2IntOpenHashMap[] slotsById = new Long2IntOpenHashMap[1 << SHARD_BITS];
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

  /** Returns the slot of the lease with this ID, or {@link #NOT_FOUND}. */
  int find(long leaseId) {
    return shardOf(leaseId).get(leaseId);
  }

  private Long2IntOpenHashMap shardOf(long leaseId) {
    return slotsById[(int) (HashCommon.mix(leaseId) >>> (Long.SIZE - SHARD_BITS))];
  }

  /**
   * Returns the slot of this particular grant, or {@link #NOT_FOUND}. The queue may still contain
   * an older lease with the same ID, which does not match.
   */
  int find(Lease lease) {
    int slot = find(lease.id());
    return slot != NOT_FOUND && page(slot).grantIndex[offsetInPage(slot)] == lease.grantIndex()
        ? slot
        : NOT_FOUND;
  }

  /**
   * Adds a lease that is due at its deadline, replacing any lease with the same ID.
   *
   * @return its slot
   */
  int schedule(Lease lease, long deadline) {
    long leaseId = lease.id();
    cancel(leaseId);
    int slot = firstFree;
    if (slot == NOT_FOUND) {
      slot = slotsUsed++;
      if (offsetInPage(slot) == 0) {
        pages.add(new Page());
      }
    } else {
      firstFree = page(slot).heapPosition[offsetInPage(slot)];
    }
    if (size == heap.length) {
      heap = Arrays.copyOf(heap, size + (size >> 1));
    }
    shardOf(leaseId).put(leaseId, slot);
    Page page = page(slot);
    int at = offsetInPage(slot);
    page.ids[at] = leaseId;
    page.grantIndex[at] = lease.grantIndex();
    page.ttlSeconds[at] = lease.ttlSeconds();
    page.deadlineNs[at] = deadline;
    page.dueNs[at] = deadline;
    page.flags[at] = 0;
    siftUp(size++, slot);
    return slot;
  }

  /** Removes the lease with this ID, if there is one. */
  void cancel(long leaseId) {
    int slot = shardOf(leaseId).remove(leaseId);
    if (slot == NOT_FOUND) {
      return;
    }
    int position = heapPosition(slot);
    int last = heap[--size];
    if (last != slot) {
      siftUp(position, last);
      siftDown(heapPosition(last), last);
    }
    page(slot).flags[offsetInPage(slot)] = 0;
    page(slot).heapPosition[offsetInPage(slot)] = firstFree;
    firstFree = slot;
  }

  void clear() {
    for (int i = 0; i < slotsById.length; i++) {
      slotsById[i] = new Long2IntOpenHashMap();
      slotsById[i].defaultReturnValue(NOT_FOUND);
    }
    pages.clear();
    pause = Pause.NONE;
    size = 0;
    slotsUsed = 0;
    firstFree = NOT_FOUND;
  }

  /** Passes up to {@code limit} due leases to a handler, earliest first. */
  void poll(long nowNs, int limit, Handler handler) {
    for (int i = 0; i < limit && isDue(nowNs); i++) {
      if (!handler.onDue(heap[0], nowNs)) {
        return;
      }
    }
  }

  boolean isDue(long nowNs) {
    return size > 0 && nextDueNs() - nowNs <= 0;
  }

  /** Returns the earliest due time, or {@link Long#MAX_VALUE} if the queue is empty. */
  long nextDueNs() {
    return size == 0 ? Long.MAX_VALUE : dueNs(heap[0]);
  }

  /** Sets a lease's next due time, without changing its deadline. */
  void setDueTime(int slot, long ns) {
    page(slot).dueNs[offsetInPage(slot)] = ns;
    siftUp(heapPosition(slot), slot);
    siftDown(heapPosition(slot), slot);
  }

  /** Brings a lease's due time forward to {@code ns}, unless it is already earlier. */
  void ensureDueBy(int slot, long ns) {
    if (dueNs(slot) - ns > 0) {
      setDueTime(slot, ns);
    }
  }

  /**
   * Extends a deadline. The due time is unchanged, except that it is capped at the new deadline.
   */
  void extend(int slot, long deadline) {
    Check.that(
        deadline - deadlineNs(slot) >= 0, "a lease deadline must not move earlier (P18)", id(slot));
    page(slot).deadlineNs[offsetInPage(slot)] = deadline;
    if (dueNs(slot) - deadline > 0) {
      setDueTime(slot, deadline);
    }
  }

  /**
   * Extends the deadlines that passed during a process pause or fall shortly after it. Due times
   * are unchanged.
   */
  void onPause(long pauseNs, long nowNs, long arrivalNs) {
    pause = pause.next(pauseNs, nowNs, arrivalNs);
  }

  /** Clears the given flags on all leases. */
  void clearFlags(int flags) {
    for (int position = 0; position < size; position++) {
      setFlag(heap[position], flags, false);
    }
  }

  /** Returns whether a lease is in the queue and its deadline is at or before {@code timeNs}. */
  boolean expiresBy(long leaseId, long timeNs) {
    int slot = find(leaseId);
    return slot != NOT_FOUND && page(slot).deadlineNs[offsetInPage(slot)] - timeNs <= 0;
  }

  long id(int slot) {
    return page(slot).ids[offsetInPage(slot)];
  }

  long ttlSeconds(int slot) {
    return page(slot).ttlSeconds[offsetInPage(slot)];
  }

  long deadlineNs(int slot) {
    long ttlNs = TimeUnit.SECONDS.toNanos(ttlSeconds(slot));
    return DeferralPolicy.deadlineAfter(pause, page(slot).deadlineNs[offsetInPage(slot)], ttlNs);
  }

  boolean hasFlag(int slot, int flag) {
    return (page(slot).flags[offsetInPage(slot)] & flag) != 0;
  }

  void setFlag(int slot, int flag, boolean value) {
    byte[] flags = page(slot).flags;
    flags[offsetInPage(slot)] =
        (byte) (value ? flags[offsetInPage(slot)] | flag : flags[offsetInPage(slot)] & ~flag);
  }

  /**
   * Reads the remaining time of the leases in a range of slots.
   *
   * @param fromSlot 0 on the first call, and then the result of the previous call
   * @param pairs receives each lease's ID, followed by its remaining nanoseconds
   * @return the next slot to read, or {@link #NOT_FOUND} after the last one
   */
  int readRemaining(int fromSlot, int maxSlots, long nowNs, LongArrayList pairs) {
    int end = Math.min(fromSlot + maxSlots, slotsUsed);
    for (int slot = fromSlot; slot < end; slot++) {
      int position = heapPosition(slot);
      if (position >= 0 && position < size && heap[position] == slot) { // the slot is in use
        pairs.add(id(slot));
        pairs.add(deadlineNs(slot) - nowNs);
      }
    }
    return end < slotsUsed ? end : NOT_FOUND;
  }

  private Page page(int slot) {
    return pages.get(slot >>> PAGE_BITS);
  }

  private static int offsetInPage(int slot) {
    return slot & (PAGE_SLOTS - 1);
  }

  private long dueNs(int slot) {
    return page(slot).dueNs[offsetInPage(slot)];
  }

  private int heapPosition(int slot) {
    return page(slot).heapPosition[offsetInPage(slot)];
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
    page(slot).heapPosition[offsetInPage(slot)] = position;
  }
}
