package io.mooring.lease;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.base.BackPressure;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.machine.lease.LeaseTable;
import it.unimi.dsi.fastutil.longs.Long2ObjectOpenHashMap;
import java.util.ArrayList;
import java.util.List;

/**
 * A bounded set of callers that are waiting for an expired lease to be revoked. Confined to the
 * strand of {@link LeaseExpiry}.
 */
final class RevocationWaiters {

  private record Waiter(long term, long deadlineNs, Reply<Long> reply) {}

  private final ReplyBatch replies;
  private final int capacity;
  private final Long2ObjectOpenHashMap<List<Waiter>> byLease = new Long2ObjectOpenHashMap<>();
  private int count;

  RevocationWaiters(ReplyBatch replies, int capacity) {
    this.replies = replies;
    this.capacity = capacity;
  }

  void add(long leaseId, long term, long deadlineNs, Reply<Long> reply) {
    if (count == capacity) {
      replies.fail(reply, BackPressure.Reason.RENEWALS.exception());
      return;
    }
    count++;
    byLease
        .computeIfAbsent(leaseId, id -> new ArrayList<>(1))
        .add(new Waiter(term, deadlineNs, reply));
  }

  void onRevoked(long leaseId) {
    List<Waiter> waiters = byLease.remove(leaseId);
    if (waiters != null) {
      count -= waiters.size();
      waiters.forEach(waiter -> replies.succeed(waiter.reply, 0L));
    }
  }

  /**
   * Completes the waiters whose lease is gone but whose delta was lost, and fails those that have
   * timed out or whose term has ended.
   */
  void sweep(long nowNs, long term, LeaseTable table) {
    if (count == 0) {
      return;
    }
    for (long leaseId : byLease.keySet().toLongArray()) {
      if (!table.contains(leaseId)) {
        onRevoked(leaseId);
      }
    }
    for (List<Waiter> waiters : byLease.values()) {
      waiters.removeIf(waiter -> failIfStale(waiter, nowNs, term));
    }
    byLease.values().removeIf(List::isEmpty);
  }

  private boolean failIfStale(Waiter waiter, long nowNs, long term) {
    if (waiter.term == term && nowNs - waiter.deadlineNs < 0) {
      return false;
    }
    count--;
    EtcdError reason = waiter.term == term ? EtcdError.TIMEOUT : EtcdError.LEADER_CHANGED;
    replies.fail(waiter.reply, reason.exception());
    return true;
  }

  void failAll(WireError reason) {
    for (List<Waiter> waiters : byLease.values()) {
      waiters.forEach(waiter -> replies.fail(waiter.reply, reason.exception()));
    }
    byLease.clear();
    count = 0;
  }
}
