package io.mooring.store;

import io.mooring.admission.Admission;
import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.admission.SpaceQuota;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.apply.ApplyDriver;
import io.mooring.background.CompactionSampleFile;
import io.mooring.base.LimitWarnings;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.damage.RepairService;
import io.mooring.damage.StateComparison;
import io.mooring.eventloop.Loop;
import io.mooring.log.LogWriter;
import io.mooring.machine.View;
import io.mooring.outage.OutageHistory;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.Recovery;
import io.mooring.snapshot.SnapshotService;
import io.mooring.store.Environment.LoopRole;
import io.mooring.verify.Scrubber;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The second stage of a store. It connects Raft to the log, the state machine and the other
 * members, and adds snapshots, admission control, state comparison and repair. The owner of the
 * Raft event loop starts and stops Raft itself. Any thread.
 */
public final class ReplicatedStore {

  private final RestoredStore restored;
  private final StoreConfig config;
  private final Loop raftLoop;
  private final Peers peers;
  private final SnapshotService snapshots;
  private final RaftDriver raft;
  private final Admission.Shared admission;
  private final LimitWarnings limitWarnings;
  private final StateComparison comparison;
  private final RepairService repairs;
  private final OutageHistory outages;

  /**
   * One step of the shutdown.
   *
   * @param action a description for the server log
   * @param mayTakeLong whether its duration depends on the size of the store
   */
  public record StopStep(String action, boolean mayTakeLong, Supplier<Future<?>> begin) {}

  ReplicatedStore(RestoredStore restored, Loop raftLoop, Peers peers) {
    this.restored = restored;
    this.config = restored.config;
    this.raftLoop = raftLoop;
    this.peers = peers;
    Environment environment = restored.environment;
    Environment.Threads threads = environment.threads();
    Environment.Storage storage = environment.storage();
    MemoryLedger ledger = environment.memory().ledger();
    DiskSpaceMonitor disk = restored.disk;

    snapshots =
        new SnapshotService(
            threads.loop(LoopRole.TRANSFER),
            restored.apply(),
            new SnapshotService.SendSettings(
                threads.rangeReaders(),
                config.snapshotBytesPerSecond(),
                ledger.account(MemoryUse.SNAPSHOT_READ_AHEAD),
                this::maySendSnapshot),
            new SnapshotService.LoadSettings(
                storage.engineDirectories(),
                storage::openEngine,
                storage.successorListener(),
                storage.standbyDisk(),
                disk::marginBytes),
            restored.scrubber::verifySoon,
            peers);

    LogWriter log = new LogWriter(raftLoop, threads.loop(LoopRole.LOG), storage.log(), disk::isLow);
    raft =
        new RaftDriver(
            config.driver(),
            ledger.account(MemoryUse.RAFT_INBOX),
            raftLoop,
            new Recovery(log, restored.apply().view(), storage.joining()),
            peers,
            peers.transport(snapshots),
            environment.fatal());
    peers.connect(raft, snapshots.sink());

    limitWarnings = new LimitWarnings(environment.warnings());
    admission =
        new Admission.Shared(
            config.memberId(),
            raft,
            threads.readers(),
            restored.capacity(),
            config.quota(),
            ledger.account(MemoryUse.TRANSACTIONS),
            disk::isFull,
            limitWarnings);

    Loop peerLoop = threads.loop(LoopRole.PEER);
    comparison =
        new StateComparison(
            peerLoop,
            config.memberId(),
            raft,
            peers,
            environment.comparisonRecords(),
            () -> restored.scrubber.verifyNow(peerLoop),
            this::corruptMembers,
            environment.fatal());
    repairs =
        new RepairService(
            peerLoop,
            raft,
            peers.links(raft),
            comparison::hasMismatch,
            index -> raft.appliedTerm(peerLoop, index),
            memberId -> peers.sendForRepair(memberId, snapshots.source()));
    // After a pause of this length, the other members also consider this one unresponsive.
    long minPauseNs = 2 * config.electionTimeoutNs();
    outages =
        new OutageHistory(
            environment.clock(),
            raft,
            raft.links(),
            () -> peers.members(raft.view()),
            config.memberId(),
            minPauseNs);
  }

