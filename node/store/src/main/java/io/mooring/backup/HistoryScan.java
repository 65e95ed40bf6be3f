package io.mooring.backup;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.VersionCursor;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the two parts of a history in slices: the versions of all keys at one revision, in the
 * order of the keys, and the changes after it, in the order of their revisions.
 */
final class HistoryScan {

  /** Records of a slice. Other reads get the thread after some 10 ms. */
  private static final int SLICE_RECORDS = 20_000;

  /** Key and value bytes after which a slice ends. */
  private static final long SLICE_BYTES = 1 << 20;

  private static final byte[] FIRST_KEY = {0};

  private final PinnedHistory history;

  HistoryScan(PinnedHistory history) {
    this.history = history;
  }

  /**
   * Starts a scan of the versions that were written before the compact revision and are still
   * visible at it. Those written at that revision are among the {@link Changes}.
   */
  Keys compactedVersions(VersionSink sink) {
    long compacted = history.view().compactRevision();
    return new Keys(compacted, at -> at.modRevision() == compacted ? 0 : sink.version(at));
  }

  /** Takes the versions of keys. */
  interface VersionSink {
    /**
     * Takes a version.
     *
     * @return the bytes that were read of it
     */
    long version(VersionCursor at);
  }

  /** Takes changes. */
  interface ChangeSink {
    /**
     * Takes a change.
     *
     * @return the bytes that were read of it
     */
    long change(ChangeCursor at);
  }

  /** Position in the versions of all keys at a revision. */
  final class Keys {
    private final long atRevision;
    private final VersionSink sink;
    private byte[] from = FIRST_KEY;

    Keys(long atRevision, VersionSink sink) {
      this.atRevision = atRevision;
      this.sink = sink;
    }

    /** Reads the next slice; returns whether it was the last. */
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
            return Arrays.copyOf(key, length + 1); // the lowest key above it
          }
        }
        return null;
      }
    }
  }

  /** Position in the changes of a range of revisions. */
  final class Changes {
    private final long toMain;
    private final ChangeSink sink;

    /** Where the next slice begins. */
    private Revision next;

    Changes(long fromMain, long toMain, ChangeSink sink) {
      this.next = new Revision(Math.max(1, fromMain), 0);
      this.toMain = toMain;
      this.sink = sink;
    }

    /** Reads the next slice; returns whether it was the last. */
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
