package io.mooring.member;

import io.mooring.admission.DiskSpace;
import io.mooring.admission.SpaceQuota;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.transfer.TransferSource;
import io.mooring.base.Check;
import io.mooring.base.FileStore;
import io.mooring.base.StartException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Futures;
import io.mooring.eventloop.Loop;
import io.mooring.log.LogConfig;
import io.mooring.log.LogException;
import io.mooring.log.RealFileStore;
import io.mooring.log.SegmentLog;
import io.mooring.member.bootstrap.AutoBootstrap;
import io.mooring.member.bootstrap.Bootstrap;
import io.mooring.member.bootstrap.ClusterProbe;
import io.mooring.member.bootstrap.CopyCheck;
import io.mooring.member.bootstrap.EtcdDirectory;
import io.mooring.member.bootstrap.ForcedCluster;
import io.mooring.member.bootstrap.RestoreCheck;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DataFile;
import io.mooring.member.datadir.DirectoryFile;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.Identity;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.member.datadir.Syncs;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.member.listeners.StartProbes;
import io.mooring.raft.InitialEntries;
import io.mooring.raft.Recovery;
import io.mooring.raft.core.Configuration;
import io.mooring.replica.Environment;
import io.mooring.snapshot.EngineDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory, the log and the storage engine of a member. They are opened together, since
 * each must fit the others: the engine must not be ahead of the log, for example.
 */
public final class MemberStorage implements Environment.Storage {

  private static final Logger LOG = LoggerFactory.getLogger(MemberStorage.class);

  private final NodeConfig config;
  private final Host host;
  private final MemberMemory memory;
  private final ConfiguredEngine configured;
  private final DataDirectory directory;
  private final EngineEvents engineEvents;
  private final StartVerification verification;
  private final PinRegistry pins = new PinRegistry();

  // Set by the steps of open.
  private @Nullable MvccEngine engine;

  /** Stands for the engine until its conversion, if the store is too large to be loaded. */
  private @Nullable TransferSource oversized;

  private @Nullable SegmentLog log;
  private @Nullable DirectoryRecords directories;
  private Bootstrap bootstrap;
  private boolean blank;
  private long replayIndex;

  /** Opens the data directory, which holds a store of the engine {@code held}. */
  private MemberStorage(
      NodeConfig config,
      Host host,
      MemberMemory memory,
      ConfiguredEngine held,
      Bootstrap bootstrap,
      FatalHandler fatal) {
    this.config = config;
    this.host = host;
    this.memory = memory;
    this.configured = memory.engine();
    this.bootstrap = bootstrap;
    this.engineEvents = new EngineEvents(fatal);
    this.directory =
        DataDirectory.open(
            config.dataDir(),
            held.format(bootstrap.identity()),
            config.disk().walDir(),
            Syncs.of(config.disk().syncs()));
    this.verification = new StartVerification(directory.root(), host.closing());
  }

