package io.mooring.sim.cluster;

import io.mooring.api.internalpb.RepairRequest;
import io.mooring.api.internalpb.RepairResponse;
import io.mooring.api.storage.PinRegistry;
import io.mooring.damage.Corruption;
import io.mooring.damage.HashMismatch;
import io.mooring.damage.RepairSearch;
import io.mooring.damage.StoreRepair;
import io.mooring.log.LogConfig;
import io.mooring.log.LogException;
import io.mooring.log.SegmentLog;
import io.mooring.raft.core.EntryId;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.mooring.snapshot.ReplacementStoreReceiver;
import io.vertx.core.Future;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The process of a member that is marked as corrupt, which does not run Raft. It wires up the
 * production repair classes as the {@code member} package does for a member that has {@code join}
 * set and no recent corruption.
 */
final class RepairProcess implements RepairSearch.RepairRpcs {

  private final SimulatedMember member;
  private final World world;
  private final Corruption.Kind kind;
  private final SimLoop peerLoop;
  private final SimLoop transferLoop;

  /** Null until the Raft log has been checked. */
  SimulatedTransfer.@Nullable Receiver receiver;

  RepairProcess(SimulatedMember member, Corruption.Kind kind) {
    this.member = member;
    this.world = member.world;
    this.kind = kind;
    peerLoop = world.scheduler.loop("repair-peer-" + member.id);
    transferLoop = world.scheduler.loop("repair-transfer-" + member.id);
    transferLoop.slowDown(() -> member.random.nextLong(20 * Settings.MS));
  }

  /** Starts the repair. May throw a simulated disk crash. */
  void start() {
    world.trace.recordEvent("member %d begins a repair", member.id);
    if (kind == Corruption.Kind.LOG) {
      search(RepairRequest.newBuilder().setNeed(RepairRequest.Need.QUORUM).build())
          .onSuccess(proven -> member.leaving = true);
      return;
    }
    LogConfig config = member.logConfig();
    try {
      member.engines.recoverInterruptedSwitch(SegmentLog.lastResetPoint(member.disk, config));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    StoreRepair repair =
        new StoreRepair(
            transferLoop,
            kind,
            member.engines,
            anchor -> SegmentLog.open(member.disk, config, transferLoop, anchor));
    repair.checkLog().onComplete(request -> fetch(repair, request), this::onFailed);
    repair.installed().onComplete(last -> transferLoop.execute(this::finish), this::onFailed);
  }

  private void fetch(StoreRepair repair, RepairRequest request) {
    ReplacementStoreReceiver store =
        new ReplacementStoreReceiver(
            transferLoop,
            member.engines,
            (directory, listener, bytes) ->
                member.engines.open(directory, listener, new PinRegistry()),
            0,
            0,
            last -> install(repair, last));
    receiver = new SimulatedTransfer.Receiver(member, peerLoop, store.sink());
    var _ = search(request);
  }

  private boolean install(StoreRepair repair, EntryId last) {
    world.trace.recordEvent("member %d has fetched the store of index %d", member.id, last.index());
    world.injector.onStoreSwitch(member);
    return repair.install(last);
  }

  private Future<Void> search(RepairRequest request) {
    return new RepairSearch(peerLoop, this, request, Settings.SECOND)
        .start()
        .onFailure(this::onFailed);
  }

  private void finish() {
    world.count("repaired " + kind);
    if (world.leader() == null) {
      world.count("repaired without a leader");
    }
    member.engines.hashMismatch = HashMismatch.NONE;
    member.corruptionMarker = null;
    member.cleanUpAfterStop();
    world.start(member);
  }

  private void onFailed(Throwable cause) {
    if (cause instanceof LogException logFailure && !logFailure.isCorruption()) {
      world.onLogFailure(logFailure);
    } else {
      world.onFatalError(member, "its repair", cause);
    }
  }

  void kill() {
    peerLoop.kill();
    transferLoop.kill();
  }

  @Override
  public Future<List<Long>> fetchMemberIds(long timeoutNs) {
    return Future.succeededFuture(
        world.members().stream().filter(other -> other != member).map(other -> other.id).toList());
  }

  @Override
  public Future<RepairResponse> requestRepair(long to, RepairRequest request, long timeoutNs) {
    RepairRequest withGreeting = request.toBuilder().setGreeting(member.greeting()).build();
    return world.network.call(
        member,
        peerLoop,
        to,
        timeoutNs,
        other -> other.store.repairs().respond(withGreeting, other.peerLoop.nowNs() + timeoutNs));
  }
}
