package io.mooring.api.storage.tck;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The expected content of a store after each entry, computed from a seed alone. The child process
 * and the test that checks its store each compute the model independently.
 *
 * <p>Entry i writes main revision i + 1. Payloads are recomputed from their revision instead of
 * being stored. History below the compact revision is dropped, which keeps the model small in long
 * runs.
 */
final class CrashModel {

  private static final int KEYS = 400;
  private static final int ENTRIES_PER_COMPACTION = 500;
  private static final int RETAINED_REVISIONS = 300;

  /** One change: a put, or a tombstone if {@code version} is 0. */
  record Change(long main, int sub, byte[] key, long createRevision, long version, long leaseId) {
    boolean tombstone() {
      return version == 0;
    }
  }

  /** The changes of one entry, in order. */
  record Entry(long index, long main, List<Change> changes, int tableRow, long compactRevision) {}

  private final long seed;
  private final TreeMap<byte[], ArrayList<Change>> versions =
      new TreeMap<>(Arrays::compareUnsigned);
  private final TreeMap<Long, List<Change>> changesByRevision = new TreeMap<>();
  private final long[] tableRows = new long[16];
  private long index;
  private long compactRevision = -1;

  CrashModel(long seed) {
    this.seed = seed;
  }

  /** Returns the index of the last generated entry, or 0 if there is none yet. */
  long index() {
    return index;
  }

  long revision() {
    return index + 1;
  }

  long compactRevision() {
    return compactRevision;
  }

  /**
   * Whether a batch ends with this entry. After a crash, the store must always be at a batch
   * boundary.
   */
  boolean endsBatch(long entryIndex) {
    return mix(seed, entryIndex, 7) % 5 == 0;
  }

  /** Generates the next entry. */
  Entry next() {
    index++;
    long main = index + 1;
    int count = 1 + (int) (mix(seed, index, 1) % 3);
    List<Change> changes = new ArrayList<>(count);
    for (int sub = 0; sub < count; sub++) {
      changes.add(generateChange(main, sub));
    }
    changesByRevision.put(main, changes);
    int row = (int) (mix(seed, index, 2) % tableRows.length);
    tableRows[row] = index;
    if (index % ENTRIES_PER_COMPACTION == 0) {
      compactRevision = Math.max(compactRevision, main - RETAINED_REVISIONS);
      prune();
    }
    return new Entry(index, main, changes, row, compactRevision);
  }

  private Change generateChange(long main, int sub) {
    long randomBits = mix(seed, main, 100 + sub);
    byte[] key = key((int) (randomBits % KEYS));
    ArrayList<Change> chain = versions.computeIfAbsent(key, k -> new ArrayList<>());
    @Nullable Change last = chain.isEmpty() ? null : chain.getLast();
    boolean alive = last != null && !last.tombstone();
    Change change;
    if (alive && randomBits / KEYS % 6 == 0) {
      change = new Change(main, sub, key, 0, 0, 0);
    } else {
      change =
          new Change(
              main,
              sub,
              key,
              alive ? last.createRevision() : main,
              alive ? last.version() + 1 : 1,
              randomBits / KEYS % 4 == 1 ? randomBits >>> 40 : 0);
    }
    chain.add(change);
    return change;
  }

  /** Drops the versions that are no longer visible at any readable revision. */
  private void prune() {
    changesByRevision.headMap(compactRevision, false).clear();
    versions
        .values()
        .removeIf(chain -> {
          int keep = chain.size() - 1;
          while (keep > 0 && chain.get(keep).main() > compactRevision) {
            keep--;
          }
          if (chain.get(keep).tombstone() && chain.get(keep).main() < compactRevision) {
            keep++;
          }
          chain.subList(0, keep).clear();
          return chain.isEmpty();
        });
  }

  /**
   * Returns the version of a key at a revision, or null if the key did not exist then. The revision
   * must not be below the compact revision.
   */
  @Nullable Change versionAt(byte[] key, long atRevision) {
    List<Change> chain = versions.get(key);
    if (chain == null) {
      return null;
    }
    for (int i = chain.size() - 1; i >= 0; i--) {
      if (chain.get(i).main() <= atRevision) {
        return chain.get(i).tombstone() ? null : chain.get(i);
      }
    }
    return null;
  }

  /** The versions of all keys that exist at a revision, in key order. */
  List<Change> aliveAt(long atRevision) {
    List<Change> alive = new ArrayList<>();
    for (byte[] key : versions.keySet()) {
      Change change = versionAt(key, atRevision);
      if (change != null) {
        alive.add(change);
      }
    }
    return alive;
  }

  /** All changes since the compact revision. */
  List<Change> changes() {
    List<Change> all = new ArrayList<>();
    changesByRevision.values().forEach(all::addAll);
    return all;
  }

  /** Returns, for each table row, the index of the entry that last wrote it, or 0 if none has. */
  long[] tableRows() {
    return tableRows.clone();
  }

  /**
   * Returns the key with the given number. The keys are a mix of short and long ones, and some are
   * padded with 0x00 or 0xff.
   */
  private byte[] key(int number) {
    byte[] key = new byte[number % 37 == 0 ? 700 + number : 2 + number % 9];
    Arrays.fill(key, (byte) (number % 3 == 0 ? 0x00 : number % 3 == 1 ? 0xff : 'k'));
    key[0] = (byte) (number >>> 8);
    key[1] = (byte) number;
    return key;
  }

  /** The payload of the put at a revision. */
  byte[] payload(long main, int sub) {
    long randomBits = mix(seed, main, 200 + sub);
    int size =
        randomBits % 200 == 0
            ? 20_000 + (int) (randomBits >>> 8) % 50_000
            : (int) (randomBits >>> 8) % 600;
    byte[] bytes = new byte[Math.abs(size)];
    for (int i = 0; i < bytes.length; i++) {
      if (i % 8 == 0) {
        randomBits = randomBits * 6_364_136_223_846_793_005L + 1_442_695_040_888_963_407L;
      }
      bytes[i] = (byte) (randomBits >>> 8 * (i % 8));
    }
    return bytes;
  }

  /** A non-negative hash. */
  private static long mix(long seed, long index, long salt) {
    long x = seed ^ index * 0x9E3779B97F4A7C15L ^ salt * 0xC2B2AE3D27D4EB4FL;
    x = (x ^ x >>> 30) * 0xBF58476D1CE4E5B9L;
    x = (x ^ x >>> 27) * 0x94D049BB133111EBL;
    return (x ^ x >>> 31) & Long.MAX_VALUE;
  }
}
