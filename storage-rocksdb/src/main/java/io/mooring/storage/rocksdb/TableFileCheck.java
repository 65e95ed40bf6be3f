package io.mooring.storage.rocksdb;

import io.mooring.api.storage.FileCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/**
 * Verifies all blocks of RocksDB's table files, one file per step. Ordinary reads would miss
 * corruption in blocks that are cached or whose rows have been overwritten, until a compaction or
 * startup failed on those blocks. The caller must keep the database open during each step.
 */
final class TableFileCheck implements FileCheck {

  private final RocksDB db;
  private final RocksErrors errors;
  private @Nullable Iterator<String> unchecked;

  TableFileCheck(RocksDB db, RocksErrors errors) {
    this.db = db;
    this.errors = errors;
  }

  /**
   * Rejects a missing or truncated table file. RocksDB checks only a few of the files when it
   * opens.
   */
  void checkSizes(Path directory) {
    for (LiveFileMetaData live : db.getLiveFilesMetaData()) {
      String file = nameOf(live);
      try {
        long bytes = Files.size(directory.resolve(live.fileName().replace("/", "")));
        if (bytes < live.size()) {
          throw errors.incomplete(
              "%s was truncated from %s to %s bytes".formatted(file, live.size(), bytes));
        }
      } catch (NoSuchFileException e) {
        if (liveFiles().contains(file)) { // otherwise a compaction has deleted it
          throw errors.incomplete(file + " is missing");
        }
      } catch (IOException e) {
        throw errors.unexpected(e);
      }
    }
  }

  @Override
  public boolean step() {
    if (unchecked == null) {
      unchecked = liveFiles().iterator();
    }
    if (unchecked.hasNext()) {
      check(unchecked.next());
    }
    return unchecked.hasNext();
  }

  private void check(String file) {
    // By default, RocksDB would create a block cache for every reader.
    try (Options options =
            new Options().setTableFormatConfig(new BlockBasedTableConfig().setNoBlockCache(true));
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(file);
      reader.verifyChecksum();
    } catch (RocksDBException e) {
      if (liveFiles().contains(file)) { // otherwise a compaction has deleted it
        throw Files.notExists(Path.of(file))
            ? errors.incomplete(file + " is missing")
            : errors.of("cannot verify", e);
      }
    }
  }

  private List<String> liveFiles() {
    return db.getLiveFilesMetaData().stream().map(TableFileCheck::nameOf).toList();
  }

  private static String nameOf(LiveFileMetaData file) {
    return file.path() + file.fileName();
  }
}
