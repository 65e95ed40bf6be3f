package io.mooring.storage.rocksdb;

import io.mooring.api.storage.ordered.Space;
import java.util.concurrent.atomic.LongAdder;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

/**
 * Adjusts how many level 0 files the {@code latest} column family may have before RocksDB compacts
 * them. A range scan has to seek in every file, since Bloom filters do not help with ranges. On the
 * other hand, each compaction rewrites the next level, so writes are cheaper with more files. The
 * trigger follows whichever workload dominates, and is left unchanged while the store is quiet.
 */
final class Level0Trigger {
  static final int FILES_FOR_SCANS = 2;

  /** The weight of one range scan, in written bytes. */
  private static final long SCAN_WEIGHT_BYTES = 4 << 10;

  /**
   * The margin by which scans or writes must dominate in one poll to change the trigger, equivalent
   * to 1,000 scans.
   */
  private static final long MIN_MARGIN_BYTES = 1_000 * SCAN_WEIGHT_BYTES;

  private final RocksStore store;
  private final LongAdder scanMarginBytes = new LongAdder();
  private int triggerFiles = RocksSettings.LEVEL0_COMPACTION_FILES;

  Level0Trigger(RocksStore store) {
    this.store = store;
  }

  /** Records a range scan. May be called on any thread. */
  void recordScan() {
    scanMarginBytes.add(SCAN_WEIGHT_BYTES);
  }

  /** Records a write. May be called on any thread. */
  void recordWrite(long bytes) {
    scanMarginBytes.add(-bytes);
  }

  /** Updates the trigger. Called about once per second by a single thread. Blocks. */
  void poll() {
    long marginBytes = scanMarginBytes.sumThenReset();
    int targetFiles = marginBytes > 0 ? FILES_FOR_SCANS : RocksSettings.LEVEL0_COMPACTION_FILES;
    if (Math.abs(marginBytes) < MIN_MARGIN_BYTES || targetFiles == triggerFiles) {
      return;
    }
    triggerFiles = targetFiles;
    try {
      store
          .db()
          .setOptions(
              store.family(Space.LATEST),
              MutableColumnFamilyOptions.builder()
                  .setLevel0FileNumCompactionTrigger(targetFiles)
                  .build());
    } catch (RocksDBException unsaved) {
      // RocksDB also saves its options to a file, which is never read at startup. Failing to write
      // it on a full disk must not be fatal.
    }
  }
}
