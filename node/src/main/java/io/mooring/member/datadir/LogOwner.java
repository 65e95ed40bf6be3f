package io.mooring.member.datadir;

import io.mooring.api.os.FileOps;
import io.mooring.log.SegmentLog;
import java.io.IOException;
import java.io.StringReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * The file LOG-OWNER, by which a log outside its data directory knows that directory. A copy of the
 * data directory has the same link and the same ids, so only places tell the two apart. Releases
 * that do not know the file leave it alone.
 *
 * <pre>
 *   data-dir=file:///var/lib/mooring/      real paths, as of the last start
 *   data-dir-inode=1835011                 0 on a system without such numbers
 *   log-dir=file:///wal/
 *   log-dir-inode=2
 * </pre>
 */
record LogOwner(Path dataDir, long dataDirInode, Path logDir, long logDirInode) {

  /** Describes two directories as they are now. */
  static LogOwner of(Path dataDir, Path logDir) throws IOException {
    return new LogOwner(
        dataDir.toRealPath(),
        FileOps.inode(dataDir).orElse(0),
        logDir.toRealPath(),
        FileOps.inode(logDir).orElse(0));
  }

  /** Reads the file of a log; null if it is absent or damaged, so that a start writes it anew. */
  static @Nullable LogOwner read(Path logDir) throws IOException {
    Path file = logDir.resolve(SegmentLog.OWNER_FILE);
    if (!Files.exists(file)) {
      return null;
    }
    try {
      Properties lines = new Properties();
      lines.load(new StringReader(Files.readString(file, StandardCharsets.ISO_8859_1)));
      return new LogOwner(
          Path.of(URI.create(lines.getProperty("data-dir", ""))),
          Long.parseLong(lines.getProperty("data-dir-inode", "")),
          Path.of(URI.create(lines.getProperty("log-dir", ""))),
          Long.parseLong(lines.getProperty("log-dir-inode", "")));
    } catch (IllegalArgumentException | FileSystemNotFoundException damaged) {
      return null;
    }
  }

  /** Writes the file atomically. */
  void write(Syncs syncs) throws IOException {
    String lines =
        "data-dir=%s\ndata-dir-inode=%s\nlog-dir=%s\nlog-dir-inode=%s\n"
            .formatted(
                dataDir.toUri().toASCIIString(),
                dataDirInode,
                logDir.toUri().toASCIIString(),
                logDirInode);
    syncs.replace(logDir.resolve(SegmentLog.OWNER_FILE), lines.getBytes(StandardCharsets.US_ASCII));
  }

  /**
   * Whether the recorded data directory is another one than the claimant, and still has the log.
   */
  boolean excludes(LogOwner claimant) throws IOException {
    try {
      return Files.isSameFile(DataFile.LOG.in(dataDir), claimant.logDir)
          && !Files.isSameFile(dataDir, claimant.dataDir);
    } catch (AccessDeniedException ofAnotherUser) {
      return true;
    } catch (FileSystemException gone) {
      return false;
    }
  }

  /**
   * Whether the data directory has been copied while the log has stayed. That is a move to another
   * disk, or a copy whose original is out of sight, as in another container.
   */
  boolean mayExclude(LogOwner claimant) {
    return logDir.equals(claimant.logDir)
        && logDirInode == claimant.logDirInode
        && dataDirInode != claimant.dataDirInode;
  }
}
