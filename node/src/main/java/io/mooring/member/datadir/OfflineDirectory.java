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
   * Removes a directory that is not complete, and that no process has open. Has no effect if it
   * does not exist.
   */
  public static void remove(Path root) throws IOException {
    if (Files.isSymbolicLink(root)) {
      throw DataDirectory.refuse(root, "is a symbolic link; remove it");
    }
    if (Files.exists(root)) {
      FileOps.deleteTree(root, DirectoryLock.take(root));
    }
  }

  /**
   * Moves the member of one directory to another one that has none, atomically and durably.
   *
   * @param from is not open, and on the file system of {@code root}
   */
  public static void moveMember(Path from, Path root) throws IOException {
    DirectoryLock held = DirectoryLock.take(root);
    try {
      FileOps.rename(DataFile.MEMBER.in(from), DataFile.MEMBER.in(root));
      FileOps.syncDirectory(root);
    } finally {
      held.close();
    }
  }

  /**
   * Takes back a first start that the cluster has refused, so that the next start is a first one,
   * too. Files of others stay.
   *
   * @param root is not open
   */
  public static void discardMember(Path root) {
    try {
      DirectoryLock held = DirectoryLock.take(root);
      try {
        // From here on, a crash leaves what looks like a first start that was killed.
        Syncs.ON.replace(DataFile.FIRST_START.in(root), new byte[0]);
        Files.deleteIfExists(DataFile.FORMAT_COPY.in(root));
        FileOps.syncDirectory(root);
        Files.deleteIfExists(DataFile.FORMAT.in(root));
        Files.deleteIfExists(DataFile.DIRECTORIES.in(root));
        Files.deleteIfExists(DataFile.DISPUTED.in(root));
        KnownClusterFile.PEERS.delete(root);
        FileOps.syncDirectory(DataFile.MEMBER.in(root));
        try (LogDirectory log = new LogDirectory(root, null)) {
          log.discard();
        }
        new EngineGenerations(root).discard();
        Files.delete(DataFile.FIRST_START.in(root));
        removeIfEmpty(DataFile.MEMBER.in(root));
      } finally {
        held.close();
      }
    } catch (IOException e) {
      throw DataDirectory.refuse(root, e);
    }
  }

  /** Leaves a link, a mount point, and a directory with files of others. */
  static void removeIfEmpty(Path directory) {
    if (!Files.isSymbolicLink(directory) && !directory.toFile().delete()) {
      LOG.debug("failed to remove {}", directory);
    }
  }
}
