package io.mooring.backup;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.VersionCursor;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the two parts of a history in slices: the versions of all keys at one revision, in key
 * order, and the subsequent changes, in revision order.
 */
final class HistoryScan {

  /**
   * Maximum number of records per slice, which frees the thread for other reads after about 10 ms.
   */
  private static final int MAX_SLICE_RECORDS = 20_000;

  /** A slice ends once its keys and values reach this size. */
  private static final long MAX_SLICE_BYTES = 1 << 20;

  private static final byte[] FIRST_KEY = {0};

  private final PinnedHistory history;

  HistoryScan(PinnedHistory history) {
    this.history = history;
  }

  /**
   * Starts a scan of the versions that were written before the compact revision and are still
   * visible at it. Versions written at the compact revision itself are left to a {@link
   * ChangeScan}.
   */
  VersionScan compactedVersions(VersionSink sink) {
    long compacted = history.view().compactRevision();
    return new VersionScan(
        compacted, cursor -> cursor.modRevision() == compacted ? 0 : sink.accept(cursor));
  }

  interface VersionSink {
    /**
     * Receives a version.
     *
     * @return the number of bytes read from it
     */
    long accept(VersionCursor cursor);
  }

  interface ChangeSink {
    /**
     * Receives a change.
     *
     * @return the number of bytes read from it
     */
    long accept(ChangeCursor cursor);
  }

  /** A resumable scan of the versions of all keys at one revision. */
  final class VersionScan {
    private final long atRevision;
    private final VersionSink sink;
    private byte[] from = FIRST_KEY;

    VersionScan(long atRevision, VersionSink sink) {
      this.atRevision = atRevision;
      this.sink = sink;
    }

    /** Reads the next slice. Returns true when the scan is done. */
    boolean next() {
      byte[] next =
          history.read(atRevision, snapshot -> readSlice(snapshot.range(from, null, atRevision)));
      if (next != null) {
        from = next;
      }
      return next == null;
    }

    /** Passes on the scan's next version, which someone else has read, and resumes after it. */
    void accept(byte[] key, VersionCursor version) {
      sink.accept(version);
      from = Arrays.copyOf(key, key.length + 1);
    }

    private byte @Nullable [] readSlice(VersionCursor opened) {
      try (VersionCursor cursor = opened) {
        long bytes = 0;
        for (int records = 1; cursor.next(); records++) {
          bytes += sink.accept(cursor);
          if (records == MAX_SLICE_RECORDS || bytes >= MAX_SLICE_BYTES) {
            int length = cursor.key().remaining();
            byte[] key = new byte[length];
            cursor.key().get(key);
            return Arrays.copyOf(key, length + 1); // the key's immediate successor
          }
        }
        return null;
      }
    }
  }

  /** A resumable scan of the changes in a revision range. */
  final class ChangeScan {
    private final long toMain;
    private final ChangeSink sink;

    /** Where the next slice begins. */
    private Revision next;

    ChangeScan(long fromMain, long toMain, ChangeSink sink) {
      this.next = new Revision(Math.max(1, fromMain), 0);
      this.toMain = toMain;
      this.sink = sink;
    }

    /** Reads the next slice. Returns true when the scan is done. */
    boolean next() {
      return next.main() > toMain
          || history.read(
              next.main(), snapshot -> readSlice(history.changes(snapshot, next, toMain)));
    }

    /** Passes on the scan's next change, which someone else has read, and resumes after it. */
    void accept(ChangeCursor change) {
      if (change.modRevision() <= toMain) {
        sink.accept(change);
        next = new Revision(change.modRevision(), change.modSub() + 1);
      }
    }

    private boolean readSlice(ChangeCursor opened) {
      try (ChangeCursor cursor = opened) {
        long bytes = 0;
        for (int records = 1; cursor.next(); records++) {
          bytes += sink.accept(cursor);
          if (records == MAX_SLICE_RECORDS || bytes >= MAX_SLICE_BYTES) {
            next = new Revision(cursor.modRevision(), cursor.modSub() + 1);
            return false;
          }
        }
        return true;
      }
    }
  }
}
