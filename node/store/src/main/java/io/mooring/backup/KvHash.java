package io.mooring.backup;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.VersionCursor;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.CRC32C;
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

  /**
   * Computes a hash in slices. Only the CRCs of the first group are sorted, not the versions
   * themselves.
   */
  static final class Scan implements AutoCloseable {

    /** Length and CRC of an entry. */
    private static final int DIGEST_BYTES = 2 * Integer.BYTES;

    /** A CRC is much faster over one long array than over many short, read-only buffers. */
    private static final int BLOCK_BYTES = 16 << 10;

    private final PinnedHistory pinned;
    private final long compactRevision;
    private final long revision;
    private final RevisionSorter sorter;
    private final CRC32C crc = new CRC32C();
    private final Crc32cChain chain = new Crc32cChain();
    private final StoredEntry entry = new StoredEntry();
    private final ByteBuffer digest = ByteBuffer.allocate(DIGEST_BYTES);
    private final ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
    private final HistoryScan history;
    private final HistoryScan.Changes changes;

    /** Versions up to the compact revision; null when they are done. */
    private HistoryScan.@Nullable Keys keys;

    private boolean keyFound;
    private int sliceBytes;

    /**
     * Prepares a hash.
     *
     * @param pinned is closed with this object
     * @param revision a readable revision, or a negative one, at which nothing exists
     * @param memoryBytes for the CRCs; each takes 24 bytes
     * @param directory for those that take more
     */
    Scan(PinnedHistory pinned, long revision, int memoryBytes, Path directory) {
      this.pinned = pinned;
      this.compactRevision = pinned.view().compactRevision();
      this.revision = revision;
      this.sorter = new RevisionSorter(memoryBytes, directory);
      this.history = new HistoryScan(pinned);
      this.changes = history.new Changes(compactRevision + 1, revision, this::change);
      this.keys =
          compactRevision > 1 && revision > 0 ? history.new Keys(revision, this::version) : null;
      chain.append(crcOf(ByteBuffer.wrap(BUCKET), ByteBuffer.allocate(0)), BUCKET.length);
    }

    /** Reads a slice. Returns the hash after the last one, and null before. */
    @Nullable KvHash next() {
      HistoryScan.Keys reading = keys;
      if (reading == null) {
        return hashChanges() ? new KvHash(chain.value(), compactRevision, revision) : null;
      }
      if (reading.next()) {
        boolean again = !keyFound && revision > compactRevision;
        keyFound = true;
        keys = again ? history.new Keys(compactRevision, this::version) : null;
        if (!again) {
          appendSorted();
        }
      }
      return null;
    }

    private void appendSorted() {
      for (RevisionSorter.Cursor at = sorter.cursor(); at.next(); ) {
        ByteBuffer body = at.body();
        int byteCount = body.getInt();
        chain.append(body.getInt(), byteCount);
      }
    }

    private long version(VersionCursor at) {
      keyFound = true;
      if (at.modRevision() > compactRevision) {
        return 0;
      }
      ByteBuffer stored = entry.revision(at.modRevision(), at.modSub());
      ByteBuffer payload = at.payload();
      int byteCount = stored.remaining() + payload.remaining();
      digest.clear().putInt(byteCount).putInt(crcOf(stored, payload));
      sorter.add(at.modRevision(), at.modSub(), digest.flip());
      return byteCount;
    }

    /** Changes arrive in order, so one CRC covers a whole slice. Returns true after the last. */
    private boolean hashChanges() {
      crc.reset();
      sliceBytes = 0;
      boolean last = changes.next();
      hashBlock();
      chain.append((int) crc.getValue(), sliceBytes);
      return last;
    }

    private long change(ChangeCursor at) {
      ByteBuffer stored = entry.revision(at);
      ByteBuffer value = entry.value(at);
      int byteCount = stored.remaining() + value.remaining();
      if (block.remaining() < byteCount) {
        hashBlock();
      }
      if (byteCount <= BLOCK_BYTES) {
        block.put(stored).put(value);
      } else {
        crc.update(stored);
        crc.update(value);
      }
      sliceBytes = Math.addExact(sliceBytes, byteCount);
      return byteCount;
    }

    private void hashBlock() {
      crc.update(block.flip());
      block.clear();
    }

    private int crcOf(ByteBuffer first, ByteBuffer second) {
      crc.reset();
      crc.update(first);
      crc.update(second);
      return (int) crc.getValue();
    }

    @Override
    public void close() {
      sorter.close();
      pinned.close();
    }
  }
}
