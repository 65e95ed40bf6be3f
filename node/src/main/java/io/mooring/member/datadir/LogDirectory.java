package io.mooring.member.datadir;

import io.mooring.api.os.FileModes;
import io.mooring.api.os.FileOps;
import io.mooring.base.IoReason;
import io.mooring.base.StartupException;
import io.mooring.log.LogConfig;
import io.mooring.log.LogException;
import io.mooring.log.RealFileStore;
import io.mooring.log.SegmentLog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft log's location: either the {@code member/log} directory, or {@code wal-dir}, in which
 * case {@code member/log} is a link to it. That directory may also contain unrelated files.
 *
 * <p>As in etcd, the setting determines where the log is. But a member must never choose between
 * two logs, because the older one is missing votes and entries that the member has acknowledged:
 *
 * <pre>
 *   member/log                 wal-dir            startup
 *   has no log                 has the log        links to wal-dir
 *   a directory with the log   none, or a copy    moves the log there
 *   a link to the log          none               fails: a copy of the member may share it
 *   has the log                has another log    fails
 * </pre>
 *
 * <p>A log outside the data directory has its own lock, which this object holds until it is closed,
 * and a {@link LogOwner}. A copy of the data directory that links to that log is rejected.
 */
public final class LogDirectory implements Closeable {

  private static final Logger LOG = LoggerFactory.getLogger(LogDirectory.class);

  /**
   * The temporary name of a file being copied to {@code wal-dir}. The log recognizes it as one of
   * its own temporary files.
   */
  private static final String COPYING = "first.tmp";

  private final Path root;
  private final Path memberLog;
  private final @Nullable Path walDir;
  private @Nullable DirectoryLock lock;

  /**
   * Describes a data directory's Raft log.
   *
   * @param walDir the wal-dir setting, or null to use wherever {@code member/log} leads
   */
  LogDirectory(Path root, @Nullable Path walDir) {
    this.root = root;
    this.memberLog = DataFile.LOG.in(root);
    Path absolute = walDir == null ? null : walDir.toAbsolutePath().normalize();
    this.walDir = memberLog.equals(absolute) ? null : absolute;
  }

  /** Rejects a {@code wal-dir} that a new member cannot use. */
  public static void checkUnused(Path walDir) throws IOException {
    if (Files.exists(walDir) && !Files.isDirectory(walDir)) {
      throw walDirError(walDir, "is not a directory");
    }
    if (containsLog(walDir)) {
      throw walDirError(
          walDir,
          "contains the Raft log of a different or earlier member; restore that member's data"
              + " directory, or remove the log (*.seg and CLEAN) to start as a new member");
    }
  }

  /** Rejects a first startup whose {@code wal-dir} contains another log. Modifies nothing. */
  void checkCreatable() throws IOException {
    if (walDir != null && !isLinked(walDir)) {
      checkUnused(walDir);
    }
  }

  /** Prepares the log directory for a first startup, or for a retry of one that was killed. */
  Path create() throws IOException {
    if (walDir == null) {
      createPrivate(memberLog);
    } else if (!isLinked(walDir)) {
      moveOrLink(walDir);
    }
    claimIfOutside();
    return memberLog.toRealPath();
  }

  /** Locates an existing member's log, and moves or links it to {@code wal-dir}. */
  Path open(Identity owner) throws IOException {
    // Check this first, because the other errors advise moving the log files.
    rejectIfCopy(memberLog);
    if (walDir != null && !isLinked(walDir) && (containsLog(walDir) || containsLog(memberLog))) {
      checkOwner(walDir, owner);
      moveOrLink(walDir);
    }
    checkPresent();
    claimIfOutside();
    removeMoved();
    return location();
  }

  /** Locates an existing member's log and locks out writers, without modifying anything. */
  Path openReadOnly(Identity owner) throws IOException {
    rejectIfCopy(memberLog);
    Path logDir;
    if (walDir != null && !containsLog(memberLog) && containsLog(walDir)) {
      // The log has been moved since the last startup.
      checkOwner(walDir, owner);
      rejectIfCopy(walDir);
      logDir = walDir.toRealPath();
    } else {
      checkPresent();
      logDir = location();
    }
    if (isOutside(logDir)) {
      lock =
          DirectoryLock.acquireShared(
              logDir, SegmentLog.LOCK_FILE, reason -> walDirError(logDir, reason));
    }
    return logDir;
  }

