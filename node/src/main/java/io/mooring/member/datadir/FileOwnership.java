package io.mooring.member.datadir;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.mooring.api.os.CurrentProcess;
import io.mooring.api.os.FileModes;
import io.mooring.base.IoReason;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a data directory usable by its owner, who cannot use files created by root. */
public final class FileOwnership {

  private static final Logger LOG = LoggerFactory.getLogger(FileOwnership.class);

  private FileOwnership() {}

  /**
   * Rejects a path that is not a directory, or a writable data directory in which this user cannot
   * write one of the member's files. Modifies nothing.
   */
  public static void checkUsable(Path path) {
    Path root = path.toAbsolutePath().normalize();
    Path member = DataFile.MEMBER.in(root);
    if (Files.exists(root) && !Files.isDirectory(root)) {
      throw DataDirectory.error(root, new NotDirectoryException(root.toString()));
    }
    if (Files.isWritable(root)) {
      checkWritable(root, DataFile.LOCK.in(root).toFile());
      checkWritable(root, member.toFile());
    }
  }

  /** Tolerates missing files, because a running member may delete them during the check. */
  private static void checkWritable(Path root, File entry) {
    if (!entry.canWrite() && entry.exists()) {
      throw DataDirectory.error(root, new AccessDeniedException(entry.getPath()));
    }
    File[] children = entry.listFiles(child -> !child.getName().equals("lost+found"));
    Stream.ofNullable(children).flatMap(Stream::of).forEach(child -> checkWritable(root, child));
  }

  /**
   * Gives the files that root wrote in a closed data directory, and in its log directory, back to
   * each directory's owner.
   */
  public static void restore(Path root, @Nullable Path walDir) {
    try {
      chownToDirectoryOwner(root, DataDirectory.OWN_ENTRIES::contains);
      if (walDir != null) {
        chownToDirectoryOwner(walDir, LogDirectory::isOwnFile);
      }
    } catch (IOException e) {
      LOG.warn("data-dir: {}: some files are still owned by root: {}", root, IoReason.of(e));
    }
  }

  /** Like {@link #restore}, but a member that root created stays owned by root. */
  static void restoreAfterRun(Path root, Path log) {
    try {
      if (FileModes.ownerId(DataFile.MEMBER.in(root)) != FileModes.ROOT) {
        restore(root, log);
      }
    } catch (IOException e) {
      LOG.debug("{} has no member", root, e);
    }
  }

  /**
   * Recursively assigns the matching entries to their directory's owner. Has no effect unless this
   * process runs as root and the directory belongs to another user.
   */
  private static void chownToDirectoryOwner(Path directory, Predicate<String> nameFilter)
      throws IOException {
    if (CurrentProcess.userId() != FileModes.ROOT
        || FileModes.ownerId(directory) == FileModes.ROOT) {
      return;
    }
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      // Use only descriptors, because the owner could concurrently replace any path component with
      // a link.
      if (entries instanceof SecureDirectoryStream<Path> opened) {
        chownEntries(
            opened,
            nameFilter,
            opened.getFileAttributeView(PosixFileAttributeView.class).readAttributes());
      }
    }
  }

  private static void chownEntries(
      SecureDirectoryStream<Path> directory,
      Predicate<String> nameFilter,
      PosixFileAttributes ownerAttributes)
      throws IOException {
    for (Path entry : directory) {
      Path name = entry.getFileName();
      if (nameFilter.test(name.toString())) {
        chownEntry(directory, name, ownerAttributes);
      }
    }
  }

  private static void chownEntry(
      SecureDirectoryStream<Path> directory, Path name, PosixFileAttributes ownerAttributes)
      throws IOException {
    PosixFileAttributeView view =
        directory.getFileAttributeView(name, PosixFileAttributeView.class, NOFOLLOW_LINKS);
    PosixFileAttributes found = view.readAttributes();
    if (found.isDirectory()) {
      try (SecureDirectoryStream<Path> inner = directory.newDirectoryStream(name, NOFOLLOW_LINKS)) {
        chownEntries(inner, any -> true, ownerAttributes);
      }
    }
    if ((found.isDirectory() || found.isRegularFile())
        && !found.owner().equals(ownerAttributes.owner())) {
      view.setGroup(ownerAttributes.group());
      view.setOwner(ownerAttributes.owner());
    }
  }
}
