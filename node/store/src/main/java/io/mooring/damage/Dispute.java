package io.mooring.damage;

import java.util.HashMap;
import java.util.Map;

/**
 * What a member remembers of the voters that have shown another state than its own, until a
 * majority confirms it. It is stored, so that neither a restart nor their silence erases it. The
 * rules are in {@link ComparisonDecision}.
 *
 * @param index of the checkpoint at which the newest of them has dissented. Agreement at an earlier
 *     one refutes nothing
 * @param dissenters by member id, whether that voter has verified its store and still dissented
 */
public record Dispute(long index, Map<Long, Boolean> dissenters) {

  /** The state of a member without a dissenter. */
  public static final Dispute NONE = new Dispute(0, Map.of());

  /** Copies the dissenters. */
  public Dispute {
    dissenters = Map.copyOf(dissenters);
    index = dissenters.isEmpty() ? 0 : index;
  }

  /** Whether there is a dissenter. The member then gives its store to no one. */
  public boolean isOpen() {
    return !dissenters.isEmpty();
  }

  /** Returns this dispute after a voter has shown another hash at a checkpoint. */
  Dispute with(long voterId, long atIndex, boolean verified) {
    Map<Long, Boolean> more = new HashMap<>(dissenters);
    more.merge(voterId, verified, Boolean::logicalOr);
    return new Dispute(dissenters.containsKey(voterId) ? index : Math.max(index, atIndex), more);
  }

  Dispute without(long voterId) {
    Map<Long, Boolean> fewer = new HashMap<>(dissenters);
    fewer.remove(voterId);
    return new Dispute(index, fewer);
  }
}
