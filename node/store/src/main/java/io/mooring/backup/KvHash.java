package io.mooring.backup;

import io.mooring.api.storage.VersionCursor;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * etcd's hash of all versions of all keys up to a revision. Equal hashes with equal compact
 * revisions mean equal stores, whether etcd or Mooring has computed them.
 *
 * <p>The hash is the CRC-32C of the entries of etcd's bucket {@code key}, in the order of their
 * revisions. What compaction has removed must not count, and etcd removes it in the background.
 * Therefore etcd skips every version up to the compact revision that a compaction at the hashed
 * revision would remove, too. With C as compact and R as hashed revision, this leaves
 *
 * <ol>
 *   <li>the versions up to C that can still be read at R; if no key exists at R, etcd does not
 *       skip, and those count that can be read at C;
 *   <li>all changes after C up to R, tombstones included.
 * </ol>
 *
 * @param hash unsigned
 * @param compactRevision of the store, -1 if it was never compacted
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
    private final HistoryScan.Changes changes;

    /** Versions up to the compact revision; null when they are done. */
    private HistoryScan.@Nullable Keys keys;

    private boolean keyFound;

    /**
     * Prepares a hash.
     *
     * @param pinned is closed with this object
     * @param revision a readable revision, or a negative one, at which nothing exists
     */
    Scan(PinnedHistory pinned, long revision, int memoryBytes, Path directory) {
      this.pinned = pinned;
      this.compactRevision = pinned.view().compactRevision();
      this.revision = revision;
      this.crc = new EntryCrc(memoryBytes, directory);
      this.history = new HistoryScan(pinned);
      this.changes = history.new Changes(compactRevision + 1, revision, crc::appendChange);
      this.keys =
          compactRevision > 1 && revision > 0 ? history.new Keys(revision, this::version) : null;
      crc.append(ByteBuffer.wrap(BUCKET));
    }

    /** Reads a slice. Returns the hash after the last one, and null before. */
    @Nullable KvHash next() {
      HistoryScan.Keys reading = keys;
      if (reading == null) {
        return changes.next() ? new KvHash(crc.value(), compactRevision, revision) : null;
      }
      if (reading.next()) {
        boolean again = !keyFound && revision > compactRevision;
        keyFound = true;
        keys = again ? history.new Keys(compactRevision, this::version) : null;
        if (!again) {
          crc.appendCollected();
        }
      }
      return null;
    }

    private long version(VersionCursor at) {
      keyFound = true;
      return at.modRevision() > compactRevision ? 0 : crc.collect(at);
    }

    @Override
    public void close() {
      crc.close();
      pinned.close();
    }
  }
}
