package io.mooring.store;

import io.mooring.admission.Admission;
import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.admission.SpaceAlarms;
import io.mooring.admission.SpaceQuota;
import io.mooring.api.util.ReplicaIds;
import io.mooring.apply.ApplyDriver;
import io.mooring.background.AutoCompaction;
import io.mooring.background.CompactionSampleFile;
import io.mooring.background.DiskSpaceReclaimer;
import io.mooring.background.HistoryAge;
import io.mooring.background.HistoryBudget;
import io.mooring.background.HistoryStats;
import io.mooring.background.PinExpiry;
import io.mooring.background.RemovalDetector;
import io.mooring.damage.StateComparison;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Strand;
import io.mooring.lease.ExpiryGuardSettings;
import io.mooring.lease.LeaseDelegate;
import io.mooring.lease.LeaseExpiry;
import io.mooring.lease.LeaseKeys;
import io.mooring.lease.LeaseVerticle;
import io.mooring.outage.GuardedPrefix;
import io.mooring.quota.KeyLayout;
import io.mooring.quota.Quotas;
import io.mooring.raft.RaftDriver;
import io.mooring.read.LeaseKeysReader;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last stage of a store: its periodic background tasks, nearly all of which run on one loop.
 *
 * <pre>
 *   always         {@link DiskSpaceMonitor}    monitors free space, on a thread that may block
 *   while serving  {@link LeaseExpiry}         leader: expires and renews leases
 *                  {@link LeaseDelegate}       renews the registrations of this process's clients
 *                  {@link AutoCompaction}      leader: compacts old revisions
 *                  {@link HistoryAge}          tracks how far back the history goes
 *                  {@link DiskSpaceReclaimer}  reclaims compacted history when disk is low
 *                  {@link SpaceAlarms}         raises and clears the NOSPACE alarm
 *                  {@link Quotas.Tracker}      measures the usage of quotas and fair shares
 *                  {@link PinExpiry}           cancels reads that pin old revisions too long
 *                  {@link RemovalDetector}     detects that this member has been removed
 *                  {@link StateComparison}     compares state with other members (peer loop)
 * </pre>
 */
public final class StoreTasks implements LeaseVerticle.Tasks {

  private record Task(Runnable start, Runnable stop) {}

  /** A tracked lease takes about 120 bytes, so a delegate uses at most 3% of the heap. */
  private static final long HEAP_BYTES_PER_DELEGATED_LEASE = 4_096;

  private final ReplicatedStore store;
  private final Loop loop;
  private final long maxDelegatedLeases;
  private final Strand leaseStrand;
  private final ReaderPool readers;
  private final LeaseExpiry leases;
  private final LeaseDelegate delegate;
  private final AutoCompaction compaction;
  private final HistoryStats history;
  private final Quotas.Tracker quotas;
  private final List<Task> whileServing = new ArrayList<>();

  /** The bytes of the puts that this member applied while it caught up at startup. */
  private volatile long replayedPutBytes;

