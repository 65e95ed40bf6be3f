package io.mooring.client.internal;

import io.mooring.api.os.FileOps;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * A partial download, {@code TARGET.NUMBER.part}, which is renamed to its target once it is
 * complete and synced. The target is therefore never incomplete, and two downloads may have the
 * same target.
 *
 * <p>The writer locks the file. An unlocked part file was left by a killed process, and the next
 * download into that directory deletes it.
 */
final class PartFile {

  /** On a file system without locks, a part file counts as abandoned once it is this old. */
  private static final Duration ABANDONED_AFTER = Duration.ofDays(1);

  private final Path target;
  private final Path path;
  private final FileChannel channel;

  private PartFile(Path target, Path path, FileChannel channel) {
    this.target = target;
    this.path = path;
    this.channel = channel;
  }

  /**
   * Deletes abandoned part files in the target's directory, and creates a new one. The target must
   * be an absolute path.
   */
  static PartFile create(Path target) throws IOException {
    deleteAbandoned(target);
    while (true) {
      Path path = Files.createTempFile(target.getParent(), target.getFileName() + ".", ".part");
      // Until the file is locked, another download may mistake it for abandoned and delete it.
      try {
        FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE);
        if (tryLock(channel, true) && Files.exists(path)) {
          return new PartFile(target, path, channel);
        }
        channel.close();
      } catch (NoSuchFileException deleted) {
        // Retry with a different name.
      }
    }
  }

  /**
   * Deletes the abandoned part files of this target, and of any other {@code .db} target in its
   * directory, because backup names usually contain a timestamp.
   */
  private static void deleteAbandoned(Path target) {
    String quotedName = Pattern.quote(String.valueOf(target.getFileName()));
    Pattern parts = Pattern.compile("(" + quotedName + "|.+\\.db)\\.\\d{5,20}\\.part");
    try (DirectoryStream<Path> files = Files.newDirectoryStream(target.getParent())) {
      for (Path file : files) {
        if (parts.matcher(String.valueOf(file.getFileName())).matches()
            && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
          deleteIfAbandoned(file);
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      // A directory that cannot be listed may still be writable.
    }
  }

  private static void deleteIfAbandoned(Path part) {
    try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE)) {
      Instant written = Files.getLastModifiedTime(part).toInstant();
      if (tryLock(channel, written.plus(ABANDONED_AFTER).isBefore(Instant.now()))) {
        Files.delete(part);
      }
    } catch (IOException e) {
      // The file belongs to another user, or has been completed in the meantime.
    }
  }

  /**
   * Locks a file until its channel is closed.
   *
   * @param resultIfUnsupported the value to return if the file system does not support locks
   * @return false if another download holds the lock
   */
  private static boolean tryLock(FileChannel channel, boolean resultIfUnsupported) {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException inThisProcess) {
      return false;
    } catch (IOException e) {
      return resultIfUnsupported;
    }
  }

  void append(byte[] bytes) throws IOException {
    for (ByteBuffer rest = ByteBuffer.wrap(bytes); rest.hasRemaining(); ) {
      channel.write(rest);
    }
  }

  /** Syncs the file and renames it while it is still locked. */
  void complete() throws IOException {
    try (channel) {
      channel.force(true);
      FileOps.rename(path, target);
    }
    FileOps.syncDirectory(Objects.requireNonNull(target.getParent()));
  }

  void discard() throws IOException {
    channel.close();
    Files.deleteIfExists(path);
  }
}
