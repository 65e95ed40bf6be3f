package io.mooring.api.os;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;

/**
 * Reads and sets file permissions and ownership. Windows has no file modes: a new file inherits its
 * directory's ACL, and no file is considered shared.
 */
public final class FileModes {

  /** The superuser's ID. */
  public static final int ROOT = 0;

  /** The ID of every user on a system without numeric user IDs. */
  public static final int NO_USER = -1;

  private static final Set<PosixFilePermission> PRIVATE_FILE_MODE =
      PosixFilePermissions.fromString("rw-------");
  private static final Set<PosixFilePermission> PRIVATE_DIRECTORY_MODE =
      PosixFilePermissions.fromString("rwx------");

  private FileModes() {}

  /** Returns the attributes for a new file that only its owner can access. */
  public static FileAttribute<?>[] privateFile() {
    return attributes(PRIVATE_FILE_MODE);
  }

  /** Returns the attributes for a new directory that only its owner can access. */
  public static FileAttribute<?>[] privateDirectory() {
    return attributes(PRIVATE_DIRECTORY_MODE);
  }

  /** Returns the attributes for a new file that its group can also read. */
  public static FileAttribute<?>[] groupReadableFile() {
    return attributes(PosixFilePermissions.fromString("rw-r-----"));
  }

  /**
   * Restricts a file to its owner. A file that belongs to another user and is accessed through its
   * group keeps its mode.
   */
  public static void makePrivate(Path file) throws IOException {
    if (!PRIVATE_FILE_MODE.containsAll(mode(file))) {
      try {
        Files.setPosixFilePermissions(file, PRIVATE_FILE_MODE);
      } catch (FileSystemException notOwner) {
        // If this matters, opening the file will fail.
      }
    }
  }

  /** Returns a directory's mode, such as {@code rwxr-x---}, if it grants other users any access. */
  public static Optional<String> sharedMode(Path directory) throws IOException {
    Set<PosixFilePermission> mode = mode(directory);
    return PRIVATE_DIRECTORY_MODE.containsAll(mode)
        ? Optional.empty()
        : Optional.of(PosixFilePermissions.toString(mode));
  }

  /** Returns whether a file or directory is group-writable or world-writable. */
  public static boolean isWritableByOthers(Path path) throws IOException {
    Set<PosixFilePermission> mode = mode(path);
    return mode.contains(PosixFilePermission.GROUP_WRITE)
        || mode.contains(PosixFilePermission.OTHERS_WRITE);
  }

  /** Returns the owner's user ID, or {@link #NO_USER}. */
  public static int ownerId(Path path, LinkOption... options) throws IOException {
    return OperatingSystem.WINDOWS
        ? NO_USER
        : (Integer) Files.getAttribute(path, "unix:uid", options);
  }

  private static Set<PosixFilePermission> mode(Path path) throws IOException {
    return OperatingSystem.WINDOWS ? Set.of() : Files.getPosixFilePermissions(path);
  }

  private static FileAttribute<?>[] attributes(Set<PosixFilePermission> mode) {
    return OperatingSystem.WINDOWS
        ? new FileAttribute<?>[0]
        : new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(mode)};
  }
}
