package io.mooring.backup;

import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.util.Buffers;
import io.mooring.backup.bolt.BoltReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The scalar values in etcd's {@code meta} bucket.
 *
 * @param finishedCompaction the last compaction that has finished removing its revisions, or -1 for
 *     none
 * @param compactRevision the last compaction, finished or not, or -1 for none
 * @param storageVersion empty before etcd 3.6
 * @param gaps as recorded by Mooring. An etcd that was restored from its backup keeps this entry,
 *     but may have used the revisions since
 */
record BackupMetadata(
    long finishedCompaction, long compactRevision, String storageVersion, RevisionGaps gaps) {

  static final String GAPS_KEY = "mooringRevisionGaps";

  private static final int NEWEST_MAJOR = 3;
  private static final int NEWEST_MINOR = 7;

  static BackupMetadata read(BoltReader database) throws IOException {
    Map<String, byte[]> values = new HashMap<>();
    database.read("meta", (key, value) -> values.put(text(key), Buffers.toArray(value)));
    long finished = revision(values.get("finishedCompactRev"));
    long scheduled = revision(values.get("scheduledCompactRev"));
    byte[] version = values.getOrDefault("storageVersion", new byte[0]);
    return new BackupMetadata(
        finished,
        Math.max(finished, scheduled),
        new String(version, StandardCharsets.UTF_8),
        RevisionGaps.decode(values.get(GAPS_KEY)));
  }

  /**
   * Rejects a database from a newer etcd, whose buckets may have semantics that this release does
   * not know.
   */
  void checkReadable() throws IOException {
    String[] parts = storageVersion.split("\\.", -1);
    if (storageVersion.isEmpty()) {
      return;
    }
    if (parts.length < 2 || !parts[0].matches("[0-9]{1,4}") || !parts[1].matches("[0-9]{1,4}")) {
      throw BoltReader.corrupt("invalid storage version in bucket meta");
    }
    int version = Integer.parseInt(parts[0]) * 10_000 + Integer.parseInt(parts[1]);
    if (version > NEWEST_MAJOR * 10_000 + NEWEST_MINOR) {
      throw new IOException(
          "written by etcd with storage version %s, but Mooring supports only up to %s.%s"
              .formatted(storageVersion, NEWEST_MAJOR, NEWEST_MINOR));
    }
  }

  /** Returns the recorded gaps that a revision with a change does not contradict. */
  static RevisionGaps withoutUsed(RevisionGaps gaps, long revision) {
    return gaps.count(revision - 1, revision) == 1
        ? gaps
        : new RevisionGaps(
            gaps.gaps().stream()
                .filter(gap -> revision <= gap.after() || revision > gap.resumed())
                .toList());
  }

  static String text(ByteBuffer source) {
    return new String(Buffers.toArray(source), StandardCharsets.UTF_8);
  }

  private static long revision(byte @Nullable [] value) throws IOException {
    return value == null ? -1 : StoredRevision.ofCompaction(ByteBuffer.wrap(value));
  }
}
