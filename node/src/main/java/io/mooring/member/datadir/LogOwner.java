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
 * The file LOG-OWNER, by which a log outside its data directory knows that directory. A copy of the
 * data directory has the same link and the same ids, so only places tell the two apart. Releases
 * that do not know the file leave it alone.
 *
 * <pre>
 *   data-dir=file:///var/lib/mooring/      real paths, as of the last start
 *   data-dir-inode=1835011                 0 on a system without such numbers
 *   data-dir-device=2049                   likewise; earlier releases leave it out
 *   log-dir=file:///wal/
 *   log-dir-inode=2
 *   log-dir-device=2065
 *   lock-changed-ns=1767225600000000000    the ctime of LOG-LOCK; 0 or absent if unknown
 * </pre>
 *
 * @param lockChangedNs tells a log that has stayed from one that was restored into its directory:
 *     no member writes to that file, and no tool can restore this time
 */
record LogOwner(Directory dataDir, Directory logDir, long lockChangedNs) {

  private static final long UNKNOWN = 0;

  /** The real path of a directory, and the numbers that it keeps when it is renamed. */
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

    private boolean hasNumbersOf(Directory now) {
      return inode == now.inode && (device == UNKNOWN || device == now.device);
    }
  }

  /** Describes two directories as they are now. */
  static LogOwner of(Path dataDir, Path logDir) throws IOException {
    Path lock = logDir.resolve(SegmentLog.LOCK_FILE);
    long lockChangedNs = Files.exists(lock) ? FileOps.changeTimeNs(lock).orElse(UNKNOWN) : UNKNOWN;
    return new LogOwner(Directory.of(dataDir), Directory.of(logDir), lockChangedNs);
  }

  /** Reads the file of a log; null if it is absent or damaged, so that a start writes it anew. */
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
    } catch (IllegalArgumentException | FileSystemNotFoundException damaged) {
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

  /**
   * Whether the recorded data directory is another one than the claimant, and still has the log.
   */
  boolean excludes(LogOwner claimant) throws IOException {
    try {
      return Files.isSameFile(DataFile.LOG.in(dataDir.path), claimant.logDir.path)
          && !Files.isSameFile(dataDir.path, claimant.dataDir.path);
    } catch (AccessDeniedException outOfSight) {
      return mayExclude(claimant); // it may be the original of another user, or be gone
    } catch (FileSystemException gone) {
      return false;
    }
  }

  /**
   * Whether the data directory has been copied while the log has stayed. That is a move to another
   * disk, or a copy whose original is out of sight, as in another container.
   */
  boolean mayExclude(LogOwner claimant) {
    boolean logStayed =
        logDir.path.equals(claimant.logDir.path) && logDir.hasNumbersOf(claimant.logDir);
    if (!logStayed) {
      return false;
    }
    if (!dataDir.path.equals(claimant.dataDir.path)) {
      return !dataDir.hasNumbersOf(claimant.dataDir);
    }
    boolean logRestored = lockChangedNs != UNKNOWN && lockChangedNs != claimant.lockChangedNs;
    // The device does not count here, since a reboot may give the same disk another number.
    return dataDir.inode != claimant.dataDir.inode && !logRestored;
  }
}
