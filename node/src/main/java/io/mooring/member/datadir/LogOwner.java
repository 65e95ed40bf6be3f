package io.mooring.member.datadir;

import io.mooring.api.os.FileOps;
import io.mooring.log.SegmentLog;
import java.io.IOException;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The LOG-OWNER file, which records the data directory that an external Raft log belongs to. A copy
 * of the data directory has the same link and IDs, so only their locations tell the two apart.
 * Older releases ignore the file.
 *
 * <pre>
 *   data-dir=file:///var/lib/mooring/      real paths, as of the last startup
 *   data-dir-inode=1835011                 0 if the system has no inode numbers
 *   data-dir-device=2049                   likewise; omitted by earlier releases
 *   log-dir=file:///wal/
 *   log-dir-inode=2
 *   log-dir-device=2065
 *   lock-changed-ns=1767225600000000000    the ctime of LOG-LOCK; 0 or absent if unknown
 * </pre>
 *
 * <p>The owner may always use the log, even after it was renamed, or moved or restored together
 * with the log. Any other directory is rejected while the owner still links to the log, and so is a
 * copy whose user cannot access the owner. If the owner is gone or not visible, a copy may start or
 * be verified unless the log is in use, but may not be recovered until it has started once.
 *
 * @param lockChangedNs distinguishes a log that stayed in place from one that was restored into its
 *     directory: no member writes to the lock file, and no tool can restore a ctime
 */
record LogOwner(Directory dataDir, Directory logDir, long lockChangedNs) {

  private static final long UNKNOWN = 0;

  /** A directory's real path, and its inode and device numbers, which survive a rename. */
  record Directory(Path path, long inode, long device) {

    private static Directory of(Path path) throws IOException {
      return new Directory(
          path.toRealPath(),
          FileOps.inode(path).orElse(UNKNOWN),
          FileOps.device(path).orElse(UNKNOWN));
    }

    private static Directory parse(Map<String, String> lines, String key) {
      return new Directory(
          Path.of(URI.create(lines.getOrDefault(key, ""))),
          Long.parseLong(lines.getOrDefault(key + "-inode", "")),
          Long.parseLong(lines.getOrDefault(key + "-device", "0")));
    }

    private void addTo(StateFile file, String key) {
      file.add(key, path.toUri().toASCIIString())
          .add(key + "-inode", inode)
          .add(key + "-device", device);
    }

    private boolean hasSameInode(Directory other) {
      return inode == other.inode && (device == UNKNOWN || device == other.device);
    }
  }

  /** Describes the two directories' current state. */
  static LogOwner of(Path dataDir, Path logDir) throws IOException {
    Path lock = logDir.resolve(SegmentLog.LOCK_FILE);
    long lockChangedNs = Files.exists(lock) ? FileOps.changeTimeNs(lock).orElse(UNKNOWN) : UNKNOWN;
    return new LogOwner(Directory.of(dataDir), Directory.of(logDir), lockChangedNs);
  }

  /**
   * Reads a log's owner file. Returns null if it is missing or corrupt, so that startup rewrites
   * it.
   */
  static @Nullable LogOwner read(Path logDir) throws IOException {
    Path file = logDir.resolve(SegmentLog.OWNER_FILE);
    if (!Files.exists(file)) {
      return null;
    }
    try {
      Map<String, String> lines = StateFile.read(file).values();
      return new LogOwner(
          Directory.parse(lines, "data-dir"),
          Directory.parse(lines, "log-dir"),
          Long.parseLong(lines.getOrDefault("lock-changed-ns", "0")));
    } catch (IllegalArgumentException | FileSystemNotFoundException corrupt) {
      return null;
    }
  }

  /** Writes the file atomically. */
  void write(Syncs syncs) throws IOException {
    StateFile file = new StateFile();
    dataDir.addTo(file, "data-dir");
    logDir.addTo(file, "log-dir");
    file.add("lock-changed-ns", lockChangedNs);
    syncs.replace(logDir.path.resolve(SegmentLog.OWNER_FILE), file.bytes());
  }

  /** Whether the recorded data directory is not the claimant's, and still links to the log. */
  boolean conflictsWith(LogOwner claimant) throws IOException {
    try {
      return Files.isSameFile(DataFile.LOG.in(dataDir.path), claimant.logDir.path)
          && !Files.isSameFile(dataDir.path, claimant.dataDir.path);
    } catch (AccessDeniedException inaccessible) {
      return mayConflictWith(claimant); // the original may belong to another user, or be gone
    } catch (FileSystemException gone) {
      return false;
    }
  }

  /**
   * Whether the data directory was copied while the log stayed in place. The claimant was then
   * either moved to another disk, or is a copy whose original is not visible, for example from
   * another container.
   */
  boolean mayConflictWith(LogOwner claimant) {
    boolean logStayed =
        logDir.path.equals(claimant.logDir.path) && logDir.hasSameInode(claimant.logDir);
    if (!logStayed) {
      return false;
    }
    if (!dataDir.path.equals(claimant.dataDir.path)) {
      return !dataDir.hasSameInode(claimant.dataDir);
    }
    boolean logRestored = lockChangedNs != UNKNOWN && lockChangedNs != claimant.lockChangedNs;
    // Ignore the device here, because a reboot may assign the same disk a different number.
    return dataDir.inode != claimant.dataDir.inode && !logRestored;
  }
}
