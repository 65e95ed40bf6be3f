package io.mooring.catalogue;

import io.mooring.base.Budget;
import io.mooring.base.Budget.Priority;
import java.util.HashMap;
import java.util.Map;

/**
 * Divides the catalog's instance memory among namespaces. A namespace never evicts another's
 * instances, and cannot use up all of the memory.
 *
 * <pre>
 *  |◄──────────── pool: first come, first served ────────────►|◄─ reserve ─►|
 * </pre>
 *
 * <p>Once the pool is exhausted, a namespace grows by <i>borrowing</i> from the reserve. That is a
 * {@link Budget} in which a namespace holds only its debt. A runaway namespace is therefore stopped
 * after taking part of the reserve, and every other namespace can still grow, however large it is.
 * All debts are cleared when the pool has free memory again.
 *
 * <p>Not thread-safe, but any thread may use a {@link Snapshot}.
 */
public final class NamespaceShares {

  /**
   * The reason why a namespace grows. Each kind has a higher limit than the previous one, so that
   * an admitted registration is also listed, and a listed instance stays listed when its status
   * changes.
   */
  enum Growth {
    /** An API is about to store a registration. One namespace can use up to 1/2 of the reserve. */
    REGISTRATION(1),

    /** A new instance's key has been stored. One namespace can use up to 2/3 of the reserve. */
    ARRIVAL(2),

    /** A listed instance grows. One namespace can use up to 4/5 of the reserve. */
    CHANGE(4);

    private final int maxBorrowedPerFreeByte;

    Growth(int maxBorrowedPerFreeByte) {
      this.maxBorrowedPerFreeByte = maxBorrowedPerFreeByte;
    }

    private boolean fits(long bytes, long freeBytes, long reserveBytes, long borrowedBytes) {
      long borrowing = Math.min(bytes, reserveBytes - freeBytes + bytes);
      Budget budget = Budget.of(freeBytes).sharedWithin(maxBorrowedPerFreeByte);
      return borrowing <= 0
          || budget.admits(0, borrowedBytes + borrowing, bytes, Priority.ORDINARY);
    }
  }

  /**
   * The state of the shares in one view.
   *
   * @param freeBytes the free memory in the pool and the reserve combined
   * @param incomplete the namespaces that have omitted instances
   * @param refillCount how many times the catalog has looked for omitted instances that now fit. It
   *     distinguishes two views with the same revision.
   */
  public record Snapshot(
      long freeBytes,
      long reserveBytes,
      Map<Namespace, Long> borrowedBytes,
      NamespaceSet incomplete,
      long refillCount) {

    static final Snapshot UNLIMITED =
        new Snapshot(Long.MAX_VALUE, 0, Map.of(), NamespaceSet.EMPTY, 0);

    /** Returns whether the pool is exhausted. */
    public boolean isOnReserve() {
      return freeBytes < reserveBytes;
    }

    /** Returns whether registrations of this total size fit in a namespace's share. */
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

  NamespaceShares(long poolBytes, long reserveBytes) {
    this.poolBytes = poolBytes;
    this.reserveBytes = reserveBytes;
  }

  boolean fits(Namespace namespace, long bytes, Growth growth) {
    return unordered
        ? Growth.CHANGE.fits(bytes, freeBytes(), reserveBytes, excessBytes())
        : growth.fits(bytes, freeBytes(), reserveBytes, borrowed.getOrDefault(namespace, 0L));
  }

  /** Records that a namespace has grown, or shrunk if {@code bytes} is negative. */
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
   * Starts a load in key order, which does not reveal which namespace grew last. Until {@link
   * #endUnordered}, only the total of all namespaces is limited.
   */
  void beginUnordered() {
    unordered = true;
  }

  /**
   * Ends a load in key order, and attributes the borrowed memory to the namespaces in proportion to
   * their sizes.
   */
  void endUnordered() {
    unordered = false;
    borrowed.clear();
    if (excessBytes() > 0) {
      double borrowedFraction = (double) excessBytes() / usedBytes;
      used.forEach(
          (namespace, bytes) -> borrowed.put(namespace, (long) (bytes * borrowedFraction)));
    }
  }

  void markIncomplete(Namespace namespace) {
    incomplete = incomplete.with(namespace);
  }

  NamespaceSet incomplete() {
    return incomplete;
  }

  /** Marks all namespaces as complete, because the omitted keys are about to be put again. */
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

  Snapshot freeze() {
    return new Snapshot(freeBytes(), reserveBytes, Map.copyOf(borrowed), incomplete, refillCount);
  }
}
