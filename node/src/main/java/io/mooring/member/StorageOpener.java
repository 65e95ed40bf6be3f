package io.mooring.member;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.transfer.TransferSource;
import io.mooring.base.FileStore;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.mooring.log.LogConfig;
import io.mooring.log.LogException;
import io.mooring.log.RealFileStore;
import io.mooring.log.SegmentLog;
import io.mooring.member.bootstrap.AutoBootstrap;
import io.mooring.member.bootstrap.Bootstrap;
import io.mooring.member.bootstrap.CopyCheck;
import io.mooring.member.bootstrap.EtcdDirectory;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.Identity;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.member.datadir.OfflineDirectory;
import io.mooring.member.datadir.Syncs;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.member.listeners.StartupProbes;
import io.mooring.raft.Recovery;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the data directory, the engine and the Raft log, and combines them into a {@link
 * MemberStorage}. They are opened together because they must be consistent: for example, the engine
 * must not be ahead of the log. If a step fails, everything opened so far is closed.
 */
final class StorageOpener {

  private static final Logger LOG = LoggerFactory.getLogger(MemberStorage.class);

  private final NodeConfig config;
  private final Host host;
  private final ConfiguredEngine configured;
  private final DataDirectory directory;
  private final EngineEvents engineEvents;
  private final StartupVerifier verifier;
  private final PinRegistry pins = new PinRegistry();

  // Must be closed on failure.
  private @Nullable MvccEngine openEngine;
  private @Nullable SegmentLog openLog;

  /** An engine and a Raft log that are consistent with each other. */
  private record Store(MvccEngine engine, SegmentLog log) {}

  /** Opens the data directory, whose existing store belongs to the {@code storedEngine} engine. */
  private StorageOpener(
      NodeConfig config,
      Host host,
      ConfiguredEngine configured,
      ConfiguredEngine storedEngine,
      Identity identity,
      FatalHandler fatal) {
    this.config = config;
    this.host = host;
    this.configured = configured;
    this.engineEvents = new EngineEvents(fatal);
    this.directory =
        DataDirectory.open(
            config.dataDir(),
            storedEngine.formatFile(identity),
            config.disk().walDir(),
            Syncs.of(config.disk().syncs()));
    this.verifier = new StartupVerifier(directory.root(), host.closing());
  }

  /**
   * Opens the data directory, engine and Raft log, and checks that they are consistent. If the
   * configured engine differs from the directory's, the store is converted.
   *
   * @param listenForProbes opens the metrics URLs during a conversion or a long verification
   * @param files the thread that preallocates Raft log segments
   * @param fatal called when the engine fails in the background; also records corruption
   * @throws StartupException if a file or setting is unusable; the message names it, and nothing is
   *     left open
   */
  static MemberStorage open(
      NodeConfig config,
      Host host,
      Enrollment enrollment,
      Function<StartupProbes, InternalListeners> listenForProbes,
      Loop files,
      MemberFatalHandler fatal) {
    FormatFile stored = MemberFolder.format(config.dataDir());
    EtcdDirectory.check(config, stored == null);
    Engines engines = Engines.find();
    MemberMemory memory = MemberMemory.of(config, host.resources(), engines.configure(config));
    ConfiguredEngine configured = memory.engine();
    boolean needsConversion =
        stored != null && !stored.engine().equals(configured.provider().name());
    ConfiguredEngine storedEngine =
        stored != null && needsConversion
            ? MemberMemory.of(
                    config,
                    host.resources(),
                    engines.configureConversionSource(stored.engine(), config))
                .engine()
            : configured;

    // The identity comes from the settings only on first startup, and from the directory after
    // that.
    Identity owner = stored == null ? null : stored.identity();
    Bootstrap bootstrap = owner == null ? enrollment.begin() : Bootstrap.forRestart(owner);

    StorageOpener opener =
        new StorageOpener(config, host, configured, storedEngine, bootstrap.identity(), fatal);
    fatal.setDataDirectory(opener.directory);
    InternalListeners probes = null;
    try {
      Store store;
      if (needsConversion) {
        EngineConversion conversion =
            new EngineConversion(storedEngine.provider().name(), configured, host);
        probes = listenForProbes.apply(new StartupProbes("storage", conversion::progress));
        store = opener.openConverted(storedEngine, conversion, files);
      } else {
        store = opener.openUnchanged(listenForProbes, files);
      }
      Enrollment.Result enrolled =
          enrollment.complete(bootstrap, owner, opener.directory, store.log, store.engine);
      DirectoryFileWriter directoryFileWriter =
          new DirectoryFileWriter(opener.directory, enrolled.file(), files);
      opener.recordStart(directoryFileWriter, enrolled.forced());
      return new MemberStorage(
          host,
          memory,
          enrolled.bootstrap(),
          opener.directory,
          directoryFileWriter,
          store.log,
          store.engine,
          opener.engineEvents,
          opener.pins,
          opener.verifier);
    } catch (IOException | LogException | EngineException e) {
      fatal.record(e);
      opener.close();
      throw new StartupException("data-dir: " + opener.directory.root() + ": " + e.getMessage());
    } catch (AutoBootstrap.RemovedException e) {
      throw opener.closeAsRemoved(e);
    } catch (RuntimeException | LinkageError e) {
      fatal.record(e);
      opener.close();
      throw e;
    } finally {
      if (probes != null) {
        BlockingFutures.await(probes.close(), "closing the health check listeners");
      }
    }
  }

