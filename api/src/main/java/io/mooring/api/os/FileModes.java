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
 * The permissions and owners of files. Windows has no modes: there a new file inherits the access
 * list of its directory, and no file counts as shared.
 */
public final class FileModes {

  /** The id of the superuser. */
  public static final int ROOT = 0;

  /** The id of every user on a system that does not number them. */
  public static final int NO_USER = -1;

  private static final Set<PosixFilePermission> FILE = PosixFilePermissions.fromString("rw-------");
  private static final Set<PosixFilePermission> DIRECTORY =
      PosixFilePermissions.fromString("rwx------");

  private FileModes() {}

  /** For a new file that only its owner may use. */
  public static FileAttribute<?>[] privateFile() {
    return attributes(FILE);
  }

  /** For a new directory that only its owner may use. */
  public static FileAttribute<?>[] privateDirectory() {
    return attributes(DIRECTORY);
  }

  /** For a new file that its group may read, too. */
  public static FileAttribute<?>[] groupReadableFile() {
    return attributes(PosixFilePermissions.fromString("rw-r-----"));
  }

  /** Makes a file private. One of another owner, used through its group, keeps its mode. */
  public static void makePrivate(Path file) throws IOException {
    if (!FILE.containsAll(mode(file))) {
      try {
        Files.setPosixFilePermissions(file, FILE);
      } catch (FileSystemException notOwner) {
        // Opening the file fails if that matters.
      }
    }
  }

  /** Returns the mode of a directory, such as {@code rwxr-x---}, if it lets other users in. */
  public static Optional<String> sharedMode(Path directory) throws IOException {
    Set<PosixFilePermission> mode = mode(directory);
    return DIRECTORY.containsAll(mode)
        ? Optional.empty()
        : Optional.of(PosixFilePermissions.toString(mode));
  }

  /** Whether its group or all users may write to a file or directory. */
  public static boolean isWritableByOthers(Path path) throws IOException {
    Set<PosixFilePermission> mode = mode(path);
    return mode.contains(PosixFilePermission.GROUP_WRITE)
        || mode.contains(PosixFilePermission.OTHERS_WRITE);
  }

  /** Returns the id of the owner, or {@link #NO_USER}. */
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
