package io.mooring.lease;

import com.google.protobuf.ByteString;
import io.mooring.outage.GuardedPrefix;
import io.mooring.outage.HoldPolicy;
import io.vertx.core.Future;
import java.util.List;

/** Reads what the expiry guard needs to know about the keys of leases. */
@FunctionalInterface
public interface LeaseKeys {

  /**
   * Keys that are counted together.
   *
   * @param prefix that of the rule, or of one of its directories
   */
  record Group(GuardedPrefix rule, ByteString prefix) {}

  /**
   * The part of a group that one lease has.
   *
   * @param keys the keys of the lease in the group, above 0
   * @param groupKeys all keys of the group, with or without a lease
   */
  record Share(Group group, int keys, long groupKeys) {}

  /**
   * The keys of one lease.
   *
   * @param kind a lock if any key makes it one; relayed if it has keys, and all of them are
   * @param shares its keys under the {@link GuardedPrefix guarded prefixes}
   */
  record Summary(HoldPolicy.Kind kind, List<Share> shares) {}

  /**
   * Looks up leases in the current state. Never blocks.
   *
   * @param leaseIds frozen from now on
   * @return completes on the loop of the lease clock, in the order of the ids; a failure may be
   *     temporary
   */
  Future<List<Summary>> of(long[] leaseIds);
}
