package io.mooring.member.bootstrap;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.os.FileOps;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.backup.DatabaseLoader;
import io.mooring.backup.DatabaseLoader.Loaded;
import io.mooring.backup.DatabaseLoader.RevisionOptions;
import io.mooring.backup.bolt.BoltReader;
import io.mooring.base.Check;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.log.LogConfig;
import io.mooring.log.LogException;
import io.mooring.log.RealFileStore;
import io.mooring.log.SegmentLog;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DataFile;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FileOwnership;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.Identity;
import io.mooring.member.datadir.LogDirectory;
import io.mooring.member.datadir.OfflineDirectory;
import io.mooring.membership.ForceDecision.PreviousStart;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates a member's data directory from a backup in etcd's database format.
 *
 * <p>The result looks as if the member had just installed a Raft snapshot: the engine has the
 * entire state, and the Raft log starts after it. A member that is added later therefore also
 * receives the restored state as a snapshot.
 *
 * <p>Everything is written to a staging directory, which a final rename puts into place. If the
 * data directory doesn't exist, the staging directory is created as its sibling and then takes its
 * name. An existing data directory may be a mount point or have its own owner, so it is kept: the
 * staging directory is inside it, and {@code member} is moved up. If a restore is killed, the next
 * one removes its leftovers.
 */
public final class BackupRestore {

  private final NodeConfig config;
  private final RevisionOptions revisions;
  private final LongConsumer progress;

  /**
   * Creates a restore.
   *
   * @param config the member's name, data directory, engine and cluster
   * @param progress called with the number of changes (puts and deletes) loaded so far
   */
  public BackupRestore(NodeConfig config, RevisionOptions revisions, LongConsumer progress) {
    this.config = config;
    this.revisions = revisions;
    this.progress = progress;
  }

  /**
   * The result of a restore.
   *
   * @param directory the new data directory
   * @param loaded describes the state, including its revision and key count
   */
  public record Restored(Path directory, Identity identity, Loaded loaded) {}

  /**
   * Returns whether the member has nothing to restore because it is not an initial member. The
   * restored cluster consists of the initial members, and this member joins it just as it joined
   * the old one. Blocks.
   *
   * @throws StartupException if the member would be unable to join because its directory still has
   *     data
   */
  public boolean joinsLater() {
    if (!config.cluster().joinsAutomatically()
        || config.cluster().members().containsKey(config.name())) {
      return false;
    }
    Path target = config.dataDir().toAbsolutePath().normalize();
    try {
      checkUnused(target);
    } catch (IOException e) {
      throw DataDirectory.error(target, e);
    }
    return true;
  }

  /**
   * Restores a member. Blocks.
   *
   * @param snapshot the backup file, whose hash, if any, has already been verified
   * @param digest the backup's digest, which distinguishes the new cluster from the old one
   * @throws StartupException if a file or setting is unusable; the message names it, and the data
   *     directory is unchanged
   */
  public Restored run(Path snapshot, byte[] digest) {
    Path target = config.dataDir().toAbsolutePath().normalize();
    try {
      checkUnused(target);
      Bootstrap bootstrap = Bootstrap.ofBackup(config, restoredStateId(digest));
      ConfiguredEngine engine = Engines.find().configure(config.engine(), config);
      FormatFile format = engine.formatFile(bootstrap.identity());
      boolean exists = Files.exists(target);
      Path sibling = target.resolveSibling("." + target.getFileName() + DataFile.RESTORING.path());
      Path staging = exists ? DataFile.RESTORING.in(target) : sibling;
      Path parent = Check.present(staging.getParent(), "the staging directory has no parent");
      if (!Files.isDirectory(parent)) {
        Files.createDirectories(parent);
      }
      Loaded loaded;
      try (BoltReader database = BoltReader.open(snapshot)) {
        loaded = writeStagingDirectory(staging, engine, bootstrap, database);
      }
      publish(staging, target, exists);
      FileOps.syncDirectory(parent);
      // As on startup, this moves the Raft log to wal-dir and puts FORMAT next to the member
      // folder.
      try (DataDirectory directory = DataDirectory.open(target, format, config.disk().walDir())) {
        directory.completeStartup();
      }
      FileOwnership.restore(target, config.disk().walDir());
      return new Restored(target, bootstrap.identity(), loaded);
    } catch (IOException | LogException | EngineException e) {
      throw new StartupException("snapshot restore: " + snapshot + ": " + reason(e));
    }
  }

