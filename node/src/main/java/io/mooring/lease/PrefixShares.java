package io.mooring.lease;

import com.google.protobuf.ByteString;
import io.vertx.core.Future;
import java.util.List;

/**
 * Finds out which part of the keys under the {@link GuardedPrefix guarded prefixes} a lease has.
 */
@FunctionalInterface
public interface PrefixShares {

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
   * Looks up leases in the current state. Never blocks.
   *
   * @param leaseIds frozen from now on
   * @return completes on the loop of the lease clock, with the shares of each lease in the order of
   *     the ids; a failure may be temporary
   */
  Future<List<List<Share>>> of(long[] leaseIds);
}
