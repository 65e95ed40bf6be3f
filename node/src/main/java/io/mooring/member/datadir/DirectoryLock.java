package io.mooring.member.datadir;

import io.mooring.api.os.FileModes;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Keeps other processes, and other members of this one, out of a data directory. Any thread. */
final class DirectoryLock implements Closeable {

  static final String FILE = "LOCK";

  /**
   * The directories that this process has locked. It must not even try one of them again: POSIX
   * releases the lock of a process when it closes any of its descriptors of the file.
   */
  private static final Map<Path, Object> HELD = new ConcurrentHashMap<>();

  private final Path directory;
  private final Object claim;
  private final FileChannel channel;

  private DirectoryLock(Path directory, Object claim, FileChannel channel) {
    this.directory = directory;
    this.claim = claim;
    this.channel = channel;
  }

  /**
   * Locks a directory that exists.
   *
   * @throws io.mooring.base.StartException if it is in use
   */
  static DirectoryLock take(Path root) throws IOException {
    Path directory = root.toRealPath();
    Object claim = new Object();
    if (HELD.putIfAbsent(directory, claim) != null) {
      throw DataDirectory.refuse(
          root, "in use by another member of this process, which holds its LOCK");
    }
    try {
      return new DirectoryLock(directory, claim, lock(root));
    } catch (IOException | RuntimeException e) {
      HELD.remove(directory);
      throw e;
    }
  }

  private static FileChannel lock(Path root) throws IOException {
    FileChannel channel =
        FileChannel.open(
            root.resolve(FILE),
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
            FileModes.privateFile());
    try {
      if (channel.tryLock() != null) {
        return channel;
      }
    } catch (OverlappingFileLockException e) {
      // A member in another class loader has the lock, which is much like another process.
    }
    channel.close();
    throw DataDirectory.refuse(root, "in use by another process, which holds its LOCK");
  }

  /** Releases the lock. A second call has no effect. */
  @Override
  public void close() throws IOException {
    try {
      channel.close();
    } finally {
      HELD.remove(directory, claim);
    }
  }
}
