package io.mooring.base;

import io.mooring.base.MemoryUse.Kind;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Divides a member's heap among the {@link MemoryUse} accounts, so that their total fits in the
 * heap whatever clients do (J4).
 *
 * <pre>
 *   | set aside | guaranteed minimums | pool | 1/16 for the member's code and the collector |
 * </pre>
 *
 * <p>The store, revision and catalog accounts are <i>lenders</i>: while they are small, their
 * unused set-aside memory enlarges the pool. As they grow, the pool shrinks, and so does {@link
 * #lastingCapacityBytes}. Clients keep the memory that they hold long-term, however. The lender
 * learns of the shortfall from {@link #lentBytes}, and rejects whatever no longer fits. Only data
 * that is already committed, and cannot be rejected, forces them down to {@link
 * #affordableLastingBytes}.
 *
 * <p>An account that needs more than its guaranteed minimum borrows from the pool, up to its limit.
 * When the pool is empty, caches shrink first. If that is not enough, the request waits or is
 * rejected, and the accounts that have borrowed are notified of the shortage and disconnect their
 * slow readers.
 *
 * <p>The pool has no counter; its free space is derived from the accounts. Accounts therefore never
 * contend with each other, and one that is within its guaranteed minimum reads no other account.
 * Thread-safe.
 */
public final class MemoryLedger {

  private static final int UNASSIGNED_HEAP_DIVISOR = 16;

  /** The last 1/16 of the pool is reserved for {@link Kind#ESSENTIAL} accounts. */
  private static final int ESSENTIAL_POOL_DIVISOR = 16;

  /**
   * The pool is at least 1/32 of the heap. Otherwise, clients could not delete keys from a store
   * that is over its limit.
   */
  private static final int MIN_POOL_HEAP_DIVISOR = 32;

  /** A lender keeps 1/16 of its limit as headroom, so that it can grow while caches shrink. */
  private static final int HEADROOM_DIVISOR = 16;

  /** Long-lived client state may use at most half of the heap. */
  private static final int LASTING_HEAP_DIVISOR = 2;

  // Transient accounts keep min(heap / 16, pool / 4) of the pool.
  private static final int TRANSIENT_HEAP_DIVISOR = 16;
  private static final int TRANSIENT_POOL_DIVISOR = 4;

  /**
   * Scales long-lived memory usage to include its headroom: the largest client must leave 1/7 of
   * its usage free for other clients; see {@code FairShares}.
   */
  private static final double CLIENT_HEADROOM_FACTOR = 8.0 / 7;

  /** A single client can always use the whole pool or 1/4 of the heap, whichever is smaller. */
  private static final int SINGLE_CLIENT_HEAP_DIVISOR = 4;

  /**
   * How long the ledger keeps lending while the member has an apply backlog. Long enough to outlast
   * a write burst, or catching up after a restart.
   */
  private static final long BACKLOG_GRACE_NS = TimeUnit.SECONDS.toNanos(10);

  private static final long NEVER = Long.MIN_VALUE;

  /** A set-aside account that lends its unused memory to the pool. */
  private record Lender(MemoryUse use, LongSupplier usedBytes) {}

  private final long heapBytes;
  private final long poolBytes;
  private final List<MemoryUse> uses = List.of(MemoryUse.values());
  private final List<MemoryAccount> accounts;
  private final List<MemoryAccount> lastingAccounts;
  private final long lastingGuaranteedBytes;
  private volatile List<Lender> lenders = List.of();

  /** The part of the revision account that clients can never borrow. */
  private volatile long minRevisionBytes = Long.MAX_VALUE;

  /**
   * The clients' long-lived memory plus headroom, and the floor for {@link #lastingCapacityBytes}.
   */
  private volatile long promisedBytes;

  private volatile boolean lendingEnabled = true;
  private long lastCaughtUpNs = NEVER;

  /** Creates a ledger with the default limits. */
  public MemoryLedger(long heapBytes) {
    this(heapBytes, Map.of());
  }

  /**
   * Creates a ledger.
   *
   * @param limitBytes limits derived from the member's settings, which override the defaults
   */
  public MemoryLedger(long heapBytes, Map<MemoryUse, Long> limitBytes) {
    this.heapBytes = heapBytes;
    this.accounts =
        uses.stream()
            .map(use -> createAccount(use, limitBytes.getOrDefault(use, use.limitBytes(heapBytes))))
            .toList();
    this.lastingAccounts =
        uses.stream()
            .filter(use -> use.kind() == Kind.ESSENTIAL || use.kind() == Kind.LASTING)
            .map(this::account)
            .toList();
    this.lastingGuaranteedBytes =
        lastingAccounts.stream().mapToLong(MemoryAccount::guaranteedBytes).sum();
    long remainingBytes = heapBytes - heapBytes / UNASSIGNED_HEAP_DIVISOR - guaranteedBytes();
    this.poolBytes = Math.max(remainingBytes, heapBytes / MIN_POOL_HEAP_DIVISOR);
  }

  private MemoryAccount createAccount(MemoryUse use, long limitBytes) {
    return new MemoryAccount(use.guaranteedBytes(heapBytes, limitBytes), limitBytes, new Pool(use));
  }

  private long guaranteedBytes() {
    return accounts.stream().mapToLong(MemoryAccount::guaranteedBytes).sum();
  }

  public MemoryAccount account(MemoryUse use) {
    return accounts.get(uses.indexOf(use));
  }

  /** Returns the pool size when all set-aside memory is in use. */
  public long poolBytes() {
    return poolBytes;
  }

  /** Returns how much additional memory the member's settings may set aside. */
  public long spareBytes() {
    return poolBytes - heapBytes / MIN_POOL_HEAP_DIVISOR;
  }

  /** Returns the maximum combined usage of all accounts. */
  public long totalBytes() {
    return guaranteedBytes() + poolBytes;
  }

  /**
   * Lends the unused part of a set-aside account to the pool. Called during startup.
   *
   * @param usedBytes measures the account's demand, which may exceed its limit; must be cheap and
   *     thread-safe
   */
  public void lendIdle(MemoryUse use, LongSupplier usedBytes) {
    Check.that(use.kind() == Kind.SET_ASIDE, "only a set-aside account can lend memory");
    lenders = Stream.concat(lenders.stream(), Stream.of(new Lender(use, usedBytes))).toList();
  }

  /**
   * Lends the unused part of the revision account to the pool. Called during startup.
   *
   * @param neededBytes measures the memory needed by the largest possible revision; see {@link
   *     #lendIdle}
   * @param minBytes the amount that is never lent, however much clients use
   */
  public void lendRevision(LongSupplier neededBytes, long minBytes) {
    lendIdle(MemoryUse.REVISION, neededBytes);
    minRevisionBytes = minBytes;
  }

  /** Returns an account's usage. A set-aside account that is not measured is considered full. */
  public long usedBytes(MemoryUse use) {
    for (Lender lender : lenders) {
      if (lender.use == use) {
        return lender.usedBytes.getAsLong();
      }
    }
    return use.kind() == Kind.SET_ASIDE ? account(use).limitBytes() : account(use).usedBytes();
  }

  /** Returns the current combined capacity of the essential and lasting accounts. */
  public long lastingCapacityBytes() {
    long bytes = poolWithIdleBytes();
    long transientBytes =
        Math.min(heapBytes / TRANSIENT_HEAP_DIVISOR, bytes / TRANSIENT_POOL_DIVISOR);
    long availableBytes = lendingEnabled ? bytes - transientBytes : 0;
    // Even with a large store, a single client can use the whole pool and still leave headroom for
    // the others.
    long singleClientBytes =
        Math.min(Math.min(bytes, poolBytes), heapBytes / SINGLE_CLIENT_HEAP_DIVISOR);
    long minBytes = Math.max(promisedBytes, (long) (CLIENT_HEADROOM_FACTOR * singleClientBytes));
    return Math.min(Math.max(availableBytes, minBytes), maxLastingBytes());
  }

  /**
   * Caps long-lived memory so that it still fits when the catalog is full, because the catalog
   * cannot reject updates.
   */
  private long maxLastingBytes() {
    long bytes = poolBytes + lastingGuaranteedBytes;
    bytes += Math.max(0, account(MemoryUse.REVISION).limitBytes() - minRevisionBytes);
    for (Lender lender : lenders) {
      bytes += lender.use == MemoryUse.STORE ? account(lender.use).limitBytes() : 0;
    }
    return Math.min(bytes, heapBytes / LASTING_HEAP_DIVISOR);
  }

  /**
   * Returns the long-lived memory that fits in the heap alongside what the lenders are using now.
   * Unlike {@link #lastingCapacityBytes}, it reserves nothing for a future revision. It is never
   * less than clients can get with a full store.
   *
   * @param revisionBytes the part of the revision account that is in use
   */
  public long affordableLastingBytes(long revisionBytes) {
    long bytes = poolBytes + account(MemoryUse.REVISION).limitBytes() - revisionBytes;
    for (Lender lender : lenders) {
      bytes += lender.use == MemoryUse.REVISION ? 0 : idleBytes(lender);
    }
    return lastingGuaranteedBytes + Math.max(bytes, (long) (CLIENT_HEADROOM_FACTOR * poolBytes));
  }

  /** Lowers {@link #promisedBytes}, because committed data has taken part of that memory. */
  public void reducePromise(long maxBytes) {
    promisedBytes = Math.min(promisedBytes, maxBytes);
  }

  /**
   * Returns how much of a lender's limit is unavailable because clients hold that memory long-term.
   */
  public long lentBytes(MemoryUse use) {
    long othersBytes = poolBytes;
    for (Lender lender : lenders) {
      othersBytes += lender.use == use ? 0 : Math.max(0, idleBytes(lender));
    }
    return Math.max(0, minPoolBytes() - othersBytes);
  }

  /**
   * Returns the smallest pool that covers the clients' long-lived memory and leaves some for other
   * uses.
   */
  private long minPoolBytes() {
    long heldBytes = Math.max(promisedBytes, lastingBytes());
    return Math.max(0, heldBytes - lastingGuaranteedBytes) + heapBytes / MIN_POOL_HEAP_DIVISOR;
  }

  /** Returns the combined usage of the essential and lasting accounts. */
  public long lastingBytes() {
    long bytes = 0;
    for (int i = 0; i < lastingAccounts.size(); i++) {
      bytes += lastingAccounts.get(i).usedBytes();
    }
    return bytes;
  }

  /**
   * Adjusts to the lenders' current usage. Updates {@link #promisedBytes} and, if the pool has
   * shrunk below the total borrowed from it, reclaims memory from caches and slow readers. Called
   * several times per second, from a single thread.
   *
   * @param caughtUp false while the member has a large backlog of committed writes. After a grace
   *     period the ledger stops lending more, because the store may need the memory as it catches
   *     up. Having no leader does not count as a backlog, because the survivor of an outage
   *     receives the clients of all members
   */
  public void reclaim(boolean caughtUp, long nowNs) {
    if (caughtUp || lastCaughtUpNs == NEVER) {
      lastCaughtUpNs = nowNs;
    }
    lendingEnabled = nowNs - lastCaughtUpNs < BACKLOG_GRACE_NS;
    promisedBytes =
        Math.min(lastingCapacityBytes(), (long) (CLIENT_HEADROOM_FACTOR * lastingBytes()));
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

  /**
   * Returns the pool size, including memory that clients have borrowed from the revision account
   * even though a revision needs it.
   */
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
    return Math.max(bytes, heapBytes / MIN_POOL_HEAP_DIVISOR);
  }

  /**
   * Returns a lender's contribution to the pool, which is negative if the lender is over its limit.
   */
  private long idleBytes(Lender lender) {
    long limitBytes = account(lender.use).limitBytes();
    long unusedBytes = limitBytes - lender.usedBytes.getAsLong();
    return unusedBytes < 0 ? unusedBytes : Math.max(0, unusedBytes - limitBytes / HEADROOM_DIVISOR);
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

  /** One account's view of the pool. */
  final class Pool {

    private final MemoryUse borrower;

    private Pool(MemoryUse borrower) {
      this.borrower = borrower;
    }

    /**
     * Returns the total that the account may borrow, given what the other accounts have borrowed.
     */
    long creditBytes() {
      long othersBytes = 0;
      for (int i = 0; i < uses.size(); i++) {
        othersBytes += uses.get(i) == borrower ? 0 : accounts.get(i).borrowedBytes();
      }
      return Math.max(0, maxCreditBytes() - othersBytes);
    }

    /** Returns the total that the account could borrow if no other account did. */
    long maxCreditBytes() {
      long bytes = currentPoolBytes();
      return switch (borrower.kind()) {
        case SET_ASIDE -> 0;
        case ESSENTIAL -> bytes;
        case LASTING, TRANSIENT -> bytes - Math.min(bytes, poolBytes) / ESSENTIAL_POOL_DIVISOR;
      };
    }

    /** Shrinks the caches that have borrowed memory, and returns whether anything was freed. */
    boolean shrinkCaches() {
      return MemoryLedger.this.shrinkCaches();
    }

    /** Notifies the accounts that have borrowed memory that another account needs it. */
    void reportShortage() {
      MemoryLedger.this.reportShortage();
    }
  }
}