  /**
   * Opens directory, engine and log, and checks that they belong together. If the settings name
   * another engine than the directory holds, the store is converted.
   *
   * @param discovery finds the other members at a first start, if the settings ask for it
   * @param probe asks other members at a first start
   * @param automatic takes the place of both with initial-cluster-state auto
   * @param listenForProbes listens on the metrics URLs, during a conversion
   * @param files the thread that prepares segments of the log
   * @param fatal called when the engine fails in the background; it also records damage
   * @throws StartException names the file or setting that cannot be used; nothing is left open
   */
  static MemberStorage open(
      NodeConfig given,
      Host host,
      UnaryOperator<NodeConfig> discovery,
      ClusterProbe probe,
      AutoBootstrap automatic,
      Function<StartProbes, InternalListeners> listenForProbes,
      Loop files,
      FirstFault fatal) {
    FormatFile stored = MemberFolder.format(given.dataDir());
    EtcdDirectory.check(given, stored == null);
    Engines engines = Engines.find();
    MemberMemory memory = MemberMemory.of(given, host.resources(), engines.configure(given));
    ConfiguredEngine configured = memory.engine();
    boolean converts = stored != null && !stored.engine().equals(configured.provider().name());
    ConfiguredEngine held =
        stored != null && converts
            ? MemberMemory.of(
                    given, host.resources(), engines.configureFormer(stored.engine(), given))
                .engine()
            : configured;

    // Only a first start takes the identity from the settings; later the directory has it.
    Identity owner = stored == null ? null : stored.identity();
    NodeConfig config = owner == null ? discovery.apply(given) : given;
    Bootstrap bootstrap;
    if (owner != null) {
      bootstrap = Bootstrap.known(owner);
    } else {
      bootstrap = config.cluster().auto() ? automatic.begin() : Bootstrap.of(config, probe);
    }

    MemberStorage storage = new MemberStorage(config, host, memory, held, bootstrap, fatal);
    fatal.recordIn(storage.directory);
    InternalListeners probes = null;
    try {
      EngineConversion conversion = null;
      if (converts) {
        conversion = new EngineConversion(held.provider().name(), configured, host);
        probes = listenForProbes.apply(new StartProbes("storage", conversion::progress));
      }
      storage.openEngineAndLog(held, listenForProbes, files);
      if (conversion != null) {
        storage.convert(conversion);
      }
      RestoreCheck.check(config, storage.log(), storage.engine());
      boolean forced = storage.establishCluster(owner, files);
      if (owner != null && storage.hasCommittedNothing()) {
        storage.bootstrap =
            config.cluster().auto()
                ? automatic.resume(owner)
                : Bootstrap.rejoin(discovery.apply(config), probe, owner);
      }
      storage.recordStart(forced);
      return storage;
    } catch (IOException | LogException | EngineException e) {
      fatal.record(e);
      storage.close();
      throw new StartException("data-dir: " + storage.directory.root() + ": " + e.getMessage());
    } catch (AutoBootstrap.RemovedException e) {
      throw storage.closeAsRemoved(e);
    } catch (RuntimeException | LinkageError e) {
      fatal.record(e);
      storage.close();
      throw e;
    } finally {
      if (probes != null) {
        Futures.await(probes.close(), "closing the listeners for probes");
      }
    }
  }