  private Path location() throws IOException {
    return Files.isSymbolicLink(memberLog) ? memberLog.toRealPath() : memberLog;
  }

  private void checkPresent() throws IOException {
    if (!Files.exists(memberLog)) {
      throw missingLogError("member/log");
    }
    // An empty directory may be an unmounted disk. If the log's other files are present, missing
    // segments are corruption, which opening the log reports.
    if (names(memberLog).stream()
        .noneMatch(name -> SegmentLog.isLogFile(name) || SegmentLog.isTemporary(name))) {
      throw missingLogError("every segment of member/log");
    }
  }

  /**
   * Rejects a recovery, which is irreversible, unless the log certainly belongs to this directory.
   */
  void checkRecoverable() throws IOException {
    LogOwner recorded = isOutside(memberLog) ? LogOwner.read(memberLog) : null;
    if (recorded != null && recorded.mayConflictWith(LogOwner.of(root, memberLog))) {
      throw copyError(recorded, memberLog);
    }
  }

  /**
   * Records this data directory as the log's owner. Write failures are only logged, because startup
   * must succeed on a full disk.
   */
  void recordOwner(Syncs syncs) throws IOException {
    if (!isOutside(memberLog)) {
      return;
    }
    LogOwner owner = LogOwner.of(root, memberLog);
    if (!owner.equals(LogOwner.read(memberLog))) {
      try {
        owner.write(syncs);
      } catch (IOException e) {
        LOG.warn(
            "wal-dir: {}: failed to record the owning data directory; will retry at the next"
                + " startup: {}",
            owner.logDir().path(),
            IoReason.of(e));
      }
    }
  }

  /** Whether a directory exists and would not be included in a copy of the data directory. */
  private boolean isOutside(Path logDir) throws IOException {
    return Files.isDirectory(logDir)
        && !logDir.toRealPath().equals(DataFile.LOG.in(root.toRealPath()));
  }

  private void claimIfOutside() throws IOException {
    if (isOutside(memberLog)) {
      claim(memberLog.toRealPath());
    }
  }

  private void claim(Path logDir) throws IOException {
    if (lock == null) {
      rejectIfCopy(logDir);
      lock =
          DirectoryLock.acquire(
              logDir, SegmentLog.LOCK_FILE, reason -> walDirError(logDir, reason));
    }
  }

  private void rejectIfCopy(Path logDir) throws IOException {
    LogOwner recorded = isOutside(logDir) && containsLog(logDir) ? LogOwner.read(logDir) : null;
    if (recorded != null && recorded.conflictsWith(LogOwner.of(root, logDir))) {
      throw copyError(recorded, logDir);
    }
  }

  private StartupException copyError(LogOwner recorded, Path logDir) throws IOException {
    Path log = logDir.toRealPath();
    return DataDirectory.error(
        root,
        ("is a copy: the Raft log in %s belongs to the data directory last started as %s. To make a"
                + " complete copy, stop that member, copy its data directory with cp -aL (which"
                + " follows links), and use the copy without this wal-dir. If this directory has"
                + " permanently replaced the original, delete %s")
            .formatted(log, recorded.dataDir().path(), log.resolve(SegmentLog.OWNER_FILE)));
  }

  /** Releases the lock on a log outside the data directory. */
  @Override
  public void close() throws IOException {
    if (lock != null) {
      lock.close();
    }
  }

  /** Deletes the log, wherever it is, and leaves unrelated files. */
  void discard() throws IOException {
    claimIfOutside();
    for (String name : names(memberLog)) {
      if (isOwnFile(name)) {
        Files.delete(memberLog.resolve(name));
      }
    }
    if (Files.isSymbolicLink(memberLog)) {
      Files.delete(memberLog);
    } else {
      OfflineDirectory.removeIfEmpty(memberLog);
    }
  }

  private StartupException missingLogError(String part) throws IOException {
    if (!Files.isSymbolicLink(memberLog)) {
      return DataDirectory.missingFileError(root, part);
    }
    String where = " (in " + Files.readSymbolicLink(memberLog) + ")";
    return new StartupException(
        DataDirectory.missingFileError(root, part + where).getMessage()
            + ". If the Raft log was moved, set wal-dir (MOORING_WAL_DIR) to its new location");
  }

  private boolean isLinked(Path logDir) throws IOException {
    return Files.exists(logDir) && Files.exists(memberLog) && Files.isSameFile(logDir, memberLog);
  }

