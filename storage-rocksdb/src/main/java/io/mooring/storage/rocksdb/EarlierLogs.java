package io.mooring.storage.rocksdb;

import io.mooring.api.os.FileOps;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.DBOptions;

/**
 * Keeps RocksDB from replaying the write-ahead logs that earlier releases have written. They were
 * never synced. After a power loss one may end at a commit while the next goes on, and RocksDB then
 * recovers a state with a gap, or refuses the store. No commit in them was reported as durable, so
 * the member's log has them all.
 */
final class EarlierLogs {

  private EarlierLogs() {}

  /** Deletes them. RocksDB creates an empty one at each opening, and removes that itself. */
  static void delete(Path directory) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "[0-9]*.log")) {
      for (Path file : files) {
        if (Files.size(file) > 0) {
          FileOps.delete(file);
        }
      }
    }
  }

  /** Hides them from a read-only opening, which then looks for logs in the directory above. */
  static void hide(DBOptions options, NativePath path) {
    options.setWalDir(path.name() + File.separator + "..");
  }
}
