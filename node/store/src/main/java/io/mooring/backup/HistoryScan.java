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
  private static final int SLICE_RECORDS = 20_000;

  /** A slice ends once its keys and values reach this size. */
  private static final long SLICE_BYTES = 1 << 20;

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
    return new VersionScan(compacted, at -> at.modRevision() == compacted ? 0 : sink.version(at));
  }

  interface VersionSink {
    /**
     * Receives a version.
     *
     * @return the number of bytes read from it
     */
    long version(VersionCursor at);
  }

  interface ChangeSink {
    /**
     * Receives a change.
     *
     * @return the number of bytes read from it
     */
    long change(ChangeCursor at);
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
          history.read(atRevision, snapshot -> slice(snapshot.range(from, null, atRevision)));
      if (next != null) {
        from = next;
      }
      return next == null;
    }

    private byte @Nullable [] slice(VersionCursor opened) {
      try (VersionCursor at = opened) {
        long bytes = 0;
        for (int records = 1; at.next(); records++) {
          bytes += sink.version(at);
          if (records == SLICE_RECORDS || bytes >= SLICE_BYTES) {
            int length = at.key().remaining();
            byte[] key = new byte[length];
            at.key().get(key);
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
          || history.read(next.main(), snapshot -> slice(history.changes(snapshot, next, toMain)));
    }

    private boolean slice(ChangeCursor opened) {
      try (ChangeCursor at = opened) {
        long bytes = 0;
        for (int records = 1; at.next(); records++) {
          bytes += sink.change(at);
          if (records == SLICE_RECORDS || bytes >= SLICE_BYTES) {
            next = new Revision(at.modRevision(), at.modSub() + 1);
            return false;
          }
        }
        return true;
      }
    }
  }
}
