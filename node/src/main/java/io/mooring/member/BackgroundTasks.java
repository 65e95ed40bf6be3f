package io.mooring.member;

import com.google.protobuf.ByteString;
import io.mooring.api.registry.NamespaceKeys;
import io.mooring.api.storage.Snapshot;
import io.mooring.background.ClusterReporter;
import io.mooring.background.CompactionSampleFile;
import io.mooring.background.LagWarning;
import io.mooring.background.MembershipWarnings;
import io.mooring.base.Limits;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Dependents;
import io.mooring.config.NodeConfig;
import io.mooring.dialect.Dialect;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.Periodic;
import io.mooring.eventloop.VertxLoop;
import io.mooring.lease.ExpiryGuardSettings;
import io.mooring.lease.LeaseVerticle;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.metrics.StoreMetrics;
import io.mooring.outage.DeferralPolicy;
import io.mooring.outage.GuardedPrefix;
import io.mooring.quota.KeyLayout;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.RaftStatus;
import io.mooring.read.LeaseKeysReader.KeyClassifier;
import io.mooring.store.StoreTasks;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The third startup stage: the {@link StoreTasks}, plus the tasks that a simulated member doesn't
 * have. All run on the {@link LeaseVerticle}'s event loop.
 *
 * <pre>
 *   always         {@link ClusterReporter}   logs leader and membership changes
 *                  {@link ClientShares}      tracks the memory available to clients
 *   while serving  {@link MembershipWarnings} warns of missing voters and lingering learners
 *                  {@link LagWarning}        warns while this process is lagging
 * </pre>
 */
final class BackgroundTasks implements LeaseVerticle.Tasks {

  final VertxLoop loop;
  final StoreTasks storeTasks;

  /** Consul's records belong to no namespace, and an instance claims a share for its own. */
  private static final KeyLayout REGISTRY_KEYS =
      new KeyLayout(
          List.of("/mooring/consul/"),
          List.of(NamespaceKeys.DEFAULT.serving(), NamespaceKeys.DEFAULT.standby()));

  private static final long RELEASE_TIMEOUT_MS = 500;

  private final MemberCore core;
  private final OpenedMember opened;
  private final ClusterReporter reporter;
  private final MembershipWarnings warnings;
  private final LagWarning lagWarning;
  private final Periodic memoryChecks;

  /**
   * Returns a verticle that creates the tasks when it is deployed. Blocks.
   *
   * @param failedCalls the number of client calls that have failed with a server error
   */
  static LeaseVerticle<BackgroundTasks> verticle(
      MemberCore core, Catalogue catalogue, LongSupplier failedCalls) {
    DataDirectory directory = core.opened.storage.directory();
    CompactionSampleFile samples =
        new CompactionSampleFile(
            directory.revisionSamples(), directory::replace, core.opened.readers);
    if (directory.clearPromotionMarker()) {
      core.store().outages().skipStartupGracePeriod();
    } else {
      core.store().outages().onStartup();
    }
    List<Dependents.Format> dialects = Dialect.formats(); // scans the class path
    return new LeaseVerticle<>(
        core.opened.fatal,
        loop -> {
          BackgroundTasks tasks = new BackgroundTasks(core, loop, samples, failedCalls);
          KeyClassifier keys = new CatalogueKeys(catalogue, new Dependents(dialects));
          tasks.enableExpiryGuard(keys);
          tasks.storeTasks.enableDelegation(keys, core.network().leaderClient());
          return tasks;
        });
  }

  private BackgroundTasks(
      MemberCore core, VertxLoop loop, CompactionSampleFile samples, LongSupplier failedCalls) {
    this.core = core;
    this.opened = core.opened;
    this.loop = loop;
    RaftDriver raft = core.raft();
    long memberId = opened.info.memberId();
    reporter = new ClusterReporter(loop, raft, raft.links(), memberId, opened.names, failedCalls);
    warnings =
        new MembershipWarnings(loop, raft, raft.links(), memberId, opened.names, opened.warnings);
    lagWarning = new LagWarning(loop, raft, opened.warnings);
    memoryChecks =
        Periodic.of(loop, ClientShares.CHECK_INTERVAL_NS, () -> checkMemory(loop.nowNs()));
    storeTasks = core.store().buildTasks(loop, samples, core.exclusion::onRemoved);
    storeTasks.setKeyLayout(REGISTRY_KEYS);
    StoreMetrics.registerHistory(opened.metrics, storeTasks.history());
  }

  @Override
  public void start() {
    memoryChecks.start();
    reporter.start();
    storeTasks.start();
  }

  /** Starts the remaining tasks once the member has joined the cluster. Thread-safe. */
  void serve() {
    storeTasks.serve();
    opened.role.startReporting(reporter, warnings);
    lagWarning.start();
  }

  @Override
  public void stop() {
    memoryChecks.stop();
    reporter.stop();
    storeTasks.stop();
    warnings.stop();
    lagWarning.stop();
  }

  /** Returns the delegated leases to the leader, if it responds promptly. Thread-safe. */
  Future<?> releaseLeases() {
    return storeTasks
        .delegate()
        .releaseAll(loop)
        .timeout(RELEASE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .otherwiseEmpty();
  }

  private void checkMemory(long nowNs) {
    RaftStatus raft = core.raft().status();
    boolean isCaughtUp =
        raft.commitIndex() - raft.appliedIndex() <= Limits.UNAPPLIED_WRITES
            && !core.store().snapshots().isReplacingState();
    opened.ledger.reclaim(isCaughtUp, nowNs);
    opened.reclaimer.check(raft.leaderId() != 0);
    opened.shares.check(nowNs);
    core.store().limitWarnings().clearQuiet(nowNs);
  }

  /**
   * Enables the expiry guard unless it has no rule. A compatibility API always enables it, because
   * that API needs a grace period after outages, but this doesn't defer the expiry of leases
   * outside that API.
   */
  private void enableExpiryGuard(KeyClassifier keys) {
    NodeConfig config = opened.config;
    List<GuardedPrefix> prefixes = config.limits().guardedPrefixes();
    int percent = config.limits().leaseExpiryGuard();
    if (percent == 0 && prefixes.isEmpty() && config.dialects().isEmpty()) {
      return;
    }
    storeTasks.enableGuard(percent, ExpiryGuardSettings.MIN_LEASES, prefixes, keys);
  }

  /** Classifies the keys of leases by looking them up in the catalog. */
  private record CatalogueKeys(Catalogue catalogue, Dependents dependents)
      implements KeyClassifier {

    @Override
    public DeferralPolicy.Kind classify(Snapshot store, ByteString key) {
      return dependents.kindOfKey(catalogue.view(), store, key);
    }

    @Override
    public @Nullable String regionOf(ByteString key) {
      return catalogue.regionOfKey(key.toByteArray());
    }

    @Override
    public List<?> sessionChecks(Snapshot store) {
      return dependents.sessionChecks(store);
    }

    @Override
    public boolean isInstance(ByteString key) {
      return catalogue.view().loaded() && regionOf(key) != null;
    }
  }
}
