package io.mooring.member;

import io.mooring.admission.Admission;
import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.DiskSpace;
import io.mooring.admission.SpaceAlarms;
import io.mooring.admission.SpaceQuota;
import io.mooring.background.AutoCompaction;
import io.mooring.background.ClusterReporter;
import io.mooring.background.HistoryBudget;
import io.mooring.background.HistoryFigures;
import io.mooring.background.HistoryReach;
import io.mooring.background.MembershipDangers;
import io.mooring.background.PinExpiry;
import io.mooring.background.RemovalWatch;
import io.mooring.background.SampleFile;
import io.mooring.background.SpaceRelease;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.catalogue.CatalogueReader;
import io.mooring.catalogue.Dependents;
import io.mooring.config.NodeConfig;
import io.mooring.dialect.Dialect;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.lease.GuardSettings;
import io.mooring.lease.LeaseExpiry;
import io.mooring.lease.LeaseTiming;
import io.mooring.lease.LeaseVerticle;
import io.mooring.lease.LeaseVerticle.Task;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.metrics.StoreMetrics;
import io.mooring.outage.GuardedPrefix;
import io.mooring.raft.Consensus;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.RaftStatus;
import io.mooring.read.LeaseKeysReader;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The periodic tasks of a member, nearly all on the event loop of {@link LeaseVerticle}.
 *
 * <pre>
 *   always          {@link ClusterReporter}   logs which member leads, and changes of members
 *                   {@link DiskSpace}         watches free space, from a thread that may block
 *   while serving   {@link LeaseExpiry}       leader: expires leases, renews them
 *                   {@link AutoCompaction}    leader: compacts old revisions
 *                   {@link HistoryReach}      notes how far back the history reaches
 *                   {@link SpaceRelease}      frees dropped history on a short disk
 *                   {@link SpaceAlarms}       raises and disarms the alarm NOSPACE
 *                   {@link PinExpiry}         ends reads that keep old revisions for too long
 *                   {@link MembershipDangers} warns of missing voters and lasting learners
 *                   {@link RemovalWatch}      notices that the cluster has removed this member
 * </pre>
 */
final class BackgroundTasks {

  private final MemberCore core;
  private final ReaderPool readers;
  private final Admission.Shared sharedAdmission;
  private final CatalogueReader catalogue;
  private final LongSupplier failedCalls;
  private final SampleFile revisionSamples;

  /** Found before the event loop needs them, since that reads the class path. */
  private final List<Dependents.Format> dialectFormats = Dialect.formats();

  // Set by build.
  private @Nullable LeaseExpiry leases;
  private @Nullable AutoCompaction compaction;
  private @Nullable HistoryFigures history;

  /**
   * Prepares the tasks.
   *
   * @param core a member that has started
   * @param failedCalls number of client calls that have failed because of the server
   */
  BackgroundTasks(
      MemberCore core,
      ReaderPool readers,
      Admission.Shared sharedAdmission,
      CatalogueReader catalogue,
      LongSupplier failedCalls) {
    this.core = core;
    this.readers = readers;
    this.sharedAdmission = sharedAdmission;
    this.catalogue = catalogue;
    this.failedCalls = failedCalls;
    DataDirectory directory = core.storage().directory();
    this.revisionSamples = new SampleFile(directory.revisionSamples(), directory::replace, readers);
  }

