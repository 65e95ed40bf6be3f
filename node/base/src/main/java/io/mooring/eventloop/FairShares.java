package io.mooring.eventloop;

import io.mooring.base.Budget;
import io.mooring.base.Check;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * Tracks how much of one resource each client holds, and derives its {@link Budget} headroom: the
 * amount that it must leave free.
 *
 * <p>A request counts against each of its {@link Scope scopes}. Wider scopes have larger multiples,
 * so a leaking connection is stopped before its address is, leaving room for other connections from
 * that address.
 *
 * <p>A leak must not lock out the other hosts that share its user or namespace. A host with low
 * usage may therefore use part of the headroom of those scopes. The rest is kept for other users
 * and namespaces (G9).
 *
 * <p>Reads may use 15/16 of the {@code replies} account, and a quarter of a reader's headroom lies
 * within that part. Calls may exceed the capacity by 1/32, and renewals by 1/16. For resources that
 * are limited by count, the largest holder's headroom lies above the limit, which allows up to 1/11
 * more connections and streams, and 1/7 more blocking queries.
 *
 * <p>Thread-safe.
 */
final class FairShares {

  /** A host's usage counts as low while the free capacity is more than 16 times that usage. */
  private static final int SMALL_HOST_MULTIPLE = 16;

  /**
   * Even a host that holds nothing must leave 1/4 of its team's headroom free for other teams. A
   * <i>team</i> is a user or a namespace.
   */
  private static final int OTHER_TEAMS_DIVISOR = 4;

  /**
   * A level at which clients are grouped. A sole holder can use multiple / (multiple + 1) of the
   * capacity.
   */
  enum Scope {
    /** A connection or, for blocking queries, one address within one namespace. */
    CLIENT(7),
    ADDRESS(11),
    USER(15),
    NAMESPACE(15);

    private final Budget rule;

    Scope(int multiple) {
      this.rule = Budget.of(0).sharedWithin(multiple);
    }
  }

  /**
   * Identifies a holder within a scope.
   *
   * @param name the name shown in the server log
   * @param connectionId distinguishes Unix socket connections, which have the same name
   */
  record ShareKey(Scope scope, String name, long connectionId) {}

  /** One holder's usage. */
  record Holding(String holder, long amount) {}

  private static final class Share {
    final ShareKey key;
    long usage;

    Share(ShareKey key) {
      this.key = key;
    }

    /** Returns the amount that the holder must leave free. */
    long headroom() {
      return key.scope.rule.headroomOf(usage);
    }
  }

  private final Map<ShareKey, Share> shares = new HashMap<>();
  private volatile long total;

  /**
   * The share with the most headroom. If it shrinks, a larger share replaces it on that share's
   * next request.
   */
  private Share largest = new Share(new ShareKey(Scope.CLIENT, "no client", 0));

  /**
   * Adds an amount to a client's usage, or returns false if it is rejected.
   *
   * @param tryTake receives the client's headroom, and acquires the amount if the free capacity
   *     exceeds that headroom
   */
  synchronized boolean tryAdd(ClientIdentity holder, long amount, LongPredicate tryTake) {
    if (!tryTake.test(headroomOf(holder))) {
      return false;
    }
    for (ShareKey key : holder.keys()) {
      Share share = shares.computeIfAbsent(key, Share::new);
      share.usage += amount;
      updateLargest(share);
    }
    total += amount;
    return true;
  }

  private long headroomOf(ClientIdentity holder) {
    long hostUsage = 0;
    long hostHeadroom = 0;
    long teamHeadroom = 0;
    for (ShareKey key : holder.keys()) {
      Share share = shares.get(key);
      if (share == null) {
        continue;
      }
      updateLargest(share);
      switch (key.scope) {
        case CLIENT, ADDRESS -> {
          hostUsage = Math.max(hostUsage, share.usage);
          hostHeadroom = Math.max(hostHeadroom, share.headroom());
        }
        case USER, NAMESPACE -> teamHeadroom = Math.max(teamHeadroom, share.headroom());
      }
    }
    long forOtherTeams = (teamHeadroom + OTHER_TEAMS_DIVISOR - 1) / OTHER_TEAMS_DIVISOR;
    long forSmallerHosts = Math.min(teamHeadroom, SMALL_HOST_MULTIPLE * hostUsage);
    return Math.max(hostHeadroom, Math.max(forOtherTeams, forSmallerHosts));
  }

  private void updateLargest(Share share) {
    if (share.headroom() > largest.headroom() || largest.usage == 0) {
      largest = share;
    }
  }

  /**
   * Adds one unit of a resource that is limited by count. The largest holder's headroom lies above
   * the limit, so a single proxy can use the whole limit and other clients still find room.
   *
   * @param maxFree how many more units fit in the free memory
   */
  boolean tryAddOne(ClientIdentity holder, long limit, long maxFree) {
    return tryAdd(
        holder,
        1,
        headroom ->
            Budget.of(Math.min(maxFree, limit + largest.headroom() - total)).admits(headroom, 1));
  }

  synchronized void remove(ClientIdentity holder, long amount) {
    for (ShareKey key : holder.keys()) {
      Share share = Check.present(shares.get(key), "a share was released twice");
      share.usage -= amount;
      if (share.usage == 0) {
        shares.remove(key);
      }
    }
    total -= amount;
  }

  synchronized boolean hasShare(ShareKey key) {
    return shares.containsKey(key);
  }

  /** Adds each connection's usage to a map from connection ID to usage. */
  synchronized void addUsageByConnection(Map<Long, Long> usage) {
    for (Share share : shares.values()) {
      if (share.key.connectionId != 0) {
        usage.merge(share.key.connectionId, share.usage, Long::sum);
      }
    }
  }

  /** Returns the total usage of all clients. */
  long total() {
    return total;
  }

  synchronized Holding largest() {
    return new Holding(largest.key.name, largest.usage);
  }
}