  private static void checkOwner(Path logDir, Identity owner) throws IOException {
    if (containsLog(logDir)) {
      try {
        SegmentLog.checkOwner(
            new RealFileStore(logDir), LogConfig.of(owner.clusterId(), owner.memberId(), () -> 0));
      } catch (LogException e) {
        throw walDirError(logDir, String.valueOf(e.getMessage()));
      }
    }
  }

  /**
   * Links {@code member/log} to a directory, first moving the log there if necessary. After a crash
   * at any step, the next startup finds the complete log and continues.
   */
  private void moveOrLink(Path logDir) throws IOException {
    if (logDir.startsWith(memberLog)) {
      throw walDirError(logDir, "must not be inside " + memberLog);
    }
    Path member = DataFile.MEMBER.in(root);
    if (!FileOps.canCreateSymlinksIn(member)) {
      throw walDirError(
          logDir, "needs a symbolic link, which Windows allows only in Developer Mode");
    }
    boolean mustMove = containsLog(memberLog);
    rejectIfCopy(logDir);
    if (mustMove) {
      checkMovable(logDir);
    }
    createPrivate(logDir);
    claim(logDir);
    DataDirectory.syncParents(logDir);
    if (mustMove) {
      LOG.info("wal-dir: moving the Raft log from {} to {}", memberLog, logDir);
      copyTo(logDir);
    }
    if (Files.isDirectory(memberLog, LinkOption.NOFOLLOW_LINKS)) {
      FileOps.rename(memberLog, movedLogPath());
    } else {
      Files.deleteIfExists(memberLog);
    }
    Files.createSymbolicLink(memberLog, logDir);
    FileOps.syncDirectory(member);
    removeMoved();
  }

  private void checkMovable(Path logDir) throws IOException {
    Path currentDir = memberLog.toRealPath();
    boolean isCopy = true;
    for (String name : logFileNames(logDir)) {
      Path original = memberLog.resolve(name);
      isCopy &= Files.exists(original) && Files.mismatch(original, logDir.resolve(name)) < 0;
    }
    if (!isCopy) {
      throw walDirError(
          logDir,
          "contains a Raft log, but this member's log is in %s; remove whichever is out of date"
              .formatted(currentDir));
    }
    if (Files.isSymbolicLink(memberLog)) {
      throw walDirError(
          logDir,
          "this member's Raft log is in %s; move its files here, or copy them and remove %s"
              .formatted(currentDir, memberLog));
    }
  }

  private void copyTo(Path logDir) throws IOException {
    Path copying = logDir.resolve(COPYING);
    for (String name : logFileNames(memberLog)) {
      Files.copy(memberLog.resolve(name), copying, StandardCopyOption.REPLACE_EXISTING);
      try (FileChannel file = FileChannel.open(copying, StandardOpenOption.WRITE)) {
        file.force(true);
      }
      FileOps.rename(copying, logDir.resolve(name));
    }
    FileOps.syncDirectory(logDir);
  }

  private Path movedLogPath() {
    return memberLog.resolveSibling(DataFile.MOVED_LOG.fileName());
  }

  /** Removes a moved log's previous directory, unless it contains unrelated files. */
  private void removeMoved() throws IOException {
    if (!Files.isDirectory(movedLogPath())) {
      return;
    }
    List<String> names = names(movedLogPath());
    List<String> own = names.stream().filter(LogDirectory::isOwnFile).toList();
    for (String name : own) {
      Files.delete(movedLogPath().resolve(name));
    }
    if (own.size() == names.size()) {
      Files.delete(movedLogPath());
    }
  }

  static boolean isOwnFile(String name) {
    return SegmentLog.isLogFile(name)
        || SegmentLog.isTemporary(name)
        || name.equals(SegmentLog.LOCK_FILE)
        || name.equals(SegmentLog.OWNER_FILE);
  }

  private static boolean containsLog(Path directory) throws IOException {
    return Files.isDirectory(directory) && SegmentLog.exists(new RealFileStore(directory));
  }

  private static List<String> logFileNames(Path directory) throws IOException {
    return names(directory).stream().filter(SegmentLog::isLogFile).toList();
  }

  static List<String> names(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    return FileOps.names(directory).stream().sorted().toList();
  }

  private static void createPrivate(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) { // createDirectories fails on a link to a directory
      Files.createDirectories(directory, FileModes.privateDirectory());
    }
  }

  private static StartupException walDirError(Path walDir, String reason) {
    return new StartupException("wal-dir: " + walDir + ": " + reason);
  }
}
