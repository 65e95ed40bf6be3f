package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.mvcc.KeyRange;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/**
 * One level of the keys as a tree, in which a slash ends the name of a folder. The scan seeks past
 * each folder and takes its size from the engine's counts, so its cost follows the number of rows,
 * not the number of keys below them.
 */
final class KeyTree {

  private static final int MAX_ROWS = 200;

  private final ReadableKeys keys;
  private final ByteString prefix;
  private final long revision;
  private final Rows rows = new Rows(MAX_ROWS);
  private boolean advanced;

  /** The first key that has not been considered; null after the end of the key space. */
  private byte @Nullable [] position;

  private KeyTree(ReadableKeys keys, ByteString prefix, ByteString from, long revision) {
    this.keys = keys;
    this.prefix = prefix;
    this.revision = revision;
    this.position = from.toByteArray();
  }

  /**
   * Lists the keys and folders directly below a prefix; a folder is a row with a {@code count}.
   *
   * @param from empty, or the {@code next} of the previous response
   */
  static JsonObject level(ReadableKeys keys, ByteString prefix, ByteString from, long revision) {
    KeyTree tree = new KeyTree(keys, prefix, from, revision);
    ByteString next = tree.scan();
    JsonObject level = new JsonObject().put("rows", tree.rows.json());
    return next == null ? level : level.put("next", Rows.base64(next));
  }

  /** Returns the key at which the next request continues, or null at the end. */
  private @Nullable ByteString scan() {
    for (KeyRange part : keys.within(KeyRange.ofPrefix(prefix))) {
      while (position != null && KeyRange.compareEnds(position, part.to()) < 0) {
        byte[] from = KeyRange.compareEnds(position, part.from()) > 0 ? position : part.from();
        ByteString next = scanToFolder(from, part.to());
        if (next != null) {
          return next;
        }
      }
    }
    return null;
  }

  /** Adds keys up to the first folder, inclusive. Returns the next key if the response is full. */
  private @Nullable ByteString scanToFolder(byte[] from, byte @Nullable [] to) {
    try (VersionCursor cursor = keys.snapshot().range(from, to, revision)) {
      for (VersionCursor.Step step; (step = cursor.step()) != VersionCursor.Step.END; ) {
        ByteString key = ByteString.copyFrom(cursor.key());
        if (rows.isFull() || (advanced && keys.outOfTime())) {
          return key;
        }
        advanced = true;
        if (step == VersionCursor.Step.ABSENT) {
          continue;
        }
        ByteString folder = folderOf(key);
        if (folder != null) {
          KeyRange below = KeyRange.ofPrefix(folder);
          rows.add(folder).put("count", keys.count(below, revision));
          position = below.to();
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
