package io.mooring.raft;

import io.mooring.eventloop.Loop;
import io.vertx.core.Future;

/** Transfers leadership. */
public interface Leadership {

  /**
   * Makes another voter the leader; this member must lead now. Any loop.
   *
   * @param loop where the future resumes
   * @param memberId a voter, not this member
   * @param deadlineNs on that loop's clock
   * @return completes once this member follows the new leader; fails with {@code TRANSFER_TIMEOUT}
   */
  Future<Void> transfer(Loop loop, long memberId, long deadlineNs);
}
