package io.mooring.storage.rocksdb;

import io.mooring.api.storage.ordered.Space;
import java.util.concurrent.atomic.LongAdder;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

/**
 * Sets how many files level 0 of {@code latest} may have before RocksDB compacts them. A list seeks
 * in each, since no filter helps with a range. But a compaction rewrites the next level, so writes
 * are cheaper with many. The trigger follows whichever prevails, and stays in a quiet store.
 */
final class Level0Trigger {
  static final int FILES_FOR_LISTS = 2;

  /** What a list weighs against written bytes. */
  private static final long LIST_BYTES = 4 << 10;

  /** The lead in one poll that changes the trigger: 1,000 lists. */
  private static final long LEAD_BYTES = 1_000 * LIST_BYTES;

  private final RocksStore store;
  private final LongAdder leadOfLists = new LongAdder();
  private int files = RocksSettings.LEVEL0_COMPACTION_FILES;

  Level0Trigger(RocksStore store) {
    this.store = store;
  }

  /** Any thread. */
  void listed() {
    leadOfLists.add(LIST_BYTES);
  }

  /** Any thread. */
  void written(long bytes) {
    leadOfLists.add(-bytes);
  }

  /** Called about once a second, by one thread. Blocks. */
  void poll() {
    long lead = leadOfLists.sumThenReset();
    int wanted = lead > 0 ? FILES_FOR_LISTS : RocksSettings.LEVEL0_COMPACTION_FILES;
    if (Math.abs(lead) < LEAD_BYTES || wanted == files) {
      return;
    }
    files = wanted;
    try {
      store
          .db()
          .setOptions(
              store.family(Space.LATEST),
              MutableColumnFamilyOptions.builder()
                  .setLevel0FileNumCompactionTrigger(wanted)
                  .build());
    } catch (RocksDBException unsaved) {
      // RocksDB also writes its options to a file that no start reads. A full disk must not make
      // that fatal.
    }
  }
}
