package io.mooring.member.bootstrap;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.os.CurrentProcess;
import io.mooring.api.os.FileModes;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.base.FileStore;
import io.mooring.base.Resources;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.damage.Corruption;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.log.LogConfig;
import io.mooring.log.LogException;
import io.mooring.log.ReadOnlyFileStore;
import io.mooring.log.RealFileStore;
import io.mooring.log.SegmentLog;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.CorruptionMarker;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DataFile;
import io.mooring.member.datadir.DirectoryFile;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.Identity;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.member.datadir.StateAgeFile;
import io.mooring.membership.CopyDecision.Location;
import io.mooring.peer.PeerAddresses;
import io.mooring.raft.LogPreview;
import io.mooring.raft.Recovery;
import io.mooring.raft.core.EntryId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of a stopped member or read replica, for {@code mooring recover} and {@code
 * mooring verify}. Opening it verifies the store. The directory's existing engine and Raft log
 * location are used regardless of the settings; {@code wal-dir} matters only if the log has moved.
 * The directory stays locked until {@link #close}. Only {@link #recover} and {@link
 * #clearDisprovedMarker} modify files. Not thread-safe; all methods block.
 */
public final class StoppedMember implements AutoCloseable {

  private final NodeConfig config;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final ThreadLoop files =
      new ThreadLoop("log-files", (where, cause) -> failure.set(cause));
  private final Survivor survivor;
  private final long appliedIndex;

  /** Read-only until a recovery reopens it for writing. */
  private DataDirectory directory;

  /**
   * The state from which a member would start a new cluster. Among a cluster's members, the one
   * with the highest term, and then the highest index, has every write that any of them knows to be
   * committed.
   *
   * @param isReplica whether it is a read replica, or one whose promotion was interrupted
   * @param name empty if the member has never recorded one
   * @param last the last entry in its Raft log
   * @param revision the store's revision after that entry
   * @param others the members that a recovery would remove
   * @param peerUrls the URLs that a recovery gives it, unless the member table lists it
   * @param upToDateAt when its data was last known to be up to date; null if that is unknown
   */
  public record Survivor(
      Path directory,
      Identity identity,
      boolean isReplica,
      String name,
      EntryId last,
      long revision,
      List<Member> others,
      List<String> peerUrls,
      @Nullable Instant upToDateAt) {

    /** Whether a promotion would give it only loopback URLs, although the members had others. */
    public boolean needsPeerUrls() {
      return isReplica
          && isLocal(peerUrls)
          && others.stream().anyMatch(member -> !isLocal(member.getPeerURLsList()));
    }

    private static boolean isLocal(List<String> urls) {
      return Bootstrap.isLocal(PeerAddresses.parseReachable(urls));
    }
  }

  private enum Purpose {
    RECOVER,
    VERIFY
  }

  private StoppedMember(
      NodeConfig config, ConfiguredEngine configured, DataDirectory directory, Purpose purpose)
      throws IOException {
    this.config = config;
    this.directory = directory;
    LogConfig logConfig = logConfig();
    FileStore logFiles = new ReadOnlyFileStore(directory.log());
    try {
      SegmentLog.checkOwner(logFiles, logConfig);
      Path store =
          directory.engines().liveAfterRecovery(SegmentLog.lastResetPoint(logFiles, logConfig));
      try (MvccEngine engine = openEngine(configured, store)) {
        if (purpose == Purpose.VERIFY) {
          // Also read the segments that only a lagging member would need.
          SegmentLog.open(logFiles, logConfig, files, 0).close(false);
        }
        appliedIndex = engine.state().appliedIndex();
        SegmentLog log = SegmentLog.open(logFiles, logConfig, files, appliedIndex);
        try {
          Recovery.check(log, engine.state());
          survivor = describe(purpose, log.last(), LogPreview.of(log, engine, log.last().index()));
        } finally {
          log.close(false);
        }
      }
      checkNoFailure();
    } catch (IOException | RuntimeException e) {
      files.close();
      throw e;
    }
  }

  /**
   * Locks and reads the configured data directory.
   *
   * @throws StartupException if it is in use, corrupt or empty
   */
  public static StoppedMember open(NodeConfig config) {
    return open(config, Purpose.RECOVER);
  }

  /** Like {@link #open(NodeConfig)}, but reads the entire Raft log, and accepts an empty one. */
  public static StoppedMember openToVerify(NodeConfig config) {
    return open(config, Purpose.VERIFY);
  }

  private static StoppedMember open(NodeConfig config, Purpose purpose) {
    Path root = config.dataDir().toAbsolutePath().normalize();
    FormatFile stored = MemberFolder.format(root);
    if (stored == null) {
      throw DataDirectory.error(
          root,
          "contains no member data, so there is nothing to "
              + purpose.name().toLowerCase(Locale.ROOT));
    }
    ConfiguredEngine engine = Engines.find().configureStored(stored.engine(), config).asReadOnly();
    DataDirectory directory =
        DataDirectory.openReadOnly(
            root, engine.formatFile(stored.identity()), config.disk().walDir());
    try {
      return new StoppedMember(config, engine, directory, purpose);
    } catch (IOException | LogException | EngineException e) {
      try (directory) {
        throw DataDirectory.error(root, e.getMessage() + advice(e));
      }
    } catch (RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  private static String advice(Exception failure) {
    return Corruption.provenBy(failure) == null
        ? ""
        : ". The member is corrupted, and nothing was changed; see docs/reference/damage.md";
  }

  /**
   * Removes a corruption marker that the successful verification has disproved, and returns whether
   * there was one.
   *
   * @throws StartupException if the marker is of a kind that verification cannot disprove
   */
  public boolean clearDisprovedMarker() {
    CorruptionMarker marker = directory.format().corruptionMarker();
    if (marker == null) {
      return false;
    }
    if (marker.corruption().kind() != Corruption.Kind.STORE) {
      throw DataDirectory.error(
          directory.root(),
          "its files passed verification, but it remains "
              + marker.describe()
              + ". See docs/reference/damage.md");
    }
    checkUser(directory.root());
    try {
      directory.clearCorruptionMarker();
      return true;
    } catch (IOException e) {
      throw DataDirectory.error(directory.root(), e);
    }
  }

  /** Returns the member's state when the directory was opened. */
  public Survivor survivor() {
    return survivor;
  }

  /**
   * Durably turns the member or read replica into a single-member cluster.
   *
   * @param revision the revision at which the store resumes
   * @throws StartupException if the directory cannot be written
   */
  public void recover(long revision) {
    Path root = directory.root();
    checkUser(root);
    directory.close();
    directory = DataDirectory.open(root, directory.format(), directory.log());
    try {
      directory.beginRecovery();
      LogConfig logConfig = logConfig();
      FileStore logFiles = new RealFileStore(directory.log());
      directory.engines().recover(SegmentLog.lastResetPoint(logFiles, logConfig));
      SegmentLog log = SegmentLog.open(logFiles, logConfig, files, appliedIndex);
      try {
        force(log, revision);
      } finally {
        log.close(false);
      }
    } catch (IOException | LogException e) {
      throw DataDirectory.error(root, String.valueOf(e.getMessage()));
    }
  }

  private void force(SegmentLog log, long revision) throws IOException {
    // The member may have run after the read lock was released and before the write lock was taken.
    if (!log.last().equals(survivor.last)) {
      throw DataDirectory.error(
          directory.root(), "the member was running a moment ago; retry the command");
    }
    DirectoryFile file = directory.directoryFile();
    if (file.joining()) { // do this first, because a joining member may discard its data
      directory.store(file.withJoinCompleted());
    }
    if (survivor.identity.isReplica()) {
      directory.promoteReplica();
    }
    ForcedCluster.force(directory, log, survivor.others, survivor.peerUrls, revision);
    checkNoFailure();
    // This must come last. Until the new cluster is forced, any votes that the member has forgotten
    // still matter.
    directory.clearCorruptionMarker();
  }

  @Override
  public void close() {
    try (files) {
      directory.close();
    }
  }

  /**
   * Rejects running as root in another user's directory, because files owned by root would prevent
   * the member from starting.
   */
  private static void checkUser(Path root) {
    Path member = DataFile.MEMBER.in(root);
    try {
      if (CurrentProcess.userId() == FileModes.ROOT
          && FileModes.ownerId(member) != FileModes.ROOT) {
        throw DataDirectory.error(
            root,
            "run the command as the directory's owner, %s, not as root"
                .formatted(Files.getOwner(member)));
      }
    } catch (IOException e) {
      throw DataDirectory.error(root, e);
    }
  }

  private LogConfig logConfig() {
    Identity identity = directory.format().identity();
    return LogConfig.of(identity.clusterId(), identity.memberId(), new SecureRandom()::nextLong);
  }

  private MvccEngine openEngine(ConfiguredEngine configured, Path store) throws IOException {
    return configured.openVerified(
        EngineConfig.of(
            store,
            failure::set,
            new PinRegistry(),
            directory.engines().liveBytes(),
            Resources.PROCESS.heapBytes()),
        () -> {});
  }

  private Survivor describe(Purpose purpose, EntryId last, LogPreview state) throws IOException {
    Identity identity = directory.format().identity();
    if (identity.isReplica() && purpose == Purpose.RECOVER) {
      DirectoryFile file = DirectoryFile.read(directory.root());
      if (file == null || file.joining()) {
        throw DataDirectory.error(
            directory.root(),
            "this read replica never caught up, so its data is incomplete; use another replica's"
                + " data directory or a backup");
      }
    }
    if (last.index() == 0 && purpose == Purpose.RECOVER) {
      throw DataDirectory.error(
          directory.root(),
          "this member joined a cluster but never received its data; use another member's data"
              + " directory or a backup");
    }
    Location recorded = directory.previousLocation();
    Member listed = state.members().get(identity.memberId());
    String name = recorded != null ? recorded.name() : listed != null ? listed.getName() : "";
    List<Member> others =
        state.members().list().stream().filter(it -> it.getID() != identity.memberId()).toList();
    // A read replica records no peer URLs.
    Location location =
        recorded == null || recorded.peerUrls().isEmpty() ? CopyCheck.location(config) : recorded;
    StateAgeFile age = StateAgeFile.read(directory.root());
    return new Survivor(
        directory.root(),
        identity,
        identity.isReplica() || (listed == null && directory.hasPromotionMarker()),
        name,
        last,
        state.revision(),
        others,
        location.peerUrls(),
        age == null || age.index() > last.index() ? null : Instant.ofEpochMilli(age.unixMs()));
  }

  private void checkNoFailure() throws IOException {
    Throwable failed = failure.get();
    if (failed != null) {
      throw new IOException(failed.getMessage(), failed);
    }
  }
}
