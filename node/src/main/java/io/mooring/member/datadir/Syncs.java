package io.mooring.member.datadir;

import io.mooring.api.os.FileModes;
import io.mooring.api.os.FileOps;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/** Whether changes to a data directory are fsynced. All methods block. */
public enum Syncs {
  ON,
  /**
   * For unsafe-no-fsync. A first startup performs a dozen syncs, which can take most of its time.
   */
  OFF;

  public static Syncs of(boolean syncs) {
    return syncs ? ON : OFF;
  }

  /** Makes file creations and renames in a directory durable. */
  void syncDirectory(Path directory) throws IOException {
    if (this == ON) {
      FileOps.syncDirectory(directory);
    }
  }

  /** Replaces a file atomically: writes a new one, syncs it and renames it. */
  void replace(Path file, byte[] content) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
    Files.deleteIfExists(temporary);
    try (FileChannel channel =
        FileChannel.open(
            temporary,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            FileModes.privateFile())) {
      ByteBuffer bytes = ByteBuffer.wrap(content);
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      if (this == ON) {
        channel.force(true);
      }
    }
    FileOps.rename(temporary, file);
    Path parent = file.getParent();
    if (parent != null) {
      syncDirectory(parent);
    }
  }

  /** Overwrites a small file in place, which needs no free space but is not atomic. */
  void overwrite(Path file, byte[] content) throws IOException {
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.write(content);
      open.setLength(content.length);
      if (this == ON) {
        open.getChannel().force(true); // unlike FileDescriptor.sync, this is a full sync on macOS
      }
    }
  }
}
