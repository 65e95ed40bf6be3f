package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.mvcc.KeyRange;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/**
 * Lists one level of the key space as a tree, with slashes separating folder names. The scan seeks
 * past each folder and gets its size from the engine's range counts, so the cost depends on the
 * number of rows returned rather than on the number of keys under them.
 */
final class KeyTree {

  private static final int MAX_ROWS = 200;

  private final ReadableKeys keys;
  private final ByteString prefix;
  private final long revision;
  private final KeyRows rows = new KeyRows(MAX_ROWS);
  private boolean advanced;

  /** The next key to examine; null past the end of the key space. */
  private byte @Nullable [] position;

  private KeyTree(ReadableKeys keys, ByteString prefix, ByteString from, long revision) {
    this.keys = keys;
    this.prefix = prefix;
    this.revision = revision;
    this.position = from.toByteArray();
  }

  /**
   * Lists the keys and folders directly under a prefix. Folder rows have a {@code count} field.
   *
   * @param from empty, or the {@code next} field of the previous response
   */
  static JsonObject listLevel(
      ReadableKeys keys, ByteString prefix, ByteString from, long revision) {
    KeyTree tree = new KeyTree(keys, prefix, from, revision);
    ByteString next = tree.scan();
    JsonObject level = new JsonObject().put("rows", tree.rows.json());
    return next == null ? level : level.put("next", KeyRows.base64(next));
  }

  /** Returns the key at which the next request continues, or null at the end. */
  private @Nullable ByteString scan() {
    for (KeyRange subrange : keys.readableRanges(KeyRange.ofPrefix(prefix))) {
      while (position != null && KeyRange.compareEnds(position, subrange.to()) < 0) {
        byte[] from =
            KeyRange.compareEnds(position, subrange.from()) > 0 ? position : subrange.from();
        ByteString next = scanToFolder(from, subrange.to());
        if (next != null) {
          return next;
        }
      }
    }
    return null;
  }

  /**
   * Adds rows up to and including the first folder. Returns the key to continue from if the
   * response is full or time is up, and otherwise null.
   */
  private @Nullable ByteString scanToFolder(byte[] from, byte @Nullable [] to) {
    try (VersionCursor cursor = keys.snapshot().range(from, to, revision)) {
      for (VersionCursor.Step step; (step = cursor.step()) != VersionCursor.Step.END; ) {
        ByteString key = ByteString.copyFrom(cursor.key());
        if (rows.isFull() || (advanced && keys.isOutOfTime())) {
          return key;
        }
        advanced = true;
        if (step == VersionCursor.Step.ABSENT) {
          continue;
        }
        ByteString folder = folderOf(key);
        if (folder != null) {
          KeyRange folderRange = KeyRange.ofPrefix(folder);
          rows.add(folder).put("count", keys.count(folderRange, revision));
          position = folderRange.to();
          return null;
        }
        rows.add(key).put("leased", cursor.leaseId() != 0);
      }
    }
    position = to;
    return null;
  }

  private @Nullable ByteString folderOf(ByteString key) {
    for (int i = prefix.size(); i < key.size(); i++) {
      if (key.byteAt(i) == '/') {
        return key.substring(0, i + 1);
      }
    }
    return null;
  }
}
