package io.mooring.storage.rocksdb;

import io.mooring.api.os.FileOps;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.DBOptions;

/**
 * Keeps RocksDB from replaying the write-ahead logs that earlier releases wrote. Those logs were
 * never synced. After a power loss, one log may end early at a commit boundary while the next one
 * continues, and RocksDB then either recovers a state with a gap or fails to open the store. No
 * commit in them was reported as durable, so the Raft log contains them all.
 */
final class LegacyWalFiles {

  private LegacyWalFiles() {}

  /**
   * Deletes the nonempty logs. RocksDB creates an empty log on every open, and removes that one
   * itself.
   */
  static void delete(Path directory) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "[0-9]*.log")) {
      for (Path file : files) {
        if (Files.size(file) > 0) {
          FileOps.delete(file);
        }
      }
    }
  }

  /**
   * Hides the logs from a read-only open, by making RocksDB look for them in the parent directory.
   */
  static void hide(DBOptions options, NativePath path) {
    options.setWalDir(path.name() + File.separator + "..");
  }
}
