package io.mooring.api.util;

/**
 * Derives the IDs that a read replica takes when {@code mooring recover} promotes it. Data
 * directories and clients depend on these formulas, so they must never change.
 *
 * <p>The new cluster has its own ID, so the old members can exchange no messages with it. That ID
 * also shows which cluster it replaced, which lets clients and replicas move to the new cluster and
 * refuse to move back, without any shared state:
 *
 * <pre>
 *   upper 40 bits   those of the old cluster's ID, plus 1
 *   lower 24 bits   those of the replica's random ID, in case two replicas are promoted
 * </pre>
 */
public final class PromotedIds {
  private static final int RANDOM_BITS = 24;
  private static final long RANDOM_MASK = (1L << RANDOM_BITS) - 1;

  /** Other cluster IDs are hashes, so one pair in four billion would be mistaken for relatives. */
  private static final int MAX_PROMOTIONS = 256;

  /** Odd, so that different replicas get different member IDs. */
  private static final long MIXER = 0x9e3779b97f4a7c15L;

  private PromotedIds() {}

  /** Returns the new cluster's ID, given the IDs in the replica's data directory. */
  public static long clusterId(long oldClusterId, long replicaId) {
    return ((oldClusterId >>> RANDOM_BITS) + 1) << RANDOM_BITS | (replicaId & RANDOM_MASK);
  }

  /** Returns the promoted replica's member ID. */
  public static long memberId(long replicaId) {
    return replicaId * MIXER;
  }

  /** Returns whether a cluster has replaced another one through one or more promotions. */
  public static boolean replaces(long clusterId, long oldClusterId) {
    long promotions = ((clusterId & ~RANDOM_MASK) - (oldClusterId & ~RANDOM_MASK)) >> RANDOM_BITS;
    return promotions > 0 && promotions <= MAX_PROMOTIONS;
  }
}
