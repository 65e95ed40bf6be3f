package io.mooring.backup;

import io.mooring.api.storage.VersionCursor;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * etcd's hash of all versions of all keys up to a revision. Two stores with the same hash and
 * compact revision are equal, whether etcd or Mooring computed the hashes.
 *
 * <p>The hash is the CRC-32C of the entries in etcd's {@code key} bucket, in revision order. It
 * must exclude compacted versions, which etcd removes in the background. etcd therefore skips every
 * version up to the compact revision that a compaction at the hashed revision would also remove.
 * With compact revision C and hashed revision R, that leaves:
 *
 * <ol>
 *   <li>the versions up to C that are still visible at R. If no key exists at R, etcd skips
 *       nothing, so the versions visible at C are hashed instead;
 *   <li>all changes after C up to R, including tombstones.
 * </ol>
 *
 * @param hash unsigned
 * @param compactRevision the store's compact revision, or -1 if it has never been compacted
 * @param revision the hashed revision
 */
public record KvHash(int hash, long compactRevision, long revision) {

  private static final byte[] BUCKET = "key".getBytes(StandardCharsets.US_ASCII);

  /** Computes a hash in slices. */
  static final class Scan implements AutoCloseable {

    private final PinnedHistory pinned;
    private final long compactRevision;
    private final long revision;
    private final EntryCrc crc;
    private final HistoryScan history;
    private final HistoryScan.ChangeScan changes;

    /** Scans the versions up to the compact revision. Null once that scan is done. */
    private HistoryScan.@Nullable VersionScan keys;

    private boolean keyFound;

    /**
     * Prepares a hash.
     *
     * @param pinned closed together with this object
     * @param revision a readable revision, or a negative one, at which no key exists
     */
    Scan(PinnedHistory pinned, long revision, int memoryBytes, Path directory) {
      this.pinned = pinned;
      this.compactRevision = pinned.view().compactRevision();
      this.revision = revision;
      this.crc = new EntryCrc(memoryBytes, directory);
      this.history = new HistoryScan(pinned);
      this.changes = history.new ChangeScan(compactRevision + 1, revision, crc::appendChange);
      this.keys =
          compactRevision > 1 && revision > 0
              ? history.new VersionScan(revision, this::collectVersion)
              : null;
      crc.append(ByteBuffer.wrap(BUCKET));
    }

    /** Reads one slice. Returns the hash after the last slice, and null until then. */
    @Nullable KvHash next() {
      HistoryScan.VersionScan reading = keys;
      if (reading == null) {
        return changes.next() ? new KvHash(crc.value(), compactRevision, revision) : null;
      }
      if (reading.next()) {
        boolean rescanAtCompactRevision = !keyFound && revision > compactRevision;
        keyFound = true;
        keys =
            rescanAtCompactRevision
                ? history.new VersionScan(compactRevision, this::collectVersion)
                : null;
        if (!rescanAtCompactRevision) {
          crc.appendCollected();
        }
      }
      return null;
    }

    private long collectVersion(VersionCursor cursor) {
      keyFound = true;
      return cursor.modRevision() > compactRevision ? 0 : crc.collect(cursor);
    }

    @Override
    public void close() {
      crc.close();
      pinned.close();
    }
  }
}