  private Store openUnchanged(
      Function<StartupProbes, InternalListeners> listenForProbes, Loop files) throws IOException {
    FileStore logFiles = recoverEngineDirectories();
    long storeBytes = directory.engines().liveBytes();
    MvccEngine engine =
        verifier.open(configured, engineConfig(storeBytes), storeBytes, listenForProbes);
    openEngine = engine;
    return new Store(engine, openLog(logFiles, engine.state(), files));
  }

  private Store openConverted(
      ConfiguredEngine storedEngine, EngineConversion conversion, Loop files) throws IOException {
    FileStore logFiles = recoverEngineDirectories();
    EngineConfig engineConfig = engineConfig(directory.engines().liveBytes());
    // A store that is too large to load is converted directly from its files.
    TransferSource source =
        storedEngine.provider() instanceof TransferSource.Provider sourceProvider
            ? sourceProvider.oversizedStore(engineConfig)
            : null;
    if (source == null) {
      openEngine = verifier.openVerified(storedEngine, engineConfig); // never copy corrupt data
      source = EngineConversion.sourceOf(openEngine);
    }
    SegmentLog log = openLog(logFiles, source.state(), files);
    openEngine = null; // the conversion closes it
    MvccEngine converted = conversion.run(directory, source, engineEvents, pins);
    openEngine = converted;
    return new Store(converted, log);
  }

  /** Determines which engine directory is live, and returns the Raft log's file store. */
  private FileStore recoverEngineDirectories() throws IOException {
    if (directory.format().corruptionMarker() != null) {
      throw DataDirectory.error(
          directory.root(), "another process has just marked it as corrupted");
    }
    LogConfig logConfig = logConfig(directory, host);
    FileStore logFiles = logFiles(directory, config, host);
    SegmentLog.checkOwner(logFiles, logConfig);
    directory.engines().recover(SegmentLog.lastResetPoint(logFiles, logConfig));
    return logFiles;
  }

  private EngineConfig engineConfig(long storeBytes) throws IOException {
    long heapBytes = host.resources().heapBytes();
    return EngineConfig.of(directory.engines().live(), engineEvents, pins, storeBytes, heapBytes);
  }

  private SegmentLog openLog(FileStore logFiles, EngineState state, Loop files) throws IOException {
    LogConfig logConfig = logConfig(directory, host);
    SegmentLog log =
        directory.isFirstStartup() && !SegmentLog.exists(logFiles)
            ? SegmentLog.create(logFiles, logConfig, files)
            : SegmentLog.open(logFiles, logConfig, files, state.appliedIndex());
    openLog = log;
    Recovery.check(log, state);
    return log;
  }

  static LogConfig logConfig(DataDirectory directory, Host host) {
    Identity owner = directory.format().identity();
    return LogConfig.of(owner.clusterId(), owner.memberId(), new SecureRandom()::nextLong)
        .withSegmentBytes(host.logSegmentBytes());
  }

  static FileStore logFiles(DataDirectory directory, NodeConfig config, Host host)
      throws IOException {
    return host.hooks().logFiles(new RealFileStore(directory.log(), config.disk().syncs()));
  }

  private void recordStart(DirectoryFileWriter directoryFileWriter, boolean forced)
      throws IOException {
    if (!config.disk().syncs()) {
      LOG.warn(
          "unsafe-no-fsync: a power failure can lose acknowledged writes and corrupt this member;"
              + " never use this setting in production");
    }
    if (!config.rules().movedFrom().isEmpty()) {
      LOG.warn(
          "moved-from is only needed for one startup; remove it from the settings, because it"
              + " disables the check for copies of that member's data directory");
    }
    directory.completeStartup();
    directory.warnIfShared();
    directoryFileWriter.recordStartup(
        CopyCheck.location(config), config.rules().forceNewCluster(), forced);
  }

  /**
   * Closes everything and returns the startup error. A member with no entries also discards its
   * identity.
   */
  private RuntimeException closeAsRemoved(AutoBootstrap.RemovedException removed) {
    boolean empty = openLog != null && openLog.last().index() == 0;
    close();
    if (!empty) {
      return removed;
    }
    OfflineDirectory.discardMember(directory.root());
    return new StartupException(
        ExclusionHandler.removedWhileJoiningMessage(directory.format().identity().memberId()));
  }

  private void close() {
    CloseSequence closing = new CloseSequence();
    SegmentLog log = openLog;
    if (log != null) {
      closing.then("closing the Raft log", () -> log.close(false));
    }
    if (openEngine != null) {
      closing.then("closing the engine", openEngine::close);
    }
    closing.then("releasing the data directory", () -> MemberStorage.release(verifier, directory));
  }
}
