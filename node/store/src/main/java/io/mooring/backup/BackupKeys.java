package io.mooring.backup;

import com.google.protobuf.ByteString;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.backup.bolt.BoltReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads keys directly from a backup, without loading it into a store. */
public final class BackupKeys {

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private BackupKeys() {}

  /**
   * Returns the keys that exist at the backup's last revision, in key order. They must fit in the
   * heap.
   *
   * @param keyFilter selects the keys to return
   * @throws IOException if the file is unreadable or corrupt, or was written by a newer etcd
   */
  public static Collection<KeyValue> read(Path file, Predicate<ByteString> keyFilter)
      throws IOException {
    checkFile(file);
    return new Pass(keyFilter, Long.MAX_VALUE).read(file).values();
  }

  /**
   * Visits the keys that exist at the backup's last revision, in key order, even if they do not all
   * fit in the heap.
   *
   * @param maxHeapBytes the memory limit. The file is read once for each batch of keys of this size
   */
  public static void forEach(Path file, long maxHeapBytes, Consumer<KeyValue> visitor)
      throws IOException {
    checkFile(file);
    for (ByteString next = ByteString.EMPTY; next != null; ) {
      ByteString from = next;
      Pass pass = new Pass(key -> ORDER.compare(key, from) >= 0, maxHeapBytes);
      pass.read(file).values().forEach(visitor);
      next = pass.end;
    }
  }

  private static void checkFile(Path file) throws IOException {
    BackupFile.checkIsBackup(file);
    BackupFile.checkHash(file, BackupFile.digest(file));
  }

  /**
   * One pass over the file. It keeps the lowest matching keys that fit in memory, and always at
   * least one.
   */
  private static final class Pass {
    private static final int ENTRY_OVERHEAD_BYTES = 200;

    private final NavigableMap<ByteString, KeyValue> keys = new TreeMap<>(ORDER);
    private final Predicate<ByteString> keyFilter;
    private long freeBytes;

    /**
     * The lowest key that did not fit. It only decreases, so no change to a retained key has been
     * skipped.
     */
    private @Nullable ByteString end;

    Pass(Predicate<ByteString> keyFilter, long maxHeapBytes) {
      this.keyFilter = keyFilter;
      this.freeBytes = maxHeapBytes;
    }

    Map<ByteString, KeyValue> read(Path file) throws IOException {
      try (BoltReader database = BoltReader.open(file)) {
        BackupMetadata.read(database).checkReadable();
        // The bucket is in revision order, so the last change to a key wins.
        database.read("key", (revision, value) -> applyChange(StoredRevision.of(revision), value));
      }
      return keys;
    }

    private void applyChange(StoredRevision revision, ByteBuffer value) throws IOException {
      if (revision.tombstone()) {
        freeBytes +=
            bytesOf(keys.remove(ByteString.copyFrom(KeyValues.deletedKey(revision, value))));
        return;
      }
      KeyValue version = KeyValues.parse(revision, value);
      ByteString key = version.getKey();
      if (keyFilter.test(key) && (end == null || ORDER.compare(key, end) < 0)) {
        freeBytes += bytesOf(keys.put(key, version)) - bytesOf(version);
      }
      while (freeBytes < 0 && keys.size() > 1) {
        end = keys.lastKey();
        freeBytes += bytesOf(keys.remove(end));
      }
    }

    private static long bytesOf(@Nullable KeyValue entry) {
      return entry == null ? 0 : ENTRY_OVERHEAD_BYTES + (long) entry.getSerializedSize();
    }
  }
}
