package io.mooring.eventloop;

import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Divides one resource among clients, by max-min fairness. While some is free, any client may take
 * it. When it is short, the largest holder gives way to a smaller one, and is refused itself.
 *
 * <pre>
 *   all --+-- user ------ address --+-- connection: its holds, the newest first
 *         |                         +-- connection
 *         +-- (no user) - address ----- connection
 * </pre>
 *
 * <p>A request walks down its own path. At the first level where another branch holds more than its
 * own would, that branch loses the newest holds of its largest connection. So a connection outlasts
 * its streams, and a stream its watchers. Each address without a user is a branch of the top level.
 *
 * <p>An eviction counts at once, and its owner closes the thing in a task of its own loop. So a
 * request never waits for another client. Any thread: all loops decide under one lock, since a
 * refusal from outdated figures would be final for a watcher of etcd's Go client.
 */
public final class FairShares {

  /** How far a hold may exceed the capacity, so that connected clients are still served. */
  public enum Margin {
    NONE(0),
    CALL(1),
    RENEWAL(2);

    private static final int STEP_PART = 32;

    private final int steps;

    Margin(int steps) {
      this.steps = steps;
    }

    private long above(long capacity) {
      return capacity + capacity / STEP_PART * steps;
    }
  }

  /** When transient accounts cause the shortage, only a holder of this part gives way. */
  private static final int DOMINANT_PART = 4;

  /** The last is the one to give way. */
  private static final Comparator<Branch> BY_SIZE =
      Comparator.comparingLong(Branch::weight).thenComparingLong(branch -> branch.number);

  /**
   * The state of the resource.
   *
   * @param largest names the largest holder; empty if there is none
   * @param lastEvicted names the holder that has last given way
   */
  public record Usage(
      long held,
      long capacity,
      String largest,
      long heldByLargest,
      long evictions,
      String lastEvicted) {}

  private record Anonymous(String address) {}

  private final LongUnaryOperator capacityBeside;
  private final long minShare;
  private final Branch root = new Branch(null, "", 0);
  private long branchCount;
  private long evictions;
  private Holder lastEvicted = Holder.MEMBER;

  /**
   * Creates the shares of a resource.
   *
   * @param capacityBeside returns the present capacity, given what all holders have
   * @param minShare an address with no more gives way to no request. Otherwise too many equal
   *     clients would displace each other's streams until none of them works
   */
  FairShares(LongUnaryOperator capacityBeside, long minShare) {
    this.capacityBeside = capacityBeside;
    this.minShare = minShare;
  }

  /**
   * Takes an amount, from larger holders if need be; null if it is refused.
   *
   * @param account counts the amount, if that is memory
   */
  synchronized @Nullable Hold tryHold(
      Holder holder,
      @Nullable MemoryAccount account,
      long amount,
      Margin margin,
      Executor loop,
      Runnable evict) {
    long capacity = capacity();
    boolean fits = root.held + amount <= margin.above(capacity);
    if (!fits || (account != null && !account.tryAcquire(amount))) {
      if (!displace(
          holder, amount, fits ? Math.max(minShare, capacity / DOMINANT_PART) : minShare)) {
        if (account != null && !fits) {
          account.countRefusal();
        }
        return null;
      }
      if (account != null) {
        account.acquire(amount);
      }
    }
    Entry entry = new Entry(holder, account, amount, loop, evict);
    entry.link();
    return entry;
  }

  synchronized long capacity() {
    return capacityBeside.applyAsLong(root.held);
  }

  private boolean displace(Holder requester, long amount, long keptAmount) {
    long goal = root.held - amount;
    while (root.held > goal) {
      Branch larger = largerThan(requester, amount, keptAmount);
      if (larger == null) {
        return false;
      }
      larger.nextToEvict().evict();
    }
    return true;
  }

  /** Returns the branch that must give way to a request, or null. */
  private @Nullable Branch largerThan(Holder requester, long amount, long keptAmount) {
    Branch level = root;
    for (Object key : pathOf(requester)) {
      if (level == null || level.bySize.isEmpty()) {
        break;
      }
      Branch own = level.children.get(key);
      long ownAmount = (own == null ? 0 : own.weight()) + amount;
      for (Branch other : level.bySize.descendingSet()) {
        if (other.weight() <= Math.max(ownAmount, keptAmount)) {
          break;
        }
        // A user may be large and have only small addresses. Then the next one gives way.
        Branch loser = level == root ? other.bySize.last() : other;
        if (loser.weight() > keptAmount) {
          return loser;
        }
      }
      level = own;
    }
    return null;
  }