  StoreTasks(
      RestoredStore restored,
      ReplicatedStore store,
      Loop loop,
      @Nullable CompactionSampleFile samples,
      Runnable onRemoved) {
    this.store = store;
    this.loop = loop;
    this.maxDelegatedLeases =
        restored.environment.memory().ledger().totalBytes() / HEAP_BYTES_PER_DELEGATED_LEASE;
    this.readers = restored.environment.threads().readers();
    StoreConfig config = restored.config;
    long memberId = config.memberId();
    Clock clock = restored.environment.clock();
    ClusterCapacity capacity = restored.capacity();
    RaftDriver raft = store.raft();
    ApplyDriver apply = store.apply();
    DiskSpaceMonitor disk = store.disk();
    Admission admission = new Admission(store.admission(), 0);

    leaseStrand = new Strand(loop);
    leases =
        new LeaseExpiry(
            leaseStrand,
            clock,
            raft,
            new Admission(store.admission(), 0),
            memberId,
            config.leases(),
            apply.meter()::totalExpiryNs);
    delegate = new LeaseDelegate(loop, clock, raft, memberId, config.leases(), leases.renewals());
    whileServing.add(new Task(leases::start, leases::stop));
    whileServing.add(new Task(delegate::start, delegate::stop));

    StoreConfig.Retention retention = config.retention();
    HistoryAge historyAge =
        new HistoryAge(loop, clock, raft::view, restored.environment.warnings());
    HistoryBudget budget =
        new HistoryBudget(
            loop,
            readers,
            raft::view,
            capacity::storeLimit,
            () -> apply.meter().putBytes.sum() - replayedPutBytes,
            capacity::hasBlockedWrite);
    PinExpiry pins =
        new PinExpiry(
            loop,
            apply.pins(),
            () -> raft.view().compactRevision(),
            capacity::ownHeadroomBytes,
            () -> raft.view().alarms().noSpace());
    compaction =
        retention.ageNs() > 0
            ? AutoCompaction.periodic(loop, clock, raft, admission, memberId, retention.ageNs())
            : AutoCompaction.byRevision(
                loop, clock, raft, admission, memberId, retention.revisions());
    compaction.withHistoryAge(historyAge);
    if (samples != null) {
      compaction.withSampleFile(samples);
    }
    if (retention.bySpace()) {
      compaction.withBudget(budget);
      DiskSpaceReclaimer reclaimer =
          new DiskSpaceReclaimer(loop, readers, raft::view, disk::spareBytes, disk::freeBytes);
      whileServing.add(new Task(reclaimer::start, reclaimer::stop));
    }
    history =
        new HistoryStats(
            retention.bySpace(),
            historyAge::seconds,
            budget::historyShare,
            compaction::spaceCompactions);
    whileServing.add(new Task(historyAge::start, historyAge::stop));
    whileServing.add(new Task(compaction::start, compaction::stop));
    whileServing.add(new Task(pins::start, pins::stop));

    quotas =
        store
            .admission()
            .quotas()
            .newTracker(
                loop,
                readers,
                apply::view,
                apply.pins(),
                capacity::fullAtBytes,
                !retention.bySpace());
    whileServing.add(new Task(quotas::start, quotas::close));

    SpaceQuota quota = config.quota();
    SpaceAlarms alarms =
        new SpaceAlarms(
            loop,
            raft,
            raft.links(),
            memberId,
            quota.bytes(),
            () -> quota.usedBytes(apply.view()),
            disk::isFull,
            store.snapshots()::isReplacingState);
    RemovalDetector removal =
        new RemovalDetector(loop, raft, memberId, config.electionTimeoutNs(), onRemoved);
    if (!ReplicaIds.isReplica(memberId)) { // its lack of space must not block the cluster (R39)
      whileServing.add(new Task(alarms::start, alarms::stop));
    }
    whileServing.add(new Task(removal::start, removal::stop));
    whileServing.add(new Task(store.comparison()::start, store.comparison()::stop));
  }

  /**
   * Enables the expiry guard; see {@link ExpiryGuardSettings} for the limits. Must be called before
   * {@link #serve}.
   */
  public void enableGuard(
      int percent,
      int minLeases,
      List<GuardedPrefix> prefixes,
      LeaseKeysReader.KeyClassifier classifier) {
    LeaseKeys keys =
        new LeaseKeysReader(leaseStrand, readers, store.raft()::view, prefixes, classifier);
    leases.enableGuard(new ExpiryGuardSettings(percent, minLeases, keys, store.outages()));
  }

  /** Lets this process renew registrations itself. Must be called before {@link #serve}. */
  public void enableDelegation(
      LeaseKeysReader.KeyClassifier classifier, LeaseDelegate.Transport transport) {
    LeaseKeysReader keys =
        new LeaseKeysReader(loop, readers, store.raft()::view, List.of(), classifier);
    delegate.enable(
        new LeaseDelegate.Settings(
            keys::registrationKinds, keys::sessionChecks, transport, maxDelegatedLeases));
  }

  /** Must be called before {@link #serve}. */
  public void setKeyLayout(KeyLayout layout) {
    quotas.setLayout(layout);
  }

  @Override
  public void start() {
    store.disk().start(); // so that the free space is known before the first delete
  }

  /** Starts lease expiry and the other tasks that run while the member is serving. Any thread. */
  public void serve() {
    replayedPutBytes = store.apply().meter().putBytes.sum();
    // Register before lease expiry loads a view, or it could miss a grant in between.
    store.apply().addLeaseSink(leases);
    store.apply().addLeaseSink(delegate);
    store.apply().addEventSink(quotas);
    whileServing.forEach(task -> task.start.run());
  }

  @Override
  public void stop() {
    store.disk().stop();
    whileServing.forEach(task -> task.stop.run());
  }

  /**
   * Runs the work that is due according to the clock. It first releases the delegated leases, so
   * that no report is in flight when a test advances the clocks. Any thread, while serving.
   *
   * @return the result of {@link LeaseExpiry#awaitSettled}, once any compaction that is due has
   *     also been applied
   */
  public Future<Boolean> awaitSettled(Loop caller) {
    return delegate
        .releaseAll(caller)
        .compose(released -> leases.awaitSettled(caller))
        .compose(isLeader -> compaction.runDueCheck(caller).map(isLeader));
  }

  public LeaseExpiry leases() {
    return leases;
  }

  public LeaseDelegate delegate() {
    return delegate;
  }

  public HistoryStats history() {
    return history;
  }
}
