package io.mooring.api.os;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * A private directory that is deleted when its process is done with it. A killed process leaves its
 * directory behind, and the next process that uses the same prefix deletes it. A lock on the file
 * {@code LOCK} marks a directory as in use. Process IDs would not work for this, because containers
 * can share a temporary directory without sharing a PID namespace.
 */
public final class TemporaryDirectory implements AutoCloseable {

  private static final String LOCK = "LOCK";

  /**
   * How long another process may take to create LOCK in its new directory. Until then, a directory
   * without LOCK is not considered abandoned.
   */
  private static final Duration CREATION_GRACE_PERIOD = Duration.ofMinutes(1);

  /**
   * The names of the directories that this process owns. Cleanup skips them, because closing any
   * channel to a LOCK file would release its lock.
   */
  private static final Set<Path> OWNED_NAMES = ConcurrentHashMap.newKeySet();

  private final Path path;
  private final FileChannel lock;

  private TemporaryDirectory(Path path, FileChannel lock) {
    this.path = path;
    this.lock = lock;
  }

  /** Creates a directory under {@code java.io.tmpdir}; see {@link #create(Path, String)}. */
  public static TemporaryDirectory create(String prefix) throws IOException {
    return create(Path.of(System.getProperty("java.io.tmpdir")), prefix);
  }

  /**
   * Creates an empty directory with mode 0700 and a random name. Also deletes directories with the
   * same prefix that this user's killed processes left behind.
   */
  public static TemporaryDirectory create(Path parent, String prefix) throws IOException {
    Path path = Files.createTempDirectory(parent.toAbsolutePath(), prefix);
    OWNED_NAMES.add(path.getFileName());
    Path unlocked = path.resolve(LOCK + ".new");
    FileChannel lock =
        FileChannel.open(unlocked, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    lock.lock();
    // Lock before renaming, so that LOCK never exists unlocked while this process is alive.
    Files.move(unlocked, path.resolve(LOCK));
    deleteAbandoned(path, prefix);
    return new TemporaryDirectory(path, lock);
  }

  /** Returns the directory's absolute path. */
  public Path path() {
    return path;
  }

  /** Returns whether files in the directory can be executed, which a noexec mount forbids. */
  public boolean allowsExecution() {
    Path probe = path.resolve(LOCK);
    return probe.toFile().setExecutable(true) && Files.isExecutable(probe);
  }

  /**
   * Deletes the directory and its contents. Files still in use are left for a later process to
   * delete.
   */
  @Override
  public void close() throws IOException {
    try {
      delete(path, lock);
    } finally {
      OWNED_NAMES.remove(path.getFileName());
    }
  }

  /** Best effort: a directory that cannot be deleted is left for a later process. */
  private static void deleteAbandoned(Path own, String prefix) {
    // The JDK appends a random 64-bit number. Any other name is somebody's own directory.
    Pattern generated = Pattern.compile(Pattern.quote(prefix) + "[0-9]{11,20}");
    try (DirectoryStream<Path> found =
        Files.newDirectoryStream(
            own.resolveSibling("."),
            other -> generated.matcher(other.getFileName().toString()).matches())) {
      for (Path other : found) {
        if (!OWNED_NAMES.contains(other.getFileName())) {
          deleteIfAbandoned(other, own);
        }
      }
    } catch (IOException e) {
      // The parent directory is writable but cannot be listed.
    }
  }

  private static void deleteIfAbandoned(Path other, Path own) {
    try {
      if (Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS)
          && Files.getOwner(other).equals(Files.getOwner(own))
          && isAbandoned(other)) {
        delete(other, () -> {});
      }
    } catch (IOException e) {
      // Another process is also deleting it, or has loaded a library from it.
    }
  }

  private static boolean isAbandoned(Path directory) throws IOException {
    Path file = directory.resolve(LOCK);
    if (!Files.exists(file)) {
      Instant changed = Files.getLastModifiedTime(directory).toInstant();
      return changed.plus(CREATION_GRACE_PERIOD).isBefore(Instant.now());
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
        FileLock acquired = channel.tryLock()) {
      return acquired != null;
    } catch (OverlappingFileLockException e) {
      return false; // in use by this process
    }
  }

  /**
   * Bypasses the retries in {@link FileOps}, which would needlessly delay startup for each library
   * that is still loaded and therefore cannot be deleted.
   */
  private static void delete(Path directory, Closeable lock) throws IOException {
    try (lock) {
      for (Path file : FileOps.contentDeepestFirst(directory)) {
        Files.deleteIfExists(file);
      }
    }
    Files.deleteIfExists(directory);
  }
}