  private static Object[] pathOf(Holder holder) {
    Object top = holder.user().isEmpty() ? new Anonymous(holder.address()) : holder.user();
    return new Object[] {top, holder.address(), holder.connection()};
  }

  /** Evicts from the largest holders what a smaller capacity no longer covers. */
  void reclaim() {
    long capacity = capacity();
    if (evictAbove(Margin.RENEWAL.above(capacity))) {
      while (evictAbove(capacity)) {
        // The lock is free between two evictions, so that no loop waits for all of them.
      }
    }
  }

  private synchronized boolean evictAbove(long limit) {
    boolean exceeded = root.held > limit;
    if (exceeded) {
      root.nextToEvict().evict();
    }
    return exceeded;
  }

  /** Moves what a connection has taken before its login to its user. */
  synchronized void assignToUser(Holder holder) {
    Branch top = root.children.get(new Anonymous(holder.address()));
    Branch connection = top == null ? null : top.bySize.last().children.get(holder.connection());
    while (connection != null && connection.newest != null) {
      Entry oldest = connection.newest.newer;
      oldest.unlink();
      oldest.link();
    }
  }

  public synchronized Usage usage() {
    boolean empty = root.bySize.isEmpty();
    return new Usage(
        root.held,
        capacity(),
        empty ? "" : root.nextToEvict().holder.toString(),
        empty ? 0 : root.bySize.last().held,
        evictions,
        lastEvicted.toString());
  }

  /** A user, an address or a connection. It exists while it holds something. */
  private static final class Branch {
    final @Nullable Branch parent;
    final Object key;
    final long number;
    final Map<Object, Branch> children = new HashMap<>(2);
    final TreeSet<Branch> bySize = new TreeSet<>(BY_SIZE);
    long held;

    // Only a connection has these. Its entries form a ring, in which the oldest follows the newest.
    long spared;
    @Nullable Entry newest;

    Branch(@Nullable Branch parent, Object key, long number) {
      this.parent = parent;
      this.key = key;
      this.number = number;
    }

    long weight() {
      return held - spared;
    }

    void add(long amount, long sparedAmount) {
      if (parent == null) {
        held += amount;
        return;
      }
      parent.bySize.remove(this);
      held += amount;
      spared += sparedAmount;
      if (held > 0) {
        parent.bySize.add(this);
      } else {
        parent.children.remove(key);
      }
      parent.add(amount, 0);
    }

    Entry nextToEvict() {
      Entry entry = newest;
      if (entry == null) {
        return bySize.last().nextToEvict();
      }
      while (entry.spared && weight() > 0) {
        entry = entry.older;
      }
      return entry;
    }
  }

  private final class Entry implements Hold {
    final Holder holder;
    final @Nullable MemoryAccount account;
    final long amount;
    final Executor loop;
    final Runnable onEviction;
    Entry older = this;
    Entry newer = this;
    boolean spared;
    volatile boolean closed;

    /** Null once it is released. */
    @Nullable Branch connection;

    Entry(
        Holder holder,
        @Nullable MemoryAccount account,
        long amount,
        Executor loop,
        Runnable onEviction) {
      Check.that(amount > 0, "an empty hold", amount);
      this.holder = holder;
      this.account = account;
      this.amount = amount;
      this.loop = loop;
      this.onEviction = onEviction;
    }

    void link() {
      Branch branch = root;
      for (Object key : pathOf(holder)) {
        Branch parent = branch;
        branch =
            parent.children.computeIfAbsent(key, same -> new Branch(parent, key, ++branchCount));
      }
      if (branch.newest != null) {
        older = branch.newest;
        newer = older.newer;
        older.newer = this;
        newer.older = this;
      }
      branch.newest = this;
      branch.add(amount, spared ? amount : 0);
      connection = branch;
    }

    void unlink() {
      Branch branch = Check.present(connection, "a hold was released twice");
      if (branch.newest == this) {
        branch.newest = older == this ? null : older;
      }
      older.newer = newer;
      newer.older = older;
      older = this;
      newer = this;
      branch.add(-amount, spared ? -amount : 0);
      connection = null;
    }

    void evict() {
      release();
      evictions++;
      lastEvicted = holder;
      loop.execute(
          () -> {
            if (!closed) {
              onEviction.run();
            }
          });
    }

    private void release() {
      unlink();
      if (account != null) {
        account.release(amount);
      }
    }

    @Override
    public void close() {
      synchronized (FairShares.this) {
        closed = true;
        if (connection != null) {
          release();
        }
      }
    }

    @Override
    public void spare() {
      synchronized (FairShares.this) {
        if (connection != null && !spared) {
          spared = true;
          connection.add(0, amount);
        }
      }
    }
  }
}