  /**
   * Identifies the restored state by the backup's digest and the options that affect what is
   * loaded.
   */
  private String restoredStateId(byte[] digest) {
    long bump = revisions.resumeAt().applyAsLong(0);
    return "/%s/%s/%b".formatted(HexFormat.of().formatHex(digest), bump, revisions.markCompacted());
  }

  private static String reason(Exception e) {
    return e instanceof FileSystemException fault
        ? fault.getClass().getSimpleName() + " " + fault.getMessage()
        : String.valueOf(e.getMessage());
  }

  private void checkUnused(Path target) throws IOException {
    if (Files.exists(target) && !Files.isDirectory(target)) {
      throw DataDirectory.error(target, "is not a directory");
    }
    Path member = DataFile.MEMBER.in(target);
    if (Files.exists(member, LinkOption.NOFOLLOW_LINKS) && !isEmptyDirectory(member)) {
      throw DataDirectory.error(
          target,
          "not empty; a restore creates a new member, so move " + member + " elsewhere first");
    }
    Path walDir = config.disk().walDir();
    if (walDir != null) {
      LogDirectory.checkUnused(walDir.toAbsolutePath().normalize());
    }
  }

  private static boolean isEmptyDirectory(Path path) throws IOException {
    if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    }
    return FileOps.list(path).isEmpty();
  }

  /** Durably writes a complete data directory, and removes it on failure. */
  private Loaded writeStagingDirectory(
      Path staging, ConfiguredEngine engine, Bootstrap bootstrap, BoltReader database)
      throws IOException {
    FormatFile format = engine.formatFile(bootstrap.identity());
    OfflineDirectory.remove(staging);
    boolean complete = false;
    try (DataDirectory directory = DataDirectory.open(staging, format)) {
      Loaded loaded = load(engine, directory, bootstrap, database);
      createLog(directory);
      // The settings may still include force-new-cluster, which must not remove the other members.
      directory.store(
          directory.directoryFile().withStartup(CopyCheck.location(config), PreviousStart.UNKNOWN));
      directory.completeStartup();
      complete = true;
      return loaded;
    } finally {
      if (!complete) {
        OfflineDirectory.remove(staging);
      }
    }
  }

  private Loaded load(
      ConfiguredEngine configured,
      DataDirectory directory,
      Bootstrap bootstrap,
      BoltReader database)
      throws IOException {
    AtomicReference<@Nullable EngineException> failure = new AtomicReference<>();
    EngineListener listener = failure::set;
    Path live = directory.engines().live();
    Loaded loaded;
    try (MvccEngine engine = configured.open(EngineConfig.of(live, listener, new PinRegistry()))) {
      loaded =
          new DatabaseLoader(database, engine, progress).load(initialMembers(bootstrap), revisions);
    }
    EngineException failed = failure.get();
    if (failed != null) {
      throw failed;
    }
    return loaded;
  }

  private static List<Member> initialMembers(Bootstrap bootstrap) {
    return Check.present(
            bootstrap.bootstrapEntry(), "a restored member must have a bootstrap entry")
        .getFoundCluster()
        .getMembersList();
  }

  /** Creates a Raft log that starts after the restored state. */
  private static void createLog(DataDirectory directory) throws IOException {
    Identity identity = directory.format().identity();
    SecureRandom random = new SecureRandom();
    LogConfig config = LogConfig.of(identity.clusterId(), identity.memberId(), random::nextLong);
    AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    try (ThreadLoop files = new ThreadLoop("log-files", (where, cause) -> failure.set(cause))) {
      SegmentLog log = SegmentLog.create(new RealFileStore(directory.log()), config, files);
      long applied = DatabaseLoader.RESTORED_INDEX_AND_TERM;
      log.resetToSnapshot(new EntryId(applied, applied), new HardState(applied, 0));
      log.close(false);
    }
    Throwable failed = failure.get();
    if (failed != null) {
      throw new LogException("failed to prepare the Raft log: " + failed.getMessage());
    }
  }

  private static void publish(Path staging, Path target, boolean exists) throws IOException {
    try {
      if (exists) {
        OfflineDirectory.moveMember(staging, target);
      } else {
        FileOps.rename(staging, target);
      }
    } catch (FileSystemException e) {
      throw DataDirectory.error(target, e);
    } finally {
      OfflineDirectory.remove(staging);
    }
  }
}
