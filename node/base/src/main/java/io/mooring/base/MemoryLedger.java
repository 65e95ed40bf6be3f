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
 * <p>What is set aside for the store, for a revision and for the catalogue enlarges the pool while
 * these are small. As they grow, the pool shrinks, and with it {@link #lastingCapacityBytes}; the
 * fair shares of the clients follow that. The store never waits for its memory.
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

  /** A store above its limit still leaves a pool, or no client could delete from it. */
  private static final int MIN_POOL_HEAP_PART = 32;

  /** A lender keeps this part of its limit, into which it grows until borrowers have given way. */
  private static final int HEADROOM_PART = 16;

  /** What is held for long takes at most this part of the heap. */
  private static final int LASTING_HEAP_PART = 2;

  // It leaves the smaller of these parts to transient accounts.
  private static final int TRANSIENT_HEAP_PART = 16;
  private static final int TRANSIENT_POOL_PART = 4;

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

  /** Returns the size of the pool while all that is set aside is in use. */
  public long poolBytes() {
    return poolBytes;
  }

  /** Returns how much more the member's settings may set aside. */
  public long spareBytes() {
    return poolBytes - heapBytes / MIN_POOL_HEAP_PART;
  }

  /** Returns what all accounts may hold together. */
  public long totalBytes() {
    return guaranteedBytes() + poolBytes;
  }

  /**
   * Lends the idle part of an account that is set aside. Called while the member starts.
   *
   * @param usedBytes measures what the account needs, which may exceed its limit; it is cheap, and
   *     runs on any thread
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

  /** Returns what the essential and the lasting accounts may hold together at the moment. */
  public long lastingCapacityBytes() {
    long bytes = currentPoolBytes();
    long transientBytes = Math.min(heapBytes / TRANSIENT_HEAP_PART, bytes / TRANSIENT_POOL_PART);
    return Math.min(heapBytes / LASTING_HEAP_PART, bytes - transientBytes);
  }

  /** Returns what the essential and the lasting accounts hold. */
  public long lastingBytes() {
    long bytes = 0;
    for (int i = 0; i < uses.size(); i++) {
      Kind kind = uses.get(i).kind();
      bytes += kind == Kind.ESSENTIAL || kind == Kind.LASTING ? accounts.get(i).usedBytes() : 0;
    }
    return bytes;
  }

  /** Takes memory back from caches and slow readers, if the pool has shrunk below its loans. */
  public void reclaim() {
    while (borrowedBytes() > currentPoolBytes()) {
      if (!shrinkCaches()) {
        reportShortage();
        return;
      }
    }
  }

  private long borrowedBytes() {
    return accounts.stream().mapToLong(MemoryAccount::borrowedBytes).sum();
  }

  private long currentPoolBytes() {
    long bytes = poolBytes;
    for (Lender lender : lenders) {
      long limitBytes = account(lender.use).limitBytes();
      long idleBytes = limitBytes - lender.usedBytes.getAsLong();
      bytes += idleBytes < 0 ? idleBytes : Math.max(0, idleBytes - limitBytes / HEADROOM_PART);
    }
    return Math.max(bytes, heapBytes / MIN_POOL_HEAP_PART);
  }

  private boolean shrinkCaches() {
    boolean freed = false;
    for (MemoryAccount each : accounts) {
      freed |= each.shrink();
    }
    return freed;
  }

  private void reportShortage() {
    for (MemoryAccount each : accounts) {
      if (each.borrowedBytes() > 0) {
        each.countShortage();
      }
    }
  }

  /** The pool as one account sees it. */
  final class Pool {

    private final MemoryUse borrower;

    private Pool(MemoryUse borrower) {
      this.borrower = borrower;
    }

    /** Returns what the account may borrow in all, beside what the others have borrowed. */
    long creditBytes() {
      long othersBytes = 0;
      for (int i = 0; i < uses.size(); i++) {
        othersBytes += uses.get(i) == borrower ? 0 : accounts.get(i).borrowedBytes();
      }
      return Math.max(0, maxCreditBytes() - othersBytes);
    }

    /** Returns what the account may borrow while no other does. */
    long maxCreditBytes() {
      long bytes = currentPoolBytes();
      return switch (borrower.kind()) {
        case SET_ASIDE -> 0;
        case ESSENTIAL -> bytes;
        case LASTING, TRANSIENT -> bytes - Math.min(bytes, poolBytes) / ESSENTIAL_POOL_PART;
      };
    }

    /** Shrinks the caches that have borrowed; returns whether that has freed anything. */
    boolean shrinkCaches() {
      return MemoryLedger.this.shrinkCaches();
    }

    /** Tells the accounts that have borrowed that another needs the memory. */
    void reportShortage() {
      MemoryLedger.this.reportShortage();
    }
  }
}
