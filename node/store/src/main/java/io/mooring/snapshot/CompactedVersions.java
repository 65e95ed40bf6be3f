package io.mooring.snapshot;

import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionCursor.Step;
import io.mooring.api.util.Buffers;
import io.mooring.backup.RevisionSorter;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.verify.StoreCorruption;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The first phase of a {@link StoreCopy}, which copies the versions below the compact revision.
 *
 * <p>A store that truncates its history keeps these versions by key, so its copy receives them
 * through {@code WriteBatch.seed}. Any other store leaves them where they were written, so its copy
 * receives them as puts, in revision order. If such a store's versions were seeded instead, each
 * would be stored a second time when it is overwritten, and the copy would outgrow the original.
 */
final class CompactedVersions implements AutoCloseable {

  private static final int MAX_KEYS_PER_STEP = 20_000;
  private static final int SORT_BYTES = 2 << 20;

  private final long compactRevision;
  private final boolean asSeeds;
  private final CopyTarget target;
  private final RevisionSorter sorter;
  private byte[] fromKey = {};

  /** Positioned at the next key to copy. Null until all keys have been collected. */
  private RevisionSorter.@Nullable Cursor sorted;

  /**
   * Prepares the phase.
   *
   * @param directory where to create a temporary file. The caller must monitor the free space there
   */
  CompactedVersions(long compactRevision, boolean asSeeds, CopyTarget target, Path directory) {
    this.compactRevision = compactRevision;
    this.asSeeds = asSeeds;
    this.target = target;
    this.sorter = new RevisionSorter(SORT_BYTES, directory, /* reservedDiskBytes= */ 0);
  }

  /** Runs one step. Returns whether more steps remain. */
  boolean step(Snapshot source) {
    if (compactRevision <= 1) {
      return false;
    }
    if (sorted != null) {
      return putSorted(source, sorted);
    }
    boolean hasMore = walkKeys(source);
    if (asSeeds) {
      target.commit(compactRevision, compactRevision);
    } else if (!hasMore) {
      sorted = sorter.cursor();
      return sorted.next();
    }
    return hasMore;
  }

  private boolean walkKeys(Snapshot source) {
    try (VersionCursor cursor = source.range(fromKey, null, compactRevision)) {
      int walked = 0;
      for (Step step = cursor.step(); step != Step.END; step = cursor.step()) {
        if (step == Step.VERSION && cursor.modRevision() < compactRevision) {
          collect(cursor);
        }
        if (++walked == MAX_KEYS_PER_STEP || target.isBatchFull()) {
          fromKey = KeyRange.successor(Buffers.toArray(cursor.key()));
          return true;
        }
      }
      return false;
    }
  }

  private void collect(VersionCursor cursor) {
    if (!asSeeds) {
      sorter.add(cursor.modRevision(), cursor.modSub(), cursor.key());
      return;
    }
    byte[] key = Buffers.toArray(cursor.key());
    byte[] payload = Buffers.toArray(cursor.payload());
    Revision revision = new Revision(cursor.modRevision(), cursor.modSub());
    target
        .batchFor((long) key.length + payload.length)
        .seed(revision, key, cursor.createRevision(), cursor.version(), cursor.leaseId(), payload);
  }

  private boolean putSorted(Snapshot source, RevisionSorter.Cursor cursor) {
    long main;
    boolean hasMore;
    do {
      main = cursor.main();
      byte[] key = Buffers.toArray(cursor.body());
      Version old = source.get(key, compactRevision, true);
      byte[] payload = old == null ? null : old.payload();
      if (old == null || payload == null) {
        throw StoreCorruption.exception("a key is missing at revision " + main);
      }
      Revision revision = new Revision(main, cursor.sub());
      target
          .batchFor((long) key.length + payload.length)
          .put(revision, key, old.createRevision(), old.version(), old.leaseId(), payload);
      hasMore = cursor.next();
    } while (hasMore && (cursor.main() == main || !target.isBatchFull()));
    target.commit(main, /* compactRevision= */ -1);
    return hasMore;
  }

  @Override
  public void close() {
    sorter.close();
  }
}
