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

/**
 * A private directory that is deleted with its process. A process that is killed leaves its
 * directory behind; the next one that uses the same prefix deletes it. A directory in use has a
 * lock on its file {@code LOCK}. Process ids would not do, since containers can share a temporary
 * directory without sharing process ids.
 */
public final class TemporaryDirectory implements AutoCloseable {

  private static final String LOCK = "LOCK";

  /** A younger directory without LOCK is still being created by another process. */
  private static final Duration CREATION = Duration.ofMinutes(1);

  /** The names that this process holds. Closing any channel of a LOCK would release its lock. */
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  private final Path path;
  private final FileChannel lock;

  private TemporaryDirectory(Path path, FileChannel lock) {
    this.path = path;
    this.lock = lock;
  }

  /** Creates a directory below {@code java.io.tmpdir}, as {@link #create(Path, String)} does. */
  public static TemporaryDirectory create(String prefix) throws IOException {
    return create(Path.of(System.getProperty("java.io.tmpdir")), prefix);
  }

  /**
   * Creates an empty directory of mode 0700 with a random name, and deletes the directories with
   * the same prefix that killed processes of this user have left.
   */
  public static TemporaryDirectory create(Path parent, String prefix) throws IOException {
    Path path = Files.createTempDirectory(parent.toAbsolutePath(), prefix);
    HELD.add(path.getFileName());
    Path unlocked = path.resolve(LOCK + ".new");
    FileChannel lock =
        FileChannel.open(unlocked, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    lock.lock();
    // The rename comes after the lock: LOCK never exists unlocked while this process lives.
    Files.move(unlocked, path.resolve(LOCK));
    deleteLeftBehind(path, prefix);
    return new TemporaryDirectory(path, lock);
  }

  /** The directory, absolute. */
  public Path path() {
    return path;
  }

  /** Returns whether files in the directory can be executed, which a noexec mount forbids. */
  public boolean allowsExecution() {
    Path probe = path.resolve(LOCK);
    return probe.toFile().setExecutable(true) && Files.isExecutable(probe);
  }

  /** Deletes the directory and its content. What is still in use is left to a later process. */
  @Override
  public void close() throws IOException {
    try {
      delete(path, lock);
    } finally {
      HELD.remove(path.getFileName());
    }
  }

  /** Directories that cannot be deleted are left to a later start; this one goes on. */
  private static void deleteLeftBehind(Path own, String prefix) {
    try (DirectoryStream<Path> found =
        Files.newDirectoryStream(own.resolveSibling("."), prefix + "*")) {
      for (Path other : found) {
        if (!HELD.contains(other.getFileName())) {
          deleteIfLeftBehind(other, own);
        }
      }
    } catch (IOException e) {
      // The parent may be written, but not listed.
    }
  }

  private static void deleteIfLeftBehind(Path other, Path own) {
    try {
      if (Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS)
          && Files.getOwner(other).equals(Files.getOwner(own))
          && isLeftBehind(other)) {
        delete(other, () -> {});
      }
    } catch (IOException e) {
      // Another process deletes it, too, or has loaded a library in it.
    }
  }

  private static boolean isLeftBehind(Path directory) throws IOException {
    Path file = directory.resolve(LOCK);
    if (!Files.exists(file)) {
      Instant changed = Files.getLastModifiedTime(directory).toInstant();
      return changed.plus(CREATION).isBefore(Instant.now());
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
        FileLock free = channel.tryLock()) {
      return free != null;
    } catch (OverlappingFileLockException e) {
      return false; // in use by this process
    }
  }

  /** Without the retries of {@link FileOps}: a start would wait in vain for each loaded library. */
  private static void delete(Path directory, Closeable lock) throws IOException {
    try (lock) {
      for (Path file : FileOps.contentDeepestFirst(directory)) {
        Files.deleteIfExists(file);
      }
    }
    Files.deleteIfExists(directory);
  }
}
