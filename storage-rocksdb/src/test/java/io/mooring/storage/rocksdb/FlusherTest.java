package io.mooring.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

class FlusherTest {

  /** A flush that does not wait stands for one that waits for the wrong memtables. */
  @Test
  void aFlushThatReturnsEarlyIsNotTakenAsDone(@TempDir Path directory) throws RocksDBException {
    RocksNativeLibrary.load(directory);
    try (Options options = new Options().setCreateIfMissing(true).setAtomicFlush(true);
        FlushOptions early = new FlushOptions().setWaitForFlush(false);
        RocksDB db = RocksDB.open(options, directory.toString())) {
      for (byte key = 1; key <= 3; key++) {
        db.put(new byte[] {key}, new byte[1 << 20]);
        Flusher.flushFully(db, early, List.of(db.getDefaultColumnFamily()));
        assertThat(db.getLiveFilesMetaData()).hasSize(key);
      }
    }
  }
}
