package io.mooring.member.datadir;

import io.mooring.api.os.FileModes;
import io.mooring.base.StartupException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Locks a directory against other processes and other members in this process. Thread-safe. */
final class DirectoryLock implements Closeable {

  /**
   * The files that this process has locked. The process must not even try to lock one again,
   * because under POSIX, closing any descriptor for a file releases the process's lock on it.
   */
  private static final Map<Path, Object> LOCKED_FILES = new ConcurrentHashMap<>();

  private final Path file;
  private final Object claim;
  private final FileChannel channel;

  private DirectoryLock(Path file, Object claim, FileChannel channel) {
    this.file = file;
    this.claim = claim;
    this.channel = channel;
  }

  /**
   * Locks an existing data directory.
   *
   * @throws StartupException if it is in use
   */
  static DirectoryLock acquire(Path root) throws IOException {
    return acquire(root, DataFile.LOCK.path(), reason -> DataDirectory.error(root, reason));
  }

  /**
   * Locks an existing directory, using the named lock file inside it.
   *
   * @param rejection creates the exception to throw if the directory is in use
   */
  static DirectoryLock acquire(
      Path directory, String name, Function<String, StartupException> rejection)
      throws IOException {
    return lock(directory, name, false, rejection);
  }

  /**
   * Takes a shared lock, which keeps writers out without writing to the directory.
   *
   * @return null if there is no lock file, in which case no process holds the lock
   */
  static @Nullable DirectoryLock acquireShared(
      Path directory, String name, Function<String, StartupException> rejection)
      throws IOException {
    return Files.exists(directory.resolve(name)) ? lock(directory, name, true, rejection) : null;
  }

  private static DirectoryLock lock(
      Path directory, String name, boolean shared, Function<String, StartupException> rejection)
      throws IOException {
    Path file = directory.toRealPath().resolve(name);
    Object claim = new Object();
    if (LOCKED_FILES.putIfAbsent(file, claim) != null) {
      throw rejection.apply(
          "in use by another member in this process, which has locked its " + name);
    }
    try {
      FileChannel channel = tryLock(file, shared);
      if (channel == null) {
        throw rejection.apply("in use by another process, which has locked its " + name);
      }
      return new DirectoryLock(file, claim, channel);
    } catch (IOException | RuntimeException e) {
      LOCKED_FILES.remove(file);
      throw e;
    }
  }

  private static @Nullable FileChannel tryLock(Path file, boolean shared) throws IOException {
    FileChannel channel =
        shared
            ? FileChannel.open(file, StandardOpenOption.READ)
            : FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                FileModes.privateFile());
    try {
      if (channel.tryLock(0, Long.MAX_VALUE, shared) != null) {
        return channel;
      }
    } catch (OverlappingFileLockException e) {
      // A member in another class loader holds the lock. Treat it like another process.
    }
    channel.close();
    return null;
  }

  /** Releases the lock. A second call has no effect. */
  @Override
  public void close() throws IOException {
    try {
      channel.close();
    } finally {
      LOCKED_FILES.remove(file, claim);
    }
  }
}
