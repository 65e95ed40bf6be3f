package io.mooring.raft;

import io.mooring.eventloop.Loop;
import io.vertx.core.Future;

/** Transfers leadership. */
public interface Leadership {

  /**
   * Transfers leadership from this member, which must be the leader, to another voter. Any loop.
   *
   * @param loop the loop on which the future completes
   * @param memberId a voter other than this member
   * @param deadlineNs on that loop's clock
   * @return a future that completes once this member follows the new leader, or fails with {@code
   *     TRANSFER_TIMEOUT}
   */
  Future<Void> transfer(Loop loop, long memberId, long deadlineNs);
}
