package io.mooring.base;

import io.mooring.base.MemoryUse.Kind;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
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
 * these are small. As they grow, the pool shrinks, and with it {@link #lastingCapacityBytes}. But
 * what clients have borrowed for long is never taken back: it is missing from the lender, which
 * learns that from {@link #lentBytes} and refuses what no longer fits.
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

  /** A lender keeps this part of its limit, into which it grows while caches shrink. */
  private static final int HEADROOM_PART = 16;

  /** What is held for long takes at most this part of the heap. */
  private static final int LASTING_HEAP_PART = 2;

  // Transient accounts keep min(heap / 16, pool / 4) of the pool.
  private static final int TRANSIENT_HEAP_PART = 16;
  private static final int TRANSIENT_POOL_PART = 4;

  /** The largest holder leaves a seventh of what it has to the others; see {@code FairShares}. */
  private static final double WITH_HEADROOM = 8.0 / 7;

  /** One client can always hold the smaller of the pool and this part of the heap. */
  private static final int LONE_CLIENT_HEAP_PART = 4;

  /** Outlasts a burst of writes, and the catching up after a restart. */
  private static final long BACKLOG_GRACE_NS = TimeUnit.SECONDS.toNanos(10);

  private static final long NEVER = Long.MIN_VALUE;

  /** An account that is set aside, and lends what it does not use. */
  private record Lender(MemoryUse use, LongSupplier usedBytes) {}

  private final long heapBytes;
  private final long poolBytes;
  private final List<MemoryUse> uses = List.of(MemoryUse.values());
  private final List<MemoryAccount> accounts;
  private final List<MemoryAccount> lastingAccounts;
  private final long lastingGuaranteedBytes;
  private volatile List<Lender> lenders = List.of();

  /** What clients cannot borrow of a revision's memory. */
  private volatile long minRevisionBytes = Long.MAX_VALUE;

  /** What clients hold for long, with their headroom. Their capacity does not fall below it. */
  private volatile long promisedBytes;

  private volatile boolean lendsMore = true;
  private long followedNs = NEVER;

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
    this.lastingAccounts =
        uses.stream()
            .filter(use -> use.kind() == Kind.ESSENTIAL || use.kind() == Kind.LASTING)
            .map(this::account)
            .toList();
    this.lastingGuaranteedBytes =
        lastingAccounts.stream().mapToLong(MemoryAccount::guaranteedBytes).sum();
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

  /**
   * Lends the memory of a revision. Called while the member starts.
   *
   * @param neededBytes measures what the largest possible revision takes, as for {@link #lendIdle}
   * @param minBytes stays with the revision however much clients hold
   */
  public void lendRevision(LongSupplier neededBytes, long minBytes) {
    lendIdle(MemoryUse.REVISION, neededBytes);
    minRevisionBytes = minBytes;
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
    long bytes = poolWithIdleBytes();
    long transientBytes = Math.min(heapBytes / TRANSIENT_HEAP_PART, bytes / TRANSIENT_POOL_PART);
    long availableBytes = lendsMore ? bytes - transientBytes : 0;
    // Even beside a large store, one client gets the pool, and the others their headroom.
    long loneBytes = Math.min(Math.min(bytes, poolBytes), heapBytes / LONE_CLIENT_HEAP_PART);
    long minBytes = Math.max(promisedBytes, (long) (WITH_HEADROOM * loneBytes));
    return Math.min(Math.max(availableBytes, minBytes), maxLastingBytes());
  }

  /** What is held for long must still fit when the catalogue, which cannot refuse, is full. */
  private long maxLastingBytes() {
    long bytes = poolBytes + lastingGuaranteedBytes;
    bytes += Math.max(0, account(MemoryUse.REVISION).limitBytes() - minRevisionBytes);
    for (Lender lender : lenders) {
      bytes += lender.use == MemoryUse.STORE ? account(lender.use).limitBytes() : 0;
    }
    return Math.min(bytes, heapBytes / LASTING_HEAP_PART);
  }

  /** Returns how much of the limit of a lender is missing, because clients hold it for long. */
  public long lentBytes(MemoryUse use) {
    long othersBytes = poolBytes;
    for (Lender lender : lenders) {
      othersBytes += lender.use == use ? 0 : Math.max(0, idleBytes(lender));
    }
    return Math.max(0, minPoolBytes() - othersBytes);
  }

  /** Returns the pool that covers what clients hold for long, and leaves some for the rest. */
  private long minPoolBytes() {
    long heldBytes = Math.max(promisedBytes, lastingBytes());
    return Math.max(0, heldBytes - lastingGuaranteedBytes) + heapBytes / MIN_POOL_HEAP_PART;
  }

  /** Returns what the essential and the lasting accounts hold. */
  public long lastingBytes() {
    long bytes = 0;
    for (int i = 0; i < lastingAccounts.size(); i++) {
      bytes += lastingAccounts.get(i).usedBytes();
    }
    return bytes;
  }

  /**
   * Follows the lenders, several times a second: renews the promise to the clients, and takes
   * memory back from caches and slow readers if the pool has shrunk below its loans. One thread.
   *
   * @param followsLog false while the member knows of many committed writes that it lacks. After a
   *     while it lends no more, since its store may need the memory when it catches up. The lack of
   *     a leader does not count: the survivor of an outage gets the clients of all members
   */
  public void reclaim(boolean followsLog, long nowNs) {
    if (followsLog || followedNs == NEVER) {
      followedNs = nowNs;
    }
    lendsMore = nowNs - followedNs < BACKLOG_GRACE_NS;
    promisedBytes = Math.min(lastingCapacityBytes(), (long) (WITH_HEADROOM * lastingBytes()));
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

  /** Returns the pool, with what clients have borrowed even of the memory that a revision needs. */
  private long currentPoolBytes() {
    long bytes = poolWithIdleBytes();
    long missingBytes = minPoolBytes() - bytes;
    return missingBytes <= 0
        ? bytes
        : bytes
            + Math.min(missingBytes, Math.max(0, usedBytes(MemoryUse.REVISION) - minRevisionBytes));
  }

  private long poolWithIdleBytes() {
    long bytes = poolBytes;
    for (Lender lender : lenders) {
      bytes += idleBytes(lender);
    }
    return Math.max(bytes, heapBytes / MIN_POOL_HEAP_PART);
  }

  /** Returns what a lender adds to the pool; less than 0 if it is above its limit. */
  private long idleBytes(Lender lender) {
    long limitBytes = account(lender.use).limitBytes();
    long unusedBytes = limitBytes - lender.usedBytes.getAsLong();
    return unusedBytes < 0 ? unusedBytes : Math.max(0, unusedBytes - limitBytes / HEADROOM_PART);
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
