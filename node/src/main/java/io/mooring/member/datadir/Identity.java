package io.mooring.member.datadir;

import io.mooring.api.util.PromotedIds;
import io.mooring.api.util.ReplicaIds;

/**
 * The member and cluster IDs to which a data directory belongs. They change only when a read
 * replica is promoted.
 *
 * @param clusterId unsigned
 * @param memberId unsigned
 */
public record Identity(long clusterId, long memberId) {

  /** Whether these are a read replica's IDs. */
  public boolean isReplica() {
    return ReplicaIds.isReplica(memberId);
  }

  /** Returns the IDs that this read replica has after a promotion. */
  Identity promoted() {
    return new Identity(PromotedIds.clusterId(clusterId, memberId), PromotedIds.memberId(memberId));
  }
}
