package io.mooring.net.http;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.internalpb.DelegateReport;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Caller;
import io.mooring.raft.Leadership;
import io.mooring.raft.MemberLinks;
import io.mooring.service.leader.LeaderClient;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Other members, whose state each test sets. */
public final class FakePeers implements MemberLinks, Leadership, LeaderClient {

  public final Map<Long, Long> connectedNs = new ConcurrentHashMap<>();
  public final Map<Long, Long> matchIndex = new ConcurrentHashMap<>();
  public final List<Long> transfers = new CopyOnWriteArrayList<>();

  /** The answer of a remote leader to a promotion; null for success. */
  public volatile @Nullable WireError leaderRefusal;

  /** The answer of a remote leader about the remaining time of a lease. */
  public volatile Supplier<Future<Long>> remainingNs =
      () -> Future.failedFuture(EtcdError.NOT_LEADER.exception());

  /** The response of a remote leader to the renewals of some leases. */
  public volatile BiFunction<Loop, long[], Future<long[]>> renewals =
      (loop, ids) -> Future.failedFuture(EtcdError.NOT_LEADER.exception());

  /** Whether transfers of leadership succeed. */
  public volatile boolean transferable = true;

  public void connected(long memberId, long seconds) {
    connectedNs.put(memberId, TimeUnit.SECONDS.toNanos(seconds));
  }

  @Override
  public long connectedNs(long memberId) {
    return connectedNs.getOrDefault(memberId, -1L);
  }

  @Override
  public long matchIndex(long memberId) {
    return matchIndex.getOrDefault(memberId, UNKNOWN);
  }

  @Override
  public Future<Void> transfer(Loop loop, long memberId, long deadlineNs) {
    transfers.add(memberId);
    return transferable
        ? Future.succeededFuture()
        : Future.failedFuture(EtcdError.TRANSFER_TIMEOUT.exception());
  }

  @Override
  public Future<long[]> renew(Loop loop, long leaderId, long term, long[] ids, long timeoutNs) {
    return renewals.apply(loop, ids);
  }

  @Override
  public Future<Long> report(Loop loop, long leaderId, DelegateReport report, long timeoutNs) {
    throw new AssertionError("this member has no delegated leases");
  }

  @Override
  public Future<Long> remainingNs(Loop loop, long leaderId, long leaseId, long timeoutNs) {
    return remainingNs.get();
  }

  @Override
  public Future<MemberPromoteResponse> promote(
      Loop loop, long leaderId, Caller caller, MemberPromoteRequest request, long timeoutNs) {
    WireError refusal = leaderRefusal;
    return refusal == null
        ? Future.succeededFuture(MemberPromoteResponse.getDefaultInstance())
        : Future.failedFuture(refusal.exception());
  }
}
