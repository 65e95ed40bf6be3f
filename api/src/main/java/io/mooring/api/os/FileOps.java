package io.mooring.api.os;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Renames, deletes and syncs files. Callers follow the Windows rules, which are the strictest:
 *
 * <pre>
 *                                     rename it   replace it   delete it
 *   a file with an open FileChannel   yes         no           yes; its name may stay until closed
 *   a mapped file, a loaded library   no          no           no
 *   a directory with an open file     no          no           no
 * </pre>
 *
 * <p>On Windows, virus scanners and indexers also open files briefly, so failed operations are
 * retried.
 */
public final class FileOps {

  private static final int MAX_RETRIES = OperatingSystem.WINDOWS ? 40 : 0;
  private static final long RETRY_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(25);

  interface Operation {
    void run() throws IOException;
  }

  private FileOps() {}

  /**
   * Makes file creations, renames and deletions in a directory durable. Java cannot open a
   * directory on Windows, so there we rely on the file system's journal.
   */
  public static void syncDirectory(Path directory) throws IOException {
    if (hasView(directory, "posix")) {
      try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
        channel.force(true);
      }
    }
  }

  /** Renames atomically. An existing target is replaced, and must not be open. */
  public static void rename(Path from, Path to) throws IOException {
    retry(MAX_RETRIES, () -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE));
  }

  /** Deletes a file or an empty directory, if it exists. */
  public static void delete(Path path) throws IOException {
    retry(MAX_RETRIES, () -> Files.deleteIfExists(path));
  }

  /** Deletes a directory and its contents, without following links. */
  public static void deleteTree(Path directory) throws IOException {
    deleteTree(directory, () -> {});
  }

  /**
   * Deletes a directory that contains a lock file, holding the lock until the contents are gone.
   */
  public static void deleteTree(Path directory, Closeable lock) throws IOException {
    try (lock) {
      for (Path path : contentDeepestFirst(directory)) {
        delete(path);
      }
    }
    delete(directory);
  }

  /** Returns the names of a directory's entries, in no particular order. */
  public static List<String> names(Path directory) throws IOException {
    return list(directory).stream().map(entry -> entry.getFileName().toString()).toList();
  }

  /** Returns a directory's entries, in no particular order. */
  public static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.toList();
    }
  }

  static List<Path> contentDeepestFirst(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.skip(1).sorted(Comparator.reverseOrder()).toList();
    } catch (UncheckedIOException e) {
      throw Objects.requireNonNull(e.getCause());
    }
  }

  /**
   * Returns whether this user can create symbolic links in a directory, which requires a privilege
   * on Windows.
   */
  public static boolean canCreateSymlinksIn(Path directory) throws IOException {
    if (!OperatingSystem.WINDOWS) {
      return true;
    }
    Path probe = directory.resolve("link.tmp");
    delete(probe);
    try {
      return Files.isSymbolicLink(Files.createSymbolicLink(probe, directory));
    } catch (FileSystemException rejected) {
      return false;
    } finally {
      delete(probe);
    }
  }

  /** Creates a named pipe that only this user can open. Windows has no such files. */
  @SuppressWarnings("restricted") // the jar's manifest and the launcher enable native access
  public static void createFifo(Path path) throws IOException {
    Linker linker = Linker.nativeLinker();
    MethodHandle mkfifo =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow("mkfifo"),
            FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.JAVA_INT));
    int result;
    try (Arena arena = Arena.ofConfined()) {
      result = (int) mkfifo.invokeExact(arena.allocateFrom(path.toString()), 0600);
    } catch (Throwable e) {
      throw new LinkageError("cannot call mkfifo(3)", e);
    }
    if (result != 0) {
      throw new FileSystemException(path.toString(), null, "cannot create a named pipe");
    }
  }

  /** Returns whether a file is known to have exactly one hard link. */
  public static boolean hasSingleHardLink(Path file) throws IOException {
    return stat(file, "nlink").orElse(0) == 1;
  }

  /** Returns a file's device number, if the system has device numbers. */
  public static OptionalLong device(Path path) throws IOException {
    return stat(path, "dev");
  }

  /** Returns a file's inode number, if the system has inodes. */
  public static OptionalLong inode(Path path) throws IOException {
    return stat(path, "ino");
  }

  /** Returns a file's inode change time (ctime) since the epoch, if the system records it. */
  public static OptionalLong changeTimeNs(Path path) throws IOException {
    return hasView(path, "unix")
        ? OptionalLong.of(
            ((FileTime) Files.getAttribute(path, "unix:ctime")).to(TimeUnit.NANOSECONDS))
        : OptionalLong.empty();
  }

  private static OptionalLong stat(Path path, String field) throws IOException {
    return hasView(path, "unix")
        ? OptionalLong.of(((Number) Files.getAttribute(path, "unix:" + field)).longValue())
        : OptionalLong.empty();
  }

  private static boolean hasView(Path path, String view) {
    return path.getFileSystem().supportedFileAttributeViews().contains(view);
  }

  static void retry(int retries, Operation operation) throws IOException {
    for (int i = 0; i < retries; i++) {
      try {
        operation.run();
        return;
      } catch (NoSuchFileException | AtomicMoveNotSupportedException permanent) {
        throw permanent;
      } catch (FileSystemException mayBeInUse) {
        LockSupport.parkNanos(RETRY_PAUSE_NS);
      }
    }
    operation.run();
  }
}
