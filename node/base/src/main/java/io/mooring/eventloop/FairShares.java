package io.mooring.eventloop;

import io.mooring.base.Check;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * Divides one resource among clients by dynamic thresholds, as a switch divides its buffer: a
 * holder may grow while it has less than a multiple of what is free. So a large holder is refused
 * before all is taken, a small one finds space, and nothing is ever taken back.
 *
 * <p>A request counts for each of its {@link Scope scopes}. The wider the scope, the larger its
 * multiple. A connection that leaks therefore stops before its address does, and leaves space for
 * the other connections from there.
 *
 * <p>A leak must not lock out the other hosts of its user or namespace. So a host that holds little
 * may use a part of the headroom of those scopes. The rest stays for other teams (G9).
 *
 * <p>Any thread.
 */
final class FairShares {

  /** A host holds little while this multiple of what it holds is free. */
  private static final int SMALL_HOST_MULTIPLE = 16;

  /** Even a host that holds nothing leaves this part of the headroom of its user and namespace. */
  private static final int OTHER_TEAMS_PART = 4;

  /** A level at which clients are told apart. Alone, a holder gets multiple / (multiple + 1). */
  enum Scope {
    /** A connection; for blocking queries, what one address holds in one namespace. */
    CLIENT(7),
    ADDRESS(11),
    USER(15),
    NAMESPACE(15);

    private final int multiple;

    Scope(int multiple) {
      this.multiple = multiple;
    }
  }

  /**
   * One holder.
   *
   * @param name as the log shows it
   * @param connection tells apart connections over a Unix socket, which have the same name
   */
  record ShareKey(Scope scope, String name, long connection) {}

  /** What one holder has. */
  record Holding(String holder, long amount) {}

  private static final class Share {
    final ShareKey key;
    long held;

    Share(ShareKey key) {
      this.key = key;
    }

    /** Returns the amount that the holder must leave free. */
    long headroom() {
      return held / key.scope.multiple;
    }
  }

  private final Map<ShareKey, Share> shares = new HashMap<>();
  private volatile long total;

  /** The share with the most headroom. When it shrinks, a larger one replaces it by asking. */
  private Share largest = new Share(new ShareKey(Scope.CLIENT, "no client", 0));

  /**
   * Adds an amount to what a client holds, or refuses it.
   *
   * @param tryTake takes the amount, if more than the given headroom of the client is free
   */
  synchronized boolean tryAdd(Holder holder, long amount, LongPredicate tryTake) {
    if (!tryTake.test(headroomOf(holder))) {
      return false;
    }
    for (ShareKey key : holder.keys()) {
      Share share = shares.computeIfAbsent(key, Share::new);
      share.held += amount;
      noteIfLargest(share);
    }
    total += amount;
    return true;
  }

  private long headroomOf(Holder holder) {
    long hostHeld = 0;
    long hostHeadroom = 0;
    long teamHeadroom = 0;
    for (ShareKey key : holder.keys()) {
      Share share = shares.get(key);
      if (share == null) {
        continue;
      }
      noteIfLargest(share);
      switch (key.scope) {
        case CLIENT, ADDRESS -> {
          hostHeld = Math.max(hostHeld, share.held);
          hostHeadroom = Math.max(hostHeadroom, share.headroom());
        }
        case USER, NAMESPACE -> teamHeadroom = Math.max(teamHeadroom, share.headroom());
      }
    }
    long forOtherTeams = (teamHeadroom + OTHER_TEAMS_PART - 1) / OTHER_TEAMS_PART;
    long forSmallerHosts = Math.min(teamHeadroom, SMALL_HOST_MULTIPLE * hostHeld);
    return Math.max(hostHeadroom, Math.max(forOtherTeams, forSmallerHosts));
  }

  private void noteIfLargest(Share share) {
    if (share.headroom() > largest.headroom() || largest.held == 0) {
      largest = share;
    }
  }

  /**
   * Adds one of a resource that is counted. The headroom of the largest holder lies beyond the
   * limit: a lone proxy gets the whole limit, and others still find a place beside it.
   *
   * @param maxFree how many more fit into the memory that is free
   */
  boolean tryAddOne(Holder holder, long limit, long maxFree) {
    return tryAdd(
        holder, 1, headroom -> Math.min(maxFree, limit + largest.headroom() - total) > headroom);
  }

  synchronized void remove(Holder holder, long amount) {
    for (ShareKey key : holder.keys()) {
      Share share = Check.present(shares.get(key), "a share was released twice");
      share.held -= amount;
      if (share.held == 0) {
        shares.remove(key);
      }
    }
    total -= amount;
  }

  synchronized boolean hasShare(ShareKey key) {
    return shares.containsKey(key);
  }

  /** Returns what all clients hold. */
  long total() {
    return total;
  }

  synchronized Holding largest() {
    return new Holding(largest.key.name, largest.held);
  }
}
