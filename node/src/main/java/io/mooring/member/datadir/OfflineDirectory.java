package io.mooring.member.datadir;

import io.mooring.api.os.FileOps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes or moves the data in a {@link DataDirectory} that is not open. All methods block. */
public final class OfflineDirectory {

  private static final Logger LOG = LoggerFactory.getLogger(OfflineDirectory.class);

  private OfflineDirectory() {}

  /**
   * Removes an incomplete data directory that no process has open. Has no effect if it does not
   * exist.
   */
  public static void remove(Path root) throws IOException {
    if (Files.isSymbolicLink(root)) {
      throw DataDirectory.error(root, "is a symbolic link; remove it");
    }
    if (Files.exists(root)) {
      FileOps.deleteTree(root, DirectoryLock.acquire(root));
    }
  }

  /**
   * Atomically and durably moves the member folder into a data directory that has none.
   *
   * @param from must not be open, and must be on the same file system as {@code root}
   */
  public static void moveMember(Path from, Path root) throws IOException {
    DirectoryLock lock = DirectoryLock.acquire(root);
    try {
      FileOps.rename(DataFile.MEMBER.in(from), DataFile.MEMBER.in(root));
      FileOps.syncDirectory(root);
    } finally {
      lock.close();
    }
  }

  /**
   * Discards the member's data, for example after the cluster rejected its first startup, so that
   * the next startup is a first one again. Unrelated files are kept.
   *
   * @param root must not be open
   */
  public static void discardMember(Path root) {
    try {
      DirectoryLock lock = DirectoryLock.acquire(root);
      try {
        // From here on, a crash leaves what looks like a first startup that was killed.
        Syncs.ON.replace(DataFile.FIRST_START.in(root), new byte[0]);
        Files.deleteIfExists(DataFile.FORMAT_COPY.in(root));
        FileOps.syncDirectory(root);
        Files.deleteIfExists(DataFile.FORMAT.in(root));
        Files.deleteIfExists(DataFile.DIRECTORIES.in(root));
        Files.deleteIfExists(DataFile.DISPUTED.in(root));
        Files.deleteIfExists(DataFile.DEPARTURES.in(root));
        Files.deleteIfExists(DataFile.STATE_AGE.in(root));
        KnownClusterFile.PEERS.delete(root);
        FileOps.syncDirectory(DataFile.MEMBER.in(root));
        try (LogDirectory log = new LogDirectory(root, null)) {
          log.discard();
        }
        new EngineGenerations(root).discard();
        Files.delete(DataFile.FIRST_START.in(root));
        removeIfEmpty(DataFile.MEMBER.in(root));
      } finally {
        lock.close();
      }
    } catch (IOException e) {
      throw DataDirectory.error(root, e);
    }
  }

  /**
   * Removes an empty directory. Links, mount points and directories with unrelated files stay in
   * place.
   */
  static void removeIfEmpty(Path directory) {
    if (!Files.isSymbolicLink(directory) && !directory.toFile().delete()) {
      LOG.debug("failed to remove {}", directory);
    }
  }
}
