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
 * Checks all blocks of RocksDB's table files, one file in each step. Reads would miss the blocks
 * that are cached, and those whose rows are overwritten, until a compaction or a start fails on
 * them. The caller of a step is a user of the database.
 */
final class TableFileCheck implements FileCheck {

  private final RocksDB db;
  private final RocksErrors errors;
  private @Nullable Iterator<String> unchecked;

  TableFileCheck(RocksDB db, RocksErrors errors) {
    this.db = db;
    this.errors = errors;
  }

  /** Refuses a table file that is missing or cut. RocksDB's opening looks at only a few of them. */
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
        if (liveFiles().contains(file)) { // or a compaction has deleted it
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
    // RocksDB would create a block cache for each reader.
    try (Options options =
            new Options().setTableFormatConfig(new BlockBasedTableConfig().setNoBlockCache(true));
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(file);
      reader.verifyChecksum();
    } catch (RocksDBException e) {
      if (liveFiles().contains(file)) { // or a compaction has deleted it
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