  private void openEngineAndLog(
      ConfiguredEngine held, Function<StartProbes, InternalListeners> listenForProbes, Loop files)
      throws IOException {
    if (directory.format().mark() != null) {
      throw DataDirectory.refuse(directory.root(), "another process has just marked it as damaged");
    }
    LogConfig logConfig = logConfig(directory, host);
    FileStore logFiles = logFiles(directory, config, host);
    SegmentLog.checkOwner(logFiles, logConfig);

    directory.engines().settle(SegmentLog.beginning(logFiles, logConfig));
    long storeBytes = directory.engines().liveBytes();
    long heapBytes = host.resources().heapBytes();
    Path live = directory.engines().live();
    EngineConfig engineConfig = EngineConfig.of(live, engineEvents, pins, storeBytes, heapBytes);
    if (!held.equals(configured) && held.provider() instanceof TransferSource.Provider saved) {
      oversized = saved.oversizedStore(engineConfig);
    }
    if (oversized == null) {
      engine =
          held.equals(configured)
              ? verification.open(held, engineConfig, storeBytes, listenForProbes)
              : verification.openVerified(held, engineConfig); // a conversion must not copy damage
    }
    EngineState state = oversized == null ? engine().state() : oversized.state();
    log =
        directory.fresh() && !SegmentLog.exists(logFiles)
            ? SegmentLog.create(logFiles, logConfig, files)
            : SegmentLog.open(logFiles, logConfig, files, state.appliedIndex());

    Recovery.check(log, state);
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

  private void convert(EngineConversion conversion) throws IOException {
    TransferSource old = oversized == null ? EngineConversion.sourceOf(engine()) : oversized;
    engine = null; // the conversion closes it
    engine = conversion.run(directory, old, engineEvents, pins);
  }

  /**
   * Writes the first entries of a new cluster, or checks that the data may rejoin its cluster.
   *
   * @param owner null at a first start
   * @return whether this start has forced a new cluster
   */
  private boolean establishCluster(@Nullable Identity owner, Loop files) throws IOException {
    directories = new DirectoryRecords(directory, files);
    boolean forced = false;
    if (bootstrap.founding() != null) {
      InitialEntries.first(log(), bootstrap.founding());
    } else if (owner != null) {
      DirectoryFile file = directories.file();
      forced = ForcedCluster.atStart(config, directory, file.previousStart(), log(), engine());
      CopyCheck.check(config, owner.memberId(), file, log(), engine());
    }
    return forced;
  }

  private boolean hasCommittedNothing() {
    return engine().state().appliedIndex() == 0 && log().commitIndex() == 0;
  }

  private void recordStart(boolean forced) throws IOException {
    if (!config.disk().syncs()) {
      LOG.warn(
          "unsafe-no-fsync: a power failure can lose answered writes and damage this member;"
              + " never use it for data that matters");
    }
    if (!config.rules().movedFrom().isEmpty()) {
      LOG.warn(
          "moved-from is needed for one start only; remove it from the settings, since no copy of a"
              + " member with that name is refused while it is set");
    }
    directory.seal();
    directory.warnIfShared();
    directories().started(CopyCheck.location(config), config.rules().forceNewCluster(), forced);
    blank = log().previous().index() == 0 && log().last().index() <= InitialEntries.FIRST_INDEX;
    replayIndex = log().commitIndex();
  }

  /** Returns the error of the start. A member without entries also discards its identity. */
  private RuntimeException closeAsRemoved(AutoBootstrap.RemovedException removed) {
    boolean empty = log != null && log.last().index() == 0;
    close();
    if (!empty) {
      return removed;
    }
    DataDirectory.discardMember(directory.root());
    return new StartException(Exclusion.dropped(identity().memberId()));
  }

  /** The cluster and the member to which the data belongs. */
  Identity identity() {
    return directory.format().identity();
  }

  /** The name of the storage engine. */
  String engineName() {
    return directory.format().engine();
  }

  /** The cluster as far as it was known before the log was read. */
  public Bootstrap bootstrap() {
    return bootstrap;
  }

  /** The ids of this data directory and of those of the other members. */
  DirectoryRecords directories() {
    return Check.present(directories, "not open");
  }

  /** Whether the directory held no data at the start: no entry of a leader, and no backup. */
  boolean wasBlank() {
    return blank;
  }

  /** The last entry that the log had as committed at the start. */
  long replayIndex() {
    return replayIndex;
  }

  StartVerification verification() {
    return verification;
  }

  MemberMemory memory() {
    return memory;
  }

  @Override
  public @Nullable Configuration joining() {
    return bootstrap.joining();
  }

  @Override
  public EngineListener successorListener() {
    return engineEvents.ofSuccessors();
  }

  @Override
  public PinRegistry pins() {
    return pins;
  }

  @Override
  public MvccEngine engine() {
    return Check.present(engine, "not open");
  }

  /**
   * Returns the quota of the engine.
   *
   * @param setBytes value of the setting, see {@link SpaceQuota#of}
   */
  SpaceQuota quota(long setBytes) {
    return SpaceQuota.of(setBytes, configured.provider(), host.resources());
  }

  /** The file descriptors that one store of the engine may take. */
  int maxEngineFiles() {
    return configured.provider().maxOpenFiles();
  }

  boolean shrinksFiles() {
    return configured.provider().shrinksFiles();
  }

  /** Events of the engine's background work. */
  EngineEvents engineEvents() {
    return engineEvents;
  }

  @Override
  public EngineDirectories engineDirectories() {
    return directory.engines();
  }

  @Override
  public DiskSpace.Disk engineDisk() {
    return host.hooks().disk(DiskSpace.Disk.of(DataFile.MEMBER.in(directory.root())));
  }

  @Override
  public DiskSpace.Disk logDisk() {
    return host.hooks().disk(DiskSpace.Disk.of(directory.log()));
  }

  /** Where temporary files may be created; they are deleted as soon as they are open. */
  Path temporaryFiles() {
    return directory.root();
  }

  DataDirectory directory() {
    return directory;
  }

  @Override
  public MvccEngine openEngine(Path empty, EngineListener listener, long storeBytes) {
    return configured.open(
        EngineConfig.of(empty, listener, pins, storeBytes, host.resources().heapBytes()));
  }

  @Override
  public SegmentLog log() {
    return Check.present(log, "not open");
  }

  /** Closes everything. Only before a Raft driver has taken the log. */
  void close() {
    CloseSequence closing = new CloseSequence();
    closeLogAndEngine(closing);
    closing.then("releasing the data directory", this::release);
  }

  /** Leaves the directory locked. Only before a Raft driver has taken the log. */
  void closeLogAndEngine(CloseSequence closing) {
    if (log != null) {
      closing.then("closing the log", () -> log().close(false));
    }
    if (engine != null) {
      closing.then("closing the engine", engine::close);
    }
  }

  /** Unlocks the directory, after the drivers of log and engine have closed them. */
  void release() {
    verification.stopped();
    directory.close();
  }
}
