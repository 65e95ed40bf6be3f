package io.mooring.catalogue;

import java.util.HashMap;
import java.util.Map;

/**
 * Divides the memory for instances among the namespaces. No namespace takes memory away from
 * another, and none takes the last of it.
 *
 * <pre>
 *   |◄──────────── pool: first come, first served ────────────►|◄─ reserve ─►|
 * </pre>
 *
 * <p>What a namespace gains while the pool is used up, it has <i>borrowed</i> from the reserve. It
 * may borrow only in proportion to what stays free. So a namespace that runs away stops with a part
 * of the reserve, and every other can still grow, however large it is. All debts end when the pool
 * has free memory again.
 *
 * <p>For one thread; a {@link Snapshot} is for any.
 */
public final class Shares {

  /**
   * Why a namespace grows. Each kind goes further than the one before, so that what was admitted is
   * also listed, and what is listed stays so when its status changes.
   */
  enum Growth {
    /** A door asks before it stores a registration. One namespace gets 1/2 of the reserve. */
    REGISTRATION(1),

    /** A key of a further instance is stored. One namespace gets 2/3 of the reserve. */
    ARRIVAL(2),

    /** A listed instance becomes larger. One namespace gets 4/5 of the reserve. */
    CHANGE(4);

    private final int borrowedPerFreeByte;

    Growth(int borrowedPerFreeByte) {
      this.borrowedPerFreeByte = borrowedPerFreeByte;
    }

    private boolean fits(long bytes, long freeBytes, long reserveBytes, long borrowedBytes) {
      long freeAfter = freeBytes - bytes;
      if (bytes <= 0 || freeAfter >= reserveBytes) {
        return true;
      }
      long borrowing = Math.min(bytes, reserveBytes - freeAfter);
      return freeAfter >= 0 && borrowedBytes + borrowing <= borrowedPerFreeByte * freeAfter;
    }
  }

  /**
   * The shares in one view.
   *
   * @param freeBytes of the pool and the reserve together
   * @param incomplete the namespaces of which instances are left out
   * @param refillCount how often the catalogue has looked for left-out instances that fit again. It
   *     tells apart two views with one revision
   */
  public record Snapshot(
      long freeBytes,
      long reserveBytes,
      Map<Namespace, Long> borrowedBytes,
      NamespaceSet incomplete,
      long refillCount) {

    static final Snapshot UNLIMITED =
        new Snapshot(Long.MAX_VALUE, 0, Map.of(), NamespaceSet.EMPTY, 0);

    /** Returns whether the pool is used up. */
    public boolean isOnReserve() {
      return freeBytes < reserveBytes;
    }

    /** Returns whether registrations of so many bytes fit the share of a namespace. */
    boolean admits(Namespace namespace, long bytes) {
      long borrowed = borrowedBytes.getOrDefault(namespace, 0L);
      return Growth.REGISTRATION.fits(bytes, freeBytes, reserveBytes, borrowed);
    }
  }

  private final long poolBytes;
  private final long reserveBytes;
  private final Map<Namespace, Long> used = new HashMap<>();
  private final Map<Namespace, Long> borrowed = new HashMap<>();
  private long usedBytes;
  private NamespaceSet incomplete = NamespaceSet.EMPTY;
  private long refillCount;
  private boolean unordered;

  Shares(long poolBytes, long reserveBytes) {
    this.poolBytes = poolBytes;
    this.reserveBytes = reserveBytes;
  }

  boolean fits(Namespace namespace, long bytes, Growth growth) {
    return unordered
        ? Growth.CHANGE.fits(bytes, freeBytes(), reserveBytes, excessBytes())
        : growth.fits(bytes, freeBytes(), reserveBytes, borrowed.getOrDefault(namespace, 0L));
  }

  /** Records that a namespace has grown, or for a negative number that it has shrunk. */
  void add(Namespace namespace, long bytes) {
    long excessBefore = excessBytes();
    usedBytes += bytes;
    addTo(used, namespace, bytes);
    if (excessBytes() == 0) {
      borrowed.clear();
    } else {
      addTo(borrowed, namespace, excessBytes() - excessBefore);
    }
    if (!used.containsKey(namespace)) {
      borrowed.remove(namespace);
    }
  }

  private static void addTo(Map<Namespace, Long> sums, Namespace namespace, long bytes) {
    if (sums.merge(namespace, bytes, Long::sum) == 0) {
      sums.remove(namespace);
    }
  }

  /**
   * Begins a load in the order of the keys, which does not tell which namespace came last. Until it
   * ends, only the sum of all namespaces is limited.
   */
  void beginUnordered() {
    unordered = true;
  }

  /** Ends such a load, and divides what is borrowed by the sizes of the namespaces. */
  void endUnordered() {
    unordered = false;
    borrowed.clear();
    if (excessBytes() > 0) {
      double borrowedPart = (double) excessBytes() / usedBytes;
      used.forEach((namespace, bytes) -> borrowed.put(namespace, (long) (bytes * borrowedPart)));
    }
  }

  void markIncomplete(Namespace namespace) {
    incomplete = incomplete.with(namespace);
  }

  NamespaceSet incomplete() {
    return incomplete;
  }

  /** Counts all namespaces as complete, before the left-out keys are put again. */
  void beginRefill() {
    incomplete = NamespaceSet.EMPTY;
    refillCount++;
  }

  long usedBytes() {
    return usedBytes;
  }

  private long freeBytes() {
    return poolBytes + reserveBytes - usedBytes;
  }

  private long excessBytes() {
    return Math.max(0, usedBytes - poolBytes);
  }

  Snapshot publish() {
    return new Snapshot(freeBytes(), reserveBytes, Map.copyOf(borrowed), incomplete, refillCount);
  }
}
