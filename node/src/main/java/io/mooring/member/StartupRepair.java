package io.mooring.member;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.api.internalpb.RepairRequest;
import io.mooring.api.internalpb.RepairRequest.Need;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.base.Check;
import io.mooring.base.FileStore;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.damage.Corruption;
import io.mooring.damage.HashMismatch;
import io.mooring.damage.RepairDecision;
import io.mooring.damage.RepairSearch;
import io.mooring.damage.StoreRepair;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.Loop;
import io.mooring.log.LogConfig;
import io.mooring.log.LogException;
import io.mooring.log.SegmentLog;
import io.mooring.member.bootstrap.AutoBootstrap;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.CorruptionMarker;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DataFile;
import io.mooring.member.datadir.EngineGenerations;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.Identity;
import io.mooring.member.datadir.KnownClusterFile;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.member.datadir.OfflineDirectory;
import io.mooring.member.datadir.Syncs;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.member.listeners.StartupProbes;
import io.mooring.member.peers.RepairNetwork;
import io.mooring.metrics.CorruptionMetrics;
import io.mooring.raft.core.EntryId;
import io.mooring.snapshot.ReplacementStoreReceiver;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs a member that is marked as corrupt, before startup opens its store. The member either
 * obtains a healthy store, empties its directory to rejoin, or fails to start. The {@code damage}
 * package defines the states and rules. Runs on the startup thread, and blocks for as long as no
 * peer can help.
 */
final class StartupRepair {

  private static final Logger LOG = LoggerFactory.getLogger(StartupRepair.class);

