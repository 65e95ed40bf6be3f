package io.mooring.storage.memory;

import io.mooring.api.os.FileModes;
import io.mooring.api.os.FileOps;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/**
 * The disk operations whose order and failures determine what survives a crash. Tests override
 * them.
 */
class CheckpointDisk {

  private static final Set<StandardOpenOption> CREATE_OPTIONS =
      Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE, StandardOpenOption.READ);

  /** Returns a disk that skips all syncs, for users who have opted out of durability. */
  static CheckpointDisk withoutSyncs() {
    return new CheckpointDisk() {
      @Override
      void force(FileChannel channel) {}

      @Override
      void forceDirectory(Path directory) {}
    };
  }

  /** Creates a file that only its owner can read. */
  FileChannel create(Path file) throws IOException {
    return FileChannel.open(file, CREATE_OPTIONS, FileModes.privateFile());
  }

  /** Writes the whole buffer, even if the OS performs partial writes. */
  void write(FileChannel channel, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
  }

  void force(FileChannel channel) throws IOException {
    channel.force(true);
  }

  void rename(Path from, Path to) throws IOException {
    FileOps.rename(from, to);
  }

  void forceDirectory(Path directory) throws IOException {
    FileOps.syncDirectory(directory);
  }
}