  private boolean maySendSnapshot(long memberId) {
    return comparison.maySendSnapshot(memberId);
  }

  /**
   * Starts the components that run alongside Raft. Call it once Raft has started.
   *
   * @param initialMembers the initial members in ID order if this startup bootstraps the cluster,
   *     and otherwise empty
   */
  public void start(List<Member> initialMembers) {
    restored.environment.threads().readers().reportFailuresTo(restored.scrubber::onReadFailed);
    apply().start();
    FirstElection.campaignEarly(raft, raftLoop, initialMembers, config);
  }

  /**
   * Builds the store's last stage, which contains its background tasks.
   *
   * @param samples persists the history's age across restarts; null to disable persistence
   * @param onRemoved called once, on {@code leaseLoop}, when this member has been removed from the
   *     cluster
   */
  public StoreTasks buildTasks(
      Loop leaseLoop, @Nullable CompactionSampleFile samples, Runnable onRemoved) {
    return new StoreTasks(restored, this, leaseLoop, samples, onRemoved);
  }

  /** Receives the view after each commit, on the apply thread. */
  void onApplied(View view) {
    raft.onApplied(view);
    peers.updateMembers(view);
  }

  /**
   * Transfers leadership to the connected voter with the longest log, so that the others need not
   * wait for an election timeout. Gives up after one election timeout, for example if all members
   * are stopping.
   *
   * @return the new leader, or empty if this member is not the leader or is connected to no other
   *     voter
   */
  public Future<Optional<Long>> transferLeadership(Loop caller) {
    long memberId = config.memberId();
    MemberLinks links = raft.links();
    Optional<Long> successor =
        raft.view().members().voters().stream()
            .filter(voter -> voter != memberId && links.connectedNs(voter) >= 0)
            .max(Comparator.comparingLong(links::matchIndex));
    if (raft.status().leaderId() != memberId || successor.isEmpty()) {
      return Future.succeededFuture(Optional.empty());
    }
    long deadlineNs = caller.nowNs() + config.electionTimeoutNs();
    return raft.transfer(caller, successor.get(), deadlineNs).map(successor);
  }

  /**
   * Cancels long-running work on the store, which would delay shutdown. Call it before stopping
   * Raft.
   */
  public void cancelMaintenance() {
    snapshots.rewriter().cancel();
    restored.scrubber.stop();
  }

  /** Returns the steps, in order, that close the engines and the log after Raft has stopped. */
  public List<StopStep> closingSteps(Loop caller) {
    return List.of(
        new StopStep("syncing the engine", true, () -> apply().stop(caller)),
        new StopStep("stopping Raft snapshot transfers", true, () -> snapshots.stop(caller)),
        new StopStep("closing the Raft log", false, () -> raft.closeLog(caller)));
  }

  /** Returns the other members that have reported corruption. */
  public Set<Long> corruptMembers() {
    return repairs.corruptMembers().keySet();
  }

  public RaftDriver raft() {
    return raft;
  }

  public ApplyDriver apply() {
    return restored.apply();
  }

  public SnapshotService snapshots() {
    return snapshots;
  }

  /** The admission state that all loops share. */
  public Admission.Shared admission() {
    return admission;
  }

  public LimitWarnings limitWarnings() {
    return limitWarnings;
  }

  public SpaceQuota quota() {
    return config.quota();
  }

  public DiskSpaceMonitor disk() {
    return restored.disk;
  }

  public Scrubber scrubber() {
    return restored.scrubber;
  }

  public StateComparison comparison() {
    return comparison;
  }

  public RepairService repairs() {
    return repairs;
  }

  /** The recent outages. The record stays empty unless the expiry guard is enabled. */
  public OutageHistory outages() {
    return outages;
  }
}
