package io.mooring.member;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.admission.SpaceQuota;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.base.Check;
import io.mooring.log.SegmentLog;
import io.mooring.member.bootstrap.Bootstrap;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DataFile;
import io.mooring.member.datadir.Identity;
import io.mooring.raft.InitialEntries;
import io.mooring.raft.core.Configuration;
import io.mooring.snapshot.EngineDirectories;
import io.mooring.snapshot.StandbySpace;
import io.mooring.store.Environment;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A member's open data directory, Raft log and storage engine. {@link StorageOpener} opens them.
 */
public final class MemberStorage implements Environment.Storage {

  private final Host host;
  private final MemberMemory memory;
  private final ConfiguredEngine configured;
  private final Bootstrap bootstrap;
  private final DataDirectory directory;
  private final DirectoryFileWriter directoryFileWriter;
  private final SegmentLog log;

  private final EngineEvents engineEvents;
  private final PinRegistry pins;
  private final StartupVerifier verifier;
  private final boolean emptyAtStartup;
  private final long replayIndex;

  /** Null once the store is running, because the store may replace the engine. */
  private volatile @Nullable MvccEngine engine;

  MemberStorage(
      Host host,
      MemberMemory memory,
      Bootstrap bootstrap,
      DataDirectory directory,
      DirectoryFileWriter directoryFileWriter,
      SegmentLog log,
      MvccEngine engine,
      EngineEvents engineEvents,
      PinRegistry pins,
      StartupVerifier verifier) {
    this.host = host;
    this.memory = memory;
    this.configured = memory.engine();
    this.bootstrap = bootstrap;
    this.directory = directory;
    this.directoryFileWriter = directoryFileWriter;
    this.log = log;
    this.engine = engine;
    this.engineEvents = engineEvents;
    this.pins = pins;
    this.verifier = verifier;
    emptyAtStartup =
        log.previous().index() == 0 && log.last().index() <= InitialEntries.FIRST_INDEX;
    replayIndex = log.commitIndex();
  }

  /** Returns the cluster and member that the data belongs to. */
  Identity identity() {
    return directory.format().identity();
  }

  String engineName() {
    return directory.format().engine();
  }

  /** Returns what was known about the cluster before the Raft log was read. */
  public Bootstrap bootstrap() {
    return bootstrap;
  }

  /**
   * Returns the writer of the file that records the data directory IDs of this member and its
   * peers.
   */
  DirectoryFileWriter directoryFileWriter() {
    return directoryFileWriter;
  }

  /**
   * Whether the directory had no data at startup: no entry from a leader and no restored backup.
   */
  boolean wasEmpty() {
    return emptyAtStartup;
  }

  /** Returns the Raft log's commit index at startup. */
  long replayIndex() {
    return replayIndex;
  }

  StartupVerifier verifier() {
    return verifier;
  }

  MemberMemory memory() {
    return memory;
  }

  @Override
  public @Nullable Configuration joining() {
    return bootstrap.joinConfiguration();
  }

  @Override
  public EngineListener successorListener() {
    return engineEvents.successorListener();
  }

  @Override
  public PinRegistry pins() {
    return pins;
  }

  @Override
  public MvccEngine engine() {
    return Check.present(engine, "the engine has already been passed to the store");
  }

  /** Drops the reference to the engine, so that its memory is freed when the store replaces it. */
  void dropEngineReference() {
    engine = null;
  }

  /**
   * Returns the engine's space quota.
   *
   * @param configuredBytes the configured value; see {@link SpaceQuota#of}
   */
  SpaceQuota quota(long configuredBytes) {
    return SpaceQuota.of(configuredBytes, configured.provider(), host.resources());
  }

  /** Returns the maximum number of file descriptors that one store uses. */
  int maxEngineFiles() {
    return configured.provider().maxOpenFiles();
  }

  boolean shrinksFiles() {
    return configured.provider().shrinksFiles();
  }

  EngineEvents engineEvents() {
    return engineEvents;
  }

  @Override
  public EngineDirectories engineDirectories() {
    return directory.engines();
  }

  @Override
  public StandbySpace.Disk standbyDisk() {
    return () -> host.hooks().standbyFreeBytes(directory.engines().freeBytes());
  }

  @Override
  public DiskSpaceMonitor.Disk engineDisk() {
    return host.hooks().disk(DiskSpaceMonitor.Disk.of(DataFile.MEMBER.in(directory.root())));
  }

  @Override
  public DiskSpaceMonitor.Disk logDisk() {
    return host.hooks().disk(DiskSpaceMonitor.Disk.of(directory.log()));
  }

  /** Returns the directory for temporary files, which are deleted as soon as they are opened. */
  Path temporaryDirectory() {
    return directory.root();
  }

  DataDirectory directory() {
    return directory;
  }

  @Override
  public MvccEngine openEngine(Path emptyDirectory, EngineListener listener, long storeBytes) {
    return configured.open(
        EngineConfig.of(emptyDirectory, listener, pins, storeBytes, host.resources().heapBytes()));
  }

  @Override
  public SegmentLog log() {
    return log;
  }

  /** Closes everything. Only valid before a Raft driver has taken ownership of the log. */
  void close() {
    CloseSequence closing = new CloseSequence();
    closeLogAndEngine(closing);
    closing.then("releasing the data directory", this::release);
  }

  /**
   * Closes the Raft log and the engine, but leaves the directory locked. Only valid before a Raft
   * driver has taken ownership of the log.
   */
  void closeLogAndEngine(CloseSequence closing) {
    closing.then("closing the Raft log", () -> log.close(false));
    closing.then("closing the engine", engine()::close);
  }

  /** Unlocks the directory, after the drivers have closed the log and the engine. */
  void release() {
    release(verifier, directory);
  }

  static void release(StartupVerifier verifier, DataDirectory directory) {
    verifier.recordCleanShutdown();
    directory.close();
  }
}
