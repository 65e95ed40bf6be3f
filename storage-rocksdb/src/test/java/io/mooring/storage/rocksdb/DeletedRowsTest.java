package io.mooring.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * RocksDB keeps a deleted row until it rewrites its file. A read must not pay for those of others.
 */
class DeletedRowsTest {

  private static final int ROWS = 1_000;
  private static final Table TABLE = Table.values()[0];

  @TempDir Path directory;
  @TempDir Path otherDirectory;

  /** The expiry of a lease makes such a scan, among the rows of all the leases that have ended. */
  @Test
  void aScanOfATableSkipsOnlyTheDeletedRowsOfItsRange() throws RocksDBException {
    EngineConfig config = EngineConfig.of(directory, failure -> {}, new PinRegistry());
    try (MvccEngine engine = new RocksEngineProvider().open(config);
        RocksDB any = RocksDB.open(otherDirectory.toString())) {
      WriteBatch batch = engine.begin();
      IntStream.range(0, ROWS).forEach(row -> batch.tableDelete(TABLE, key(row)));
      batch.commit(1, 1, 1, -1);
      engine.sync();

      any.setPerfLevel(PerfLevel.ENABLE_COUNT); // the counters are those of this thread
      PerfContext counters = any.getPerfContext();
      counters.reset();
      try (Snapshot snapshot = engine.snapshot();
          TableCursor rows = snapshot.tableScan(TABLE, key(0), key(1))) {
        assertThat(rows.next()).isFalse();
      }
      assertThat(counters.getInternalDeleteSkippedCount()).isLessThanOrEqualTo(1);
    }
  }

  private static byte[] key(int row) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(row).array();
  }
}
