package io.mooring.backup;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.VersionCursor;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Computes the CRC-32C of a sequence of etcd database entries. Versions that are read in key order
 * must be hashed in revision order, so their CRCs are sorted and then combined, which avoids
 * copying the values. One thread at a time.
 */
final class EntryCrc implements AutoCloseable {

  /** Length and CRC of an entry. */
  private static final int DIGEST_BYTES = 2 * Integer.BYTES;

  /** A CRC is much faster over one long array than over many short, read-only buffers. */
  private static final int BLOCK_BYTES = 16 << 10;

  /** Keeps {@link #pendingBytes} from overflowing. */
  private static final int MAX_PENDING_BYTES = 1 << 20;

  private final RevisionSorter sorter;
  private final Crc32cChain chain = new Crc32cChain();
  private final StoredEntry entry = new StoredEntry();
  private final ByteBuffer digest = ByteBuffer.allocate(DIGEST_BYTES);
  private final CRC32C versionCrc = new CRC32C();

  // Bytes that were appended but are not in the chain yet. The last of them are still in the block.
  private final CRC32C pending = new CRC32C();
  private final ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
  private int pendingBytes;

  /**
   * Creates the CRC of an empty sequence.
   *
   * @param memoryBytes the memory limit for sorting; each version takes 24 bytes
   * @param directory where to create a temporary file if the sort exceeds that limit
   */
  EntryCrc(int memoryBytes, Path directory) {
    this.sorter = new RevisionSorter(memoryBytes, directory);
  }

  /** Consumes and appends the buffer's remaining bytes. */
  void append(ByteBuffer bytes) {
    int byteCount = bytes.remaining();
    if (pendingBytes >= MAX_PENDING_BYTES) {
      flush();
    } else if (block.remaining() < byteCount) {
      hashBlock();
    }
    if (byteCount <= BLOCK_BYTES) {
      block.put(bytes);
    } else {
      pending.update(bytes);
    }
    pendingBytes = Math.addExact(pendingBytes, byteCount);
  }

  /** Appends the entry of a change, and returns its size in bytes. */
  long appendChange(ChangeCursor cursor) {
    ByteBuffer key = entry.encodeKey(cursor);
    ByteBuffer value = entry.encodeValue(cursor);
    int byteCount = key.remaining() + value.remaining();
    append(key);
    append(value);
    return byteCount;
  }

  /** Collects the entry of a version for {@link #appendCollected}, and returns its size. */
  long collect(VersionCursor cursor) {
    ByteBuffer key = entry.encodeKey(cursor.modRevision(), cursor.modSub());
    ByteBuffer value = cursor.payload();
    int byteCount = key.remaining() + value.remaining();
    versionCrc.reset();
    versionCrc.update(key);
    versionCrc.update(value);
    digest.clear().putInt(byteCount).putInt((int) versionCrc.getValue());
    sorter.add(cursor.modRevision(), cursor.modSub(), digest.flip());
    return byteCount;
  }

  /** Appends the collected entries in revision order. Call it at most once. */
  void appendCollected() {
    flush();
    for (RevisionSorter.Cursor cursor = sorter.cursor(); cursor.next(); ) {
      ByteBuffer body = cursor.body();
      int byteCount = body.getInt();
      chain.append(body.getInt(), byteCount);
    }
  }

  /** Returns the CRC of everything appended so far. */
  int value() {
    flush();
    return chain.value();
  }

  private void flush() {
    hashBlock();
    chain.append((int) pending.getValue(), pendingBytes);
    pending.reset();
    pendingBytes = 0;
  }

  private void hashBlock() {
    pending.update(block.flip());
    block.clear();
  }

  @Override
  public void close() {
    sorter.close();
  }
}
