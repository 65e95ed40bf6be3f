package io.mooring.base;

import io.mooring.base.MemoryUse.Kind;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Divides the heap of a member among the accounts of {@link MemoryUse}, so that their sum fits it
 * whatever clients do (J4).
 *
 * <pre>
 *   | set aside | guaranteed parts | the pool | 1/16 for the member's code and the collector |
 * </pre>
 *
 * <p>An account that needs more than its guaranteed part borrows from the pool, up to its limit.
 * When the pool is empty, the caches shrink. If that is not enough, the request is refused or
 * waits, and the accounts that have borrowed learn of the shortage and close their slow readers.
 *
 * <p>The pool has no counter: what is left of it follows from the accounts. So accounts never
 * contend with each other, and one within its guaranteed part looks at no other. Any thread.
 */
public final class MemoryLedger {

  private static final int UNASSIGNED_HEAP_PART = 16;

  /** Only {@link Kind#ESSENTIAL} accounts get this last part of the pool. */
  private static final int ESSENTIAL_POOL_PART = 16;

  /** Settings that set aside too much still leave a pool, or the member could serve no client. */
  private static final int MIN_POOL_HEAP_PART = 32;

  /** An account that is set aside, and lends what it does not use. */
  private record Lender(MemoryUse use, LongSupplier usedBytes) {}

  private final long heapBytes;
  private final long poolBytes;
  private final List<MemoryUse> uses = List.of(MemoryUse.values());
  private final List<MemoryAccount> accounts;
  private volatile List<Lender> lenders = List.of();

  /** Creates a ledger with the default limits. */
  public MemoryLedger(long heapBytes) {
    this(heapBytes, Map.of());
  }

  /**
   * Creates a ledger.
   *
   * @param limitBytes the limits that follow from the member's settings, instead of the defaults
   */
  public MemoryLedger(long heapBytes, Map<MemoryUse, Long> limitBytes) {
    this.heapBytes = heapBytes;
    this.accounts =
        uses.stream()
            .map(use -> open(use, limitBytes.getOrDefault(use, use.limitBytes(heapBytes))))
            .toList();
    long leftBytes = heapBytes - heapBytes / UNASSIGNED_HEAP_PART - guaranteedBytes();
    this.poolBytes = Math.max(leftBytes, heapBytes / MIN_POOL_HEAP_PART);
  }

  private MemoryAccount open(MemoryUse use, long limitBytes) {
    return new MemoryAccount(use.guaranteedBytes(heapBytes, limitBytes), limitBytes, new Pool(use));
  }

  private long guaranteedBytes() {
    return accounts.stream().mapToLong(MemoryAccount::guaranteedBytes).sum();
  }

  public MemoryAccount account(MemoryUse use) {
    return accounts.get(uses.indexOf(use));
  }

  public long poolBytes() {
    return poolBytes;
  }

  /** Returns what all accounts may hold together. Only settings can raise it above the heap. */
  public long totalBytes() {
    return guaranteedBytes() + poolBytes;
  }

  /**
   * Lends the idle part of an account that is set aside. Called while the member starts.
   *
   * @param usedBytes measures the account; it is cheap, and runs on any thread
   */
  public void lendIdle(MemoryUse use, LongSupplier usedBytes) {
    Check.that(use.kind() == Kind.SET_ASIDE, "only what is set aside is measured");
    lenders = Stream.concat(lenders.stream(), Stream.of(new Lender(use, usedBytes))).toList();
  }

  /** Returns what an account holds. One that is set aside and not measured counts as full. */
  public long usedBytes(MemoryUse use) {
    for (Lender lender : lenders) {
      if (lender.use == use) {
        return lender.usedBytes.getAsLong();
      }
    }
    return use.kind() == Kind.SET_ASIDE ? account(use).limitBytes() : account(use).usedBytes();
  }

  private long idleBytes() {
    long idleBytes = 0;
    for (Lender lender : lenders) {
      idleBytes += Math.max(0, account(lender.use).limitBytes() - lender.usedBytes.getAsLong());
    }
    return idleBytes;
  }

  /** The pool as one account sees it. */
  final class Pool {

    private final MemoryUse borrower;

    private Pool(MemoryUse borrower) {
      this.borrower = borrower;
    }

    /** Returns what the account may borrow in all, beside what the others have borrowed. */
    long creditBytes() {
      long lastingBytes = 0;
      long transientBytes = 0;
      for (int i = 0; i < uses.size(); i++) {
        MemoryUse use = uses.get(i);
        long borrowedBytes = use == borrower ? 0 : accounts.get(i).borrowedBytes();
        if (use.kind() == Kind.TRANSIENT) {
          transientBytes += borrowedBytes;
        } else {
          lastingBytes += borrowedBytes;
        }
      }
      return creditBytes(lastingBytes, transientBytes);
    }

    /** Returns what the account may borrow while no other does. */
    long maxCreditBytes() {
      return creditBytes(0, 0);
    }

    private long creditBytes(long lastingBytes, long transientBytes) {
      long freeBytes = poolBytes - lastingBytes;
      long essentialBytes = poolBytes / ESSENTIAL_POOL_PART;
      // Transient accounts use what is idle first. If this is negative, they also use the pool.
      long idleLeftBytes = idleBytes() - transientBytes;
      long creditBytes =
          switch (borrower.kind()) {
            case SET_ASIDE -> 0;
            case ESSENTIAL -> freeBytes + Math.min(0, idleLeftBytes);
            case LASTING -> freeBytes - essentialBytes + Math.min(0, idleLeftBytes);
            case TRANSIENT -> Math.max(0, freeBytes - essentialBytes) + idleLeftBytes;
          };
      return Math.max(0, creditBytes);
    }

    /** Shrinks the caches that have borrowed; returns whether that has freed anything. */
    boolean shrinkCaches() {
      boolean freed = false;
      for (MemoryAccount account : accounts) {
        freed |= account.shrink();
      }
      return freed;
    }

    /** Tells the accounts that have borrowed that another needs the memory. */
    void reportShortage() {
      for (MemoryAccount account : accounts) {
        if (account.borrowedBytes() > 0) {
          account.countShortage();
        }
      }
    }
  }
}
