package io.mooring.backup;

import io.mooring.api.storage.RevisionGaps;
import io.mooring.backup.bolt.BoltReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import java.util.zip.CRC32C;

/**
 * The status of a backup, with the same values as {@code etcdutl snapshot status}.
 *
 * @param hash the CRC-32C of all bucket names, keys and values, in order
 * @param revision the revision of the last stored change, or 0 if there is none
 * @param totalKey the number of keys that exist at that revision. It is computed without tracking
 *     individual keys, so it may be slightly low if etcd was removing compacted revisions when the
 *     backup was taken
 * @param totalSize the database size in bytes
 * @param version etcd's storage version; empty before 3.6
 */
public record BackupStatus(int hash, long revision, long totalKey, long totalSize, String version) {

  private static final long UNIT = 1000;

  /** Reads the status, validating the whole file in the process. */
  public static BackupStatus read(Path file) throws IOException {
    BackupFile.checkIsBackup(file);
    try (BoltReader database = BoltReader.open(file)) {
      BackupMetadata metadata = BackupMetadata.read(database);
      LiveKeyCounter count = new LiveKeyCounter(metadata.finishedCompaction(), metadata.gaps());
      CRC32C crc = new CRC32C();
      for (String bucket : database.buckets()) {
        crc.update(bucket.getBytes(StandardCharsets.UTF_8));
        boolean isKeyBucket = bucket.equals("key");
        database.read(
            bucket,
            (key, value) -> {
              if (isKeyBucket) {
                count.add(StoredRevision.of(key), value);
              }
              crc.update(key);
              crc.update(value);
            });
      }
      return new BackupStatus(
          (int) crc.getValue(),
          Math.max(count.revision, count.gaps.lastResumed()),
          count.liveKeys,
          database.byteCount(),
          metadata.storageVersion());
    }
  }

  /**
   * Returns the revision that the store had when a backup was taken, validating the whole file in
   * the process. It exceeds the {@link #revision} of the last stored change if the store has never
   * been written to, or if a compaction has removed that change.
   */
  public static long readStoreRevision(Path file) throws IOException {
    long lastChange = read(file).revision;
    try (BoltReader database = BoltReader.open(file)) {
      return Math.max(1, Math.max(lastChange, BackupMetadata.read(database).compactRevision()));
    }
  }

  /** Formats the status as a single line, like etcdutl. */
  public String simple() {
    return String.format(
        Locale.ROOT, "%x, %d, %d, %s, %s", hash, revision, totalKey, formatSize(), version);
  }

  /** Formats the status as JSON, like etcdutl. */
  public String json() {
    return "{\"hash\":%s,\"revision\":%s,\"totalKey\":%s,\"totalSize\":%s,\"version\":\"%s\"}"
        .formatted(Integer.toUnsignedLong(hash), revision, totalKey, totalSize, version);
  }

  /** Formats the status as a table. */
  public String table() {
    String[] names = {"HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE", "VERSION"};
    String[] values = {
      Integer.toHexString(hash), "" + revision, "" + totalKey, formatSize(), version
    };
    StringBuilder rule = new StringBuilder();
    StringBuilder head = new StringBuilder("│");
    StringBuilder row = new StringBuilder("│");
    for (int i = 0; i < names.length; i++) {
      int width = Math.max(names[i].length(), values[i].length());
      rule.append(i == 0 ? "" : "┼").append("─".repeat(width + 2));
      head.append(" %s │".formatted(centered(names[i], width)));
      row.append(String.format(Locale.ROOT, " %" + width + "s │", values[i]));
    }
    String top = "┌" + rule.toString().replace('┼', '┬') + "┐";
    String bottom = "└" + rule.toString().replace('┼', '┴') + "┘";
    return String.join("\n", top, head, "├" + rule + "┤", row, bottom);
  }

  private static String centered(String text, int width) {
    int left = (width - text.length()) / 2;
    return " ".repeat(left) + text + " ".repeat(width - text.length() - left);
  }

  /**
   * Formats the size in SI units (powers of 1000), with one decimal below 10, such as {@code 20 kB}
   * or {@code 1.6 MB}.
   */
  private String formatSize() {
    String[] units = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};
    double value = totalSize;
    int unit = 0;
    while (value >= UNIT) {
      value /= UNIT;
      unit++;
    }
    double rounded = Math.floor(value * 10 + 0.5) / 10;
    if (unit > 0 && rounded < 10) {
      return String.format(Locale.ROOT, "%.1f %s", rounded, units[unit]);
    }
    // Go's formatter rounds half to even, whereas Java's rounds half up.
    return (long) Math.rint(rounded) + " " + units[unit];
  }

  /**
   * Counts the keys that exist at the last revision. A key created after the last compaction starts
   * with version 1. A key that existed at the time of that compaction has exactly one version left
   * at or below the compact revision.
   */
  private static final class LiveKeyCounter {
    private final long compactRevision;
    private RevisionGaps gaps;
    private long revision;
    private long liveKeys;

    LiveKeyCounter(long compactRevision, RevisionGaps gaps) {
      this.gaps = gaps;
      this.compactRevision = compactRevision;
    }

    void add(StoredRevision at, ByteBuffer value) throws IOException {
      revision = at.main();
      gaps = BackupMetadata.withoutUsed(gaps, revision);
      if (at.tombstone()) {
        liveKeys -= at.main() > compactRevision ? 1 : 0;
      } else if (at.main() <= compactRevision || KeyValues.parse(at, value).getVersion() == 1) {
        liveKeys++;
      }
    }
  }
}