  private static final long CLOSING_POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);

  private final NodeConfig config;
  private final Host host;
  private final Loops loops;
  private final MemberTls tls;
  private final MemberFatalHandler fatal;

  StartupRepair(
      NodeConfig config, Host host, Loops loops, MemberTls tls, MemberFatalHandler fatal) {
    this.config = config;
    this.host = host;
    this.loops = loops;
    this.tls = tls;
    this.fatal = fatal;
  }

  /** Whether the data directory has a corruption marker. */
  boolean isNeeded() {
    return markedFormat() != null;
  }

  /**
   * Returns once the data directory no longer has a corruption marker.
   *
   * @throws StartupException if the repair is impossible; the message describes the corruption and
   *     what an operator can do
   */
  void run() {
    for (FormatFile marked = markedFormat(); marked != null; marked = markedFormat()) {
      ConfiguredEngine stored = Engines.find().configureStored(marked.engine(), config);
      ConfiguredEngine engine = MemberMemory.of(config, host.resources(), stored).engine();
      boolean mustRejoin;
      try (DataDirectory directory =
              DataDirectory.open(
                  config.dataDir(),
                  engine.formatFile(marked.identity()),
                  config.disk().walDir(),
                  Syncs.of(config.disk().syncs()));
          Attempt attempt = new Attempt(directory, engine)) {
        mustRejoin = attempt.run();
      } catch (IOException e) {
        throw DataDirectory.error(config.dataDir(), e);
      }
      if (mustRejoin) {
        OfflineDirectory.discardMember(config.dataDir().toAbsolutePath().normalize());
      }
    }
  }

  private @Nullable FormatFile markedFormat() {
    FormatFile stored = MemberFolder.format(config.dataDir());
    return stored == null || stored.corruptionMarker() == null ? null : stored;
  }

  /**
   * An attempt to repair one marked corruption in a locked directory. It may instead find more
   * severe corruption.
   */
  private final class Attempt implements AutoCloseable {

    private final DataDirectory directory;
    private final ConfiguredEngine engine;
    private final CorruptionMarker marker;
    private final Identity identity;
    private final List<String> peerUrls;
    private final RepairNetwork network;

    /** Actions that close the open resources, newest first. */
    private final Deque<Supplier<Future<?>>> toClose = new ArrayDeque<>();

    private volatile Supplier<String> progress = () -> "checking the Raft log";

    Attempt(DataDirectory directory, ConfiguredEngine engine) throws IOException {
      this.directory = directory;
      this.engine = engine;
      this.marker =
          Check.present(
              directory.format().corruptionMarker(),
              "another process removed the corruption marker");
      this.identity = directory.format().identity();
      this.peerUrls = knownPeerUrls();
      this.network =
          new RepairNetwork(
              loops.peer(),
              config,
              tls.peers(),
              identity,
              directory.directoryFile().ids(),
              peerUrls);
      toClose.push(network::close);
    }

    /**
     * Returns the recorded peer URLs plus those of the configured initial members, because an
     * earlier release didn't write the peer list.
     */
    private List<String> knownPeerUrls() {
      KnownCluster recorded = KnownClusterFile.PEERS.read(directory.root());
      Set<String> urls = new TreeSet<>(recorded.getPeerUrlsList());
      boolean wasSoleMember = recorded.getClusterId() != 0 && urls.isEmpty();
      if (!wasSoleMember) {
        Map<String, List<String>> initialMembers = AutoBootstrap.initialMembers(config);
        initialMembers.remove(config.name());
        initialMembers.values().forEach(urls::addAll);
      }
      return List.copyOf(urls);
    }

    /** Returns whether the member's data must be discarded, so that it rejoins with a new ID. */
    boolean run() throws IOException {
      Corruption.Kind kind = marker.corruption().kind();
      String rejection =
          RepairDecision.reasonNotToRepair(
              new RepairDecision.Facts(
                  kind,
                  peerUrls.isEmpty(),
                  config.cluster().joinsAutomatically(),
                  directory.repairs().isRecurrence(marker)));
      if (rejection != null) {
        await(search(RepairRequest.newBuilder().setNeed(Need.OPERATOR).build()).otherwiseEmpty());
        throw DataDirectory.error(
            directory.root(),
            marker.describe() + ". " + rejection + ". See docs/reference/damage.md");
      }
      LOG.warn("repairing this member, which was {}", marker.describe());
      listenForProbes();
      if (kind == Corruption.Kind.LOG) {
        prepareToRejoin();
        return true;
      }
      try {
        replaceStore();
      } catch (RuntimeException e) {
        Corruption found = Corruption.provenBy(e);
        if (found == null || !found.isMoreSevereThan(marker.corruption())) {
          throw e instanceof LogException
              ? DataDirectory.error(directory.root(), String.valueOf(e.getMessage()))
              : e;
        }
        // A snapshot that is still in transit must not replace the log.
        closeResources().throwIfFailed();
        directory.markCorrupt(found, marker.foundUnixMs());
      }
      return false;
    }

    private void prepareToRejoin() throws IOException {
      await(search(RepairRequest.newBuilder().setNeed(Need.QUORUM).build()));
      Path kept = directory.repairs().preserve(marker);
      directory.recordPeerUrls(KnownClusterFile.MET, peerUrls);
      directory.repairs().recordRepair(marker);
      LOG.warn(
          "repair: the other members have a leader, so this member is rejoining with a new ID; its"
              + " old files are kept in {} until it is promoted",
          kept);
    }

    private void replaceStore() throws IOException {
      long startNs = System.nanoTime();
      Loop transferLoop = loops.transfer();
      EngineGenerations engines = directory.engines();
      FileStore logFiles = StorageOpener.logFiles(directory, config, host);
      LogConfig logConfig = StorageOpener.logConfig(directory, host);
      engines.recover(SegmentLog.lastResetPoint(logFiles, logConfig));
      if (marker.corruption().kind() == Corruption.Kind.OUTVOTED) {
        LOG.warn("repair: the diverged store is kept in {}", directory.repairs().preserve(marker));
      }
      StoreRepair repair =
          new StoreRepair(
              transferLoop,
              marker.corruption().kind(),
              engines,
              anchor -> SegmentLog.open(logFiles, logConfig, transferLoop, anchor));
      RepairRequest request =
          BlockingFutures.awaitWithoutTimeout(
              fatal.failOnFatalError(repair.checkLog()), "checking the Raft log");

      long marginBytes =
          host.hooks()
              .disk(DiskSpaceMonitor.Disk.of(DataFile.MEMBER.in(directory.root())))
              .marginBytes();
      ReplacementStoreReceiver receiver =
          new ReplacementStoreReceiver(
              transferLoop, engines, this::openEmpty, engines.liveBytes(), marginBytes, repair);
      toClose.push(() -> fatal.failOnFatalError(receiver.stop()));
      InternalListeners listeners =
          BlockingFutures.await(
              network.listen(config.urls().listenPeer(), receiver.sink()), "listening");
      toClose.push(listeners::close);
      Promise<EntryId> installed = Promise.promise();
      repair.installed().onComplete(installed::tryComplete, installed::tryFail);
      search(request).onFailure(installed::tryFail);
      EntryId last = await(installed.future());
      // Any state hash mismatch concerned the replaced store.
      directory.hashMismatchFile().write(HashMismatch.NONE);

      directory.repairs().recordRepair(marker);
      directory.clearCorruptionMarker();
      LOG.info(
          "repaired the store in {} ms, using the state at {}",
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs),
          last);
    }

    private MvccEngine openEmpty(Path empty, EngineListener listener, long storeBytes) {
      return engine.open(
          EngineConfig.of(
              empty, listener, new PinRegistry(), storeBytes, host.resources().heapBytes()));
    }

    private Future<Void> search(RepairRequest request) {
      RepairSearch search =
          new RepairSearch(loops.peer(), network, request, config.timing().electionTimeoutNs());
      progress = search::progress;
      Future<Void> outcome = search.start();
      toClose.push(() -> {
        search.stop();
        return outcome.otherwiseEmpty();
      });
      return outcome;
    }

    /**
     * Opens the metrics URLs for health checks. The corruption details appear only in the server
     * log, because they may name a key and these endpoints require no credentials.
     */
    private void listenForProbes() {
      StartupProbes probes =
          new StartupProbes(
              "data_corruption",
              () -> "this member is corrupted and is repairing itself: " + progress.get(),
              CorruptionMetrics.pageDuringRepair(identity.memberId()));
      toClose.push(OpenedMember.startMetricsListeners(loops.peer(), config, tls, probes)::close);
    }

    /** Waits for a step. Throws early if the member fails or is closed by its host. */
    private <T> T await(Future<T> step) {
      Promise<T> ended = Promise.promise();
      fatal.failOnFatalError(step).onComplete(ended::tryComplete, ended::tryFail);
      loops.peer().execute(() -> checkClosing(ended));
      return BlockingFutures.awaitWithoutTimeout(ended.future(), "repairing this member");
    }

    private void checkClosing(Promise<?> step) {
      if (host.closing().getAsBoolean()) {
        step.tryFail(new StartupException("stopped during repair: " + progress.get()));
      } else if (!step.future().isComplete()) {
        loops.peer().timer(CLOSING_POLL_INTERVAL_NS, () -> checkClosing(step));
      }
    }

    @Override
    public void close() {
      closeResources();
    }

    private CloseSequence closeResources() {
      CloseSequence closing = new CloseSequence();
      while (!toClose.isEmpty()) {
        Supplier<Future<?>> closeAction = toClose.pop();
        closing.then(
            "stopping the repair",
            () -> BlockingFutures.awaitWithoutTimeout(closeAction.get(), "stopping the repair"));
      }
      return closing;
    }
  }
}
