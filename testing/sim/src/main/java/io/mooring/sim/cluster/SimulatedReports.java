package io.mooring.sim.cluster;

import io.mooring.api.error.EtcdError;
import io.mooring.api.internalpb.DelegateReport;
import io.mooring.eventloop.Loop;
import io.mooring.service.leader.LeaderRouter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Carries the reports of lease delegates. Besides the faults of the {@link SimulatedNetwork}, a
 * report or its acknowledgment can be delayed for seconds, and a copy can arrive after later
 * reports, as a hedged request does.
 */
final class SimulatedReports {

  /** A delay that outlasts every run. */
  static final long LOST_NS = 86_400 * Settings.SECOND;

  /** Exceeds a report's timeout and the shortest TTLs. */
  private static final long MAX_DELAY_NS = 4 * Settings.SECOND;

  private final World world;
  private final SplittableRandom random;

  // Scenarios replace these. Each applies to the reports that are sent from then on.
  LongSupplier reportDelayNs = this::randomDelayNs;
  LongSupplier acknowledgmentDelayNs = this::randomDelayNs;

  /** Receives each report, and an action that sends a copy of it. */
  BiConsumer<DelegateReport, Runnable> onSend = this::maybeSendLateCopy;

  SimulatedReports(World world) {
    this.world = world;
    this.random = world.random.split();
  }

  /** Sends a report, and returns the leader's response on {@code loop}. */
  Future<Long> send(
      SimulatedMember from, Loop loop, long leaderId, DelegateReport report, long timeoutNs) {
    long fromId = from.id;
    long thereNs = reportDelayNs.getAsLong();
    long backNs = acknowledgmentDelayNs.getAsLong();
    onSend.accept(
        report,
        () -> {
          world.count("late copy of a report");
          var _ =
              world.network.call(
                  from,
                  world.transport.loop,
                  leaderId,
                  timeoutNs,
                  leader -> serve(leader, fromId, report));
        });
    return world.network.call(
        from,
        loop,
        leaderId,
        timeoutNs,
        leader ->
            after(leader, thereNs)
                .compose(arrived -> serve(leader, fromId, report))
                .eventually(() -> after(leader, backNs)));
  }

  private static Future<Long> serve(Incarnation leader, long fromId, DelegateReport report) {
    return leader.serving && LeaderRouter.isLeader(leader.raft, leader.member.id)
        ? leader.leaseExpiry.renewals().report(leader.peerLoop, fromId, report)
        : Future.failedFuture(EtcdError.NOT_LEADER.exception());
  }

  private static Future<Void> after(Incarnation leader, long delayNs) {
    if (delayNs == 0) {
      return Future.succeededFuture();
    }
    Promise<Void> elapsed = leader.peerLoop.promise();
    leader.peerLoop.timer(delayNs, elapsed::complete);
    return elapsed.future();
  }

  private long randomDelayNs() {
    if (!world.settings.reorders() || world.injector.isStopped() || random.nextInt(20) > 0) {
      return 0;
    }
    world.count("report or acknowledgment delayed");
    return random.nextLong(MAX_DELAY_NS >> random.nextInt(4));
  }

  private void maybeSendLateCopy(DelegateReport report, Runnable sendCopy) {
    boolean duplicates = world.settings.reorders() || world.settings.doublePercent() > 0;
    int percent = report.getReleasedCount() > 0 ? 50 : 5;
    if (duplicates && !world.injector.isStopped() && random.nextInt(100) < percent) {
      world.transport.loop.timer(random.nextLong(MAX_DELAY_NS), sendCopy);
    }
  }
}