  /** Builds the tasks, on their loop. */
  LeaseVerticle.Tasks build(Loop loop) {
    RaftDriver raft = core.raft();
    Admission admission = new Admission(sharedAdmission, 0);
    long memberId = core.info().memberId();
    SpaceQuota quota = core.quota();
    LeaseTiming timing = LeaseTiming.of(core.config().timing().electionTimeoutNs());
    ClusterReporter reporter =
        new ClusterReporter(loop, raft, raft.links(), memberId, core.names(), failedCalls);
    PinExpiry pins = new PinExpiry(loop, core.storage().pins());
    RemovalWatch removal =
        new RemovalWatch(
            loop,
            raft,
            memberId,
            core.config().timing().electionTimeoutNs(),
            core.exclusion()::removed);
    SpaceAlarms space =
        new SpaceAlarms(
            loop,
            raft,
            raft.links(),
            memberId,
            quota.bytes(),
            () -> quota.usedBytes(core.apply().view()),
            core.disk()::isFull);
    MembershipDangers dangers =
        new MembershipDangers(loop, raft, raft.links(), memberId, core.names(), core.dangers());
    List<Task> whileServing = new ArrayList<>();
    whileServing.add(new Task(reporter::serving, reporter::stop));
    HistoryReach reach = new HistoryReach(loop, core.clock(), raft::view, core.dangers());
    ClusterCapacity capacity = core.capacity();
    HistoryBudget budget =
        new HistoryBudget(loop, readers, raft::view, capacity::storeLimitBytes, reach);
    NodeConfig.Compaction settings = core.config().compaction();
    compaction = compaction(loop, raft, admission, memberId, settings).reportingTo(reach);
    if (settings.bySpace()) {
      compaction.within(budget);
      pins.withinSpace(() -> raft.view().compactRevision(), capacity::ownRoomBytes);
      DiskSpace disk = core.disk();
      SpaceRelease release =
          new SpaceRelease(loop, readers, raft::view, disk::spareBytes, disk::freeBytes);
      whileServing.add(new Task(release::start, release::stop));
    }
    history =
        new HistoryFigures(
            settings.bySpace(), reach::seconds, budget::historyShare, compaction::spaceCompactions);
    StoreMetrics.registerHistory(core.metrics(), history);
    whileServing.add(new Task(reach::start, reach::stop));
    whileServing.add(new Task(compaction::start, compaction::stop));
    whileServing.add(new Task(pins::start, pins::stop));
    whileServing.add(new Task(removal::start, removal::stop));
    whileServing.add(new Task(space::start, space::stop));
    whileServing.add(new Task(dangers::start, dangers::stop));
    leases =
        new LeaseExpiry(
            loop, core.clock(), raft, admission, memberId, timing, core.apply().meter()::expiryNs);
    enableGuard(loop, leases);
    Periodic shares = new Periodic(loop, ClientShares.CHECK_NS, () -> checkMemory(loop.nowNs()));
    List<Task> always =
        List.of(
            new Task(shares::start, shares::stop),
            new Task(reporter::start, reporter::stop),
            new Task(core.disk()::start, core.disk()::stop)); // known before the first delete
    return new LeaseVerticle.Tasks(leases, always, whileServing);
  }

  private void checkMemory(long nowNs) {
    RaftStatus raft = core.raft().status();
    boolean followsLog =
        raft.leaderId() != 0
            && raft.commitIndex() - raft.appliedIndex() <= Limits.UNAPPLIED_WRITES
            && !core.snapshots().isReplacingState();
    core.ledger().reclaim(followsLog, nowNs);
    core.shares().check(nowNs);
  }

  /** A dialect turns the guard on for its grace after outages, which holds no other lease. */
  private void enableGuard(Loop loop, LeaseExpiry expiry) {
    NodeConfig config = core.config();
    List<GuardedPrefix> prefixes = config.limits().guardedPrefixes();
    int percent = config.limits().leaseExpiryGuard();
    if (percent == 0 && prefixes.isEmpty() && config.dialects().isEmpty()) {
      return;
    }
    RaftDriver raft = core.raft();
    Dependents dependents = new Dependents(dialectFormats);
    LeaseKeysReader keys =
        new LeaseKeysReader(
            loop,
            readers,
            raft::view,
            prefixes,
            (store, key) -> dependents.kindOfKey(catalogue.view(), store, key));
    expiry.enableGuard(GuardSettings.of(percent, keys, core.outages()));
  }

  /**
   * Does what the clock has made due. Any thread, while serving.
   *
   * @return as {@link LeaseExpiry#settled}, once a compaction that is due is applied, too
   */
  Future<Boolean> settled() {
    Loop caller = core.loops().caller();
    Future<Boolean> led = Check.present(leases, "not built").settled(caller);
    AutoCompaction compacting = Check.present(compaction, "not built");
    return led.compose(leads -> compacting.settled(caller).map(leads));
  }

  /** Once built. */
  HistoryFigures history() {
    return Check.present(history, "not built");
  }

  private AutoCompaction compaction(
      Loop loop,
      Consensus raft,
      Admission admission,
      long memberId,
      NodeConfig.Compaction settings) {
    return switch (settings.mode()) {
      case OFF -> AutoCompaction.withoutRetention(loop, core.clock(), raft, admission, memberId);
      case PERIODIC ->
          AutoCompaction.periodic(
                  loop, core.clock(), raft, admission, memberId, settings.retention())
              .savingTo(revisionSamples);
      case REVISION ->
          AutoCompaction.byRevision(
              loop, core.clock(), raft, admission, memberId, settings.retention());
    };
  }
}
