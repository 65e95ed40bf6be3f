package io.mooring.damage;

import java.util.HashMap;
import java.util.Map;

/**
 * An unresolved state hash mismatch: the voters that have reported a state different from this
 * member's. It lasts until a majority confirms this member's state, and is persisted so that it
 * survives a restart or those voters becoming unresponsive. {@link ComparisonDecision} has the
 * rules.
 *
 * @param index the checkpoint at which the most recent dissenter disagreed. Agreement at an earlier
 *     checkpoint resolves nothing
 * @param dissenters for each dissenting voter's ID, whether it still disagreed after verifying its
 *     store
 */
public record HashMismatch(long index, Map<Long, Boolean> dissenters) {

  /** No mismatch. */
  public static final HashMismatch NONE = new HashMismatch(0, Map.of());

  public HashMismatch {
    dissenters = Map.copyOf(dissenters);
    index = dissenters.isEmpty() ? 0 : index;
  }

  /** Whether any voter disagrees. If so, this member does not send its store to any other. */
  public boolean isUnresolved() {
    return !dissenters.isEmpty();
  }

  /**
   * Returns a copy that also records that a voter reported a different hash at checkpoint {@code
   * atIndex}.
   */
  HashMismatch with(long voterId, long atIndex, boolean verified) {
    Map<Long, Boolean> updated = new HashMap<>(dissenters);
    updated.merge(voterId, verified, Boolean::logicalOr);
    return new HashMismatch(
        dissenters.containsKey(voterId) ? index : Math.max(index, atIndex), updated);
  }

  HashMismatch without(long voterId) {
    Map<Long, Boolean> remaining = new HashMap<>(dissenters);
    remaining.remove(voterId);
    return new HashMismatch(index, remaining);
  }
}
