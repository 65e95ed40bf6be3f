package io.mooring.backup;

import com.google.protobuf.ByteString;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.backup.bolt.BoltReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Reads keys out of a backup, without a store. */
public final class BackupKeys {

  private BackupKeys() {}

  /**
   * Returns the keys that exist at the backup's last revision, in order. They must fit the heap.
   *
   * @param wanted selects keys
   * @throws IOException also when the file is damaged, or of a later etcd
   */
  public static Collection<KeyValue> read(Path file, Predicate<ByteString> wanted)
      throws IOException {
    BackupFile.checkHash(file, BackupFile.digest(file));
    Map<ByteString, KeyValue> keys = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    try (BoltReader database = BoltReader.open(file)) {
      Metadata.read(database).checkReadable();
      // The bucket is in the order of revisions, so the last change of a key wins.
      database.read(
          "key",
          (revision, value) -> {
            StoredRevision at = StoredRevision.of(revision);
            if (at.tombstone()) {
              keys.remove(ByteString.copyFrom(KeyValues.deletedKey(at, value)));
              return;
            }
            KeyValue version = KeyValues.parse(at, value);
            if (wanted.test(version.getKey())) {
              keys.put(version.getKey(), version);
            }
          });
    }
    return keys.values();
  }
}
