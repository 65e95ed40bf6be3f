package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Version;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A write-through cache of the metadata (everything but the value) that a put or delete needs about
 * the version it replaces. A hit saves the apply thread an overlay search and a store read, which
 * together cost as much as the rest of a put.
 *
 * <p>An entry takes the key's length plus about 50 bytes. By default, the cache gets 1/128 of a
 * heap of up to 1 GiB, and 64 MiB of a 4 GiB heap, which is enough for a million 16-byte keys.
 *
 * <p>The cache is a hash table that packs each bucket's entries into a single array. A lookup
 * therefore causes about two CPU cache misses, and an overwrite creates no garbage. A bucket grows
 * up to {@link #MAX_BUCKET_BYTES}, and then evicts its oldest entries.
 *
 * <pre>
 *   bucket  | slots: tag 1, entry length 1 | entries, in the order of their slots | free |
 *   entry   | key length 1 | key | main | main - create | sub | version | lease | payload length
 *           | level | ancestor count | per ancestor: main - its main, its sub and level |
 * </pre>
 *
 * <p>Numbers are varints unless a width in bytes is given. The tag is one byte of the key's hash.
 * An entry length of 0 marks the first free slot.
 *
 * <p>Invariant: an entry describes the newest change of its key, including changes in the open
 * batch, and that change is not a tombstone. The cache is not persisted, so it is empty at startup.
 * Apply thread only.
 */
final class MetadataCache {

  private static final int MIN_BUCKET_BYTES = 64;
  private static final int MAX_BUCKET_BYTES = 1024;

  /** The array header of a bucket, plus the reference to the array. */
  private static final int BUCKET_OVERHEAD_BYTES = 24;

  private static final int BUCKET_BYTES_PER_SLOT = 32;

  private static final int SLOT_BYTES = 2;

  /**
   * Entry lengths are rounded up to a multiple of this, so that most new versions fit in the old
   * version's entry.
   */
  private static final int ALIGNMENT = 4;

  /**
   * An entry's length must fit in one byte. Versions whose keys are too long for that are not
   * cached.
   */
  private static final int MAX_ENTRY_BYTES = 256 - ALIGNMENT;

  private static final int FIXED_VARINTS = 8;
  private static final int NOT_FOUND = -1;

  private final byte[] @Nullable [] buckets;
  private final ByteCursor writer = new ByteCursor();
  private final ByteCursor reader = new ByteCursor();

  /** The offset of the entry that {@link #find} last found. */
  private int foundOffset;

  private long usedBytes;

  MetadataCache(long maxBytes) {
    long count = maxBytes / (MAX_BUCKET_BYTES + BUCKET_OVERHEAD_BYTES);
    buckets = new byte[Math.clamp(count, 1, 1 << 30)][];
  }

  /**
   * Returns the newest version of a key, or null if it is not cached. The row has no payload, and
   * its links contain only what {@link Links#after} needs.
   */
  @Nullable Row get(byte[] key) {
    long hash = hash(key);
    byte[] bucket = buckets[indexOf(hash)];
    if (bucket == null || find(bucket, key, hash) == NOT_FOUND) {
      return null;
    }
    ByteCursor in = reader.beginReading(bucket, foundOffset + 1 + key.length);
    long main = in.getVarint();
    long create = main - in.getVarint();
    int sub = (int) in.getVarint();
    long version = in.getVarint();
    long leaseId = in.getVarint();
    int payloadLength = (int) in.getVarint();
    int level = (int) in.getVarint();
    long[] ancestors = new long[2 * (int) in.getVarint()];
    for (int i = 0; i < ancestors.length; i += 2) {
      ancestors[i] = main - in.getVarint();
      ancestors[i + 1] = in.getVarint();
    }
    Version metadata = new Version(key.clone(), create, main, sub, version, leaseId, null);
    return new Row(metadata, payloadLength, new Links(0, 0, 0, level, ancestors), false);
  }

  /** Records the newest change of a key. */
  void update(Row row) {
    // Don't cache a key that may have a stored tombstone: only the overlay and the store know when
    // it has been removed.
    if (row.tombstone() || row.mayHaveStoredTombstone || !encode(row)) {
      remove(row.key);
      return;
    }
    long hash = hash(row.key);
    int index = indexOf(hash);
    byte[] bucket = buckets[index];
    int slot = bucket == null ? NOT_FOUND : find(bucket, row.key, hash);
    if (bucket != null && slot != NOT_FOUND) {
      if (writer.position <= lengthAt(bucket, slot)) {
        System.arraycopy(writer.bytes, 0, bucket, foundOffset, writer.position);
        return;
      }
      removeSlot(bucket, slot, foundOffset);
    }
    append(index, tagOf(hash));
  }

  void remove(byte[] key) {
    long hash = hash(key);
    int index = indexOf(hash);
    byte[] bucket = buckets[index];
    int slot = bucket == null ? NOT_FOUND : find(bucket, key, hash);
    if (bucket != null && slot != NOT_FOUND) {
      removeSlot(bucket, slot, foundOffset);
      if (lengthAt(bucket, 0) == 0) {
        buckets[index] = null;
        usedBytes -= bucket.length + BUCKET_OVERHEAD_BYTES;
      }
    }
  }

  /**
   * Returns the memory in use. May be called on any thread, but the value may be slightly stale.
   */
  long usedBytes() {
    return usedBytes;
  }

  /**
   * Encodes a row's entry into {@link #writer}, and returns whether it is short enough to cache.
   */
  private boolean encode(Row row) {
    if (row.key.length > MAX_ENTRY_BYTES) {
      return false;
    }
    Links links = row.links();
    int varints = FIXED_VARINTS + links.ancestors.length;
    ByteCursor out =
        writer.beginWriting(1 + MAX_ENTRY_BYTES + varints * ByteCursor.MAX_VARINT_BYTES);
    out.putByte(row.key.length);
    out.putBytes(row.key, row.key.length);
    out.putVarint(row.main);
    out.putVarint(row.main - row.createRevision);
    out.putVarint(row.sub);
    out.putVarint(row.version);
    out.putVarint(row.leaseId);
    out.putVarint(row.payloadLength);
    out.putVarint(links.level);
    out.putVarint(links.ancestors.length / 2);
    for (int i = 0; i < links.ancestors.length; i += 2) {
      out.putVarint(row.main - links.ancestors[i]);
      out.putVarint(links.ancestors[i + 1]);
    }
    return out.position <= MAX_ENTRY_BYTES;
  }

  /** Returns a key's slot and sets {@link #foundOffset}, or returns {@link #NOT_FOUND}. */
  private int find(byte[] bucket, byte[] key, long hash) {
    byte tag = tagOf(hash);
    int offset = slotsEnd(bucket);
    for (int slot = 0; slot < slotsEnd(bucket); slot += SLOT_BYTES) {
      int length = lengthAt(bucket, slot);
      if (length == 0) {
        break;
      }
      if (bucket[slot] == tag && hasKey(bucket, offset, key)) {
        foundOffset = offset;
        return slot;
      }
      offset += length;
    }
    return NOT_FOUND;
  }

  private static boolean hasKey(byte[] bucket, int offset, byte[] key) {
    int keyEnd = offset + 1 + Byte.toUnsignedInt(bucket[offset]);
    return Arrays.equals(bucket, offset + 1, keyEnd, key, 0, key.length);
  }

  /**
   * Appends the entry in {@link #writer} to a bucket, growing the bucket or evicting entries to
   * make room.
   */
  private void append(int index, byte tag) {
    int length = (writer.position + ALIGNMENT - 1) & -ALIGNMENT;
    byte[] bucket = buckets[index];
    if (bucket == null) {
      bucket = new byte[MIN_BUCKET_BYTES];
      buckets[index] = bucket;
      usedBytes += MIN_BUCKET_BYTES + BUCKET_OVERHEAD_BYTES;
    }
    while (true) {
      int slot = 0;
      int offset = slotsEnd(bucket);
      for (; slot < slotsEnd(bucket) && lengthAt(bucket, slot) > 0; slot += SLOT_BYTES) {
        offset += lengthAt(bucket, slot);
      }
      if (slot < slotsEnd(bucket) && offset + length <= bucket.length) {
        bucket[slot] = tag;
        bucket[slot + 1] = (byte) length;
        System.arraycopy(writer.bytes, 0, bucket, offset, writer.position);
        return;
      }
      if (bucket.length < MAX_BUCKET_BYTES) {
        bucket = grow(bucket);
        buckets[index] = bucket;
      } else {
        removeSlot(bucket, 0, slotsEnd(bucket));
      }
    }
  }

  private byte[] grow(byte[] bucket) {
    byte[] larger = new byte[2 * bucket.length];
    int slotsEnd = slotsEnd(bucket);
    System.arraycopy(bucket, 0, larger, 0, slotsEnd);
    System.arraycopy(bucket, slotsEnd, larger, slotsEnd(larger), bucket.length - slotsEnd);
    usedBytes += bucket.length;
    return larger;
  }

  private static void removeSlot(byte[] bucket, int slot, int offset) {
    int next = offset + lengthAt(bucket, slot);
    System.arraycopy(bucket, next, bucket, offset, bucket.length - next);
    int lastSlot = slotsEnd(bucket) - SLOT_BYTES;
    System.arraycopy(bucket, slot + SLOT_BYTES, bucket, slot, lastSlot - slot);
    bucket[lastSlot + 1] = 0;
  }

  private static int slotsEnd(byte[] bucket) {
    return bucket.length / BUCKET_BYTES_PER_SLOT * SLOT_BYTES;
  }

  private static int lengthAt(byte[] bucket, int slot) {
    return Byte.toUnsignedInt(bucket[slot + 1]);
  }

  private int indexOf(long hash) {
    return (int) (((hash >>> Integer.SIZE) * buckets.length) >>> Integer.SIZE);
  }

  private static byte tagOf(long hash) {
    return (byte) (hash >>> (Integer.SIZE - Byte.SIZE));
  }

  /**
   * A weak hash is enough: deliberately colliding keys evict only the entries in their own bucket.
   */
  private static long hash(byte[] key) {
    return Arrays.hashCode(key) * 0x9e3779b97f4a7c15L;
  }
}
