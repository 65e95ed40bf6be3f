package io.mooring.lease;

import com.google.protobuf.ByteString;
import io.mooring.outage.DeferralPolicy;
import io.mooring.outage.GuardedPrefix;
import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads what the expiry guard needs to know about the keys attached to leases. */
@FunctionalInterface
public interface LeaseKeys {

  /**
   * A set of keys that are counted together.
   *
   * @param prefix the rule's prefix, or one of the directories under it
   */
  record Group(GuardedPrefix rule, ByteString prefix) {}

  /**
   * One lease's share of a group.
   *
   * @param keys the number of the lease's keys in the group; positive
   * @param groupKeys the total number of keys in the group, with or without a lease
   */
  record Share(Group group, int keys, long groupKeys) {}

  /**
   * A summary of one lease's keys.
   *
   * @param kind {@code LOCK} if any key is a lock, or the kind that all of its keys have, or else
   *     {@code LEASE}
   * @param shares its keys under the {@linkplain GuardedPrefix guarded prefixes}
   * @param regions the regions that its instances state; null unless the guard covers all of its
   *     keys, because an unknown key may be a lock
   */
  record Summary(DeferralPolicy.Kind kind, List<Share> shares, @Nullable Set<String> regions) {}

  /**
   * Looks up leases in the current state. Never blocks.
   *
   * @param leaseIds must not be modified after this call
   * @return the summaries, in the order of the IDs. Completes on the strand of lease expiry; a
   *     failure may be transient
   */
  Future<List<Summary>> lookUp(long[] leaseIds);
}
