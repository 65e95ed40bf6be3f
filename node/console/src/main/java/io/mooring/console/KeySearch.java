package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.util.Buffers;
import io.mooring.machine.mvcc.KeyRange;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;

/**
 * Searches a prefix for keys that contain a substring, and returns them with value previews. Each
 * request scans for a limited time, and the browser continues with another request.
 *
 * @param text the substring, matched ignoring ASCII case; empty matches all keys
 * @param inValues whether to search values as well as keys
 */
record KeySearch(ByteString prefix, ByteString text, boolean inValues) {

  /** Limits the cost of a comparison, which grows with the length of the search text. */
  static final int MAX_TEXT_BYTES = 256;

  private static final int MAX_ROWS = 100;

  /**
   * Scans the next batch of keys.
   *
   * @param from empty, or the {@code next} field of the previous response
   */
  JsonObject run(ReadableKeys keys, ByteString from, long revision) {
    KeyRows rows = new KeyRows(MAX_ROWS);
    JsonObject found = new JsonObject().put("rows", rows.json());
    byte[] needle = text.toByteArray();
    for (int i = 0; i < needle.length; i++) {
      needle[i] = lowerCase(needle[i]);
    }
    long scanned = 0;
    boolean advanced = false;
    for (KeyRange subrange : keys.readableRanges(prefix, from.toByteArray())) {
      try (VersionCursor cursor = keys.snapshot().range(subrange.from(), subrange.to(), revision)) {
        for (VersionCursor.Step step; (step = cursor.step()) != VersionCursor.Step.END; ) {
          if (rows.isFull() || (advanced && keys.isOutOfTime())) {
            String next = KeyRows.base64(ByteString.copyFrom(cursor.key()));
            return found.put("scanned", scanned).put("next", next);
          }
          advanced = true;
          if (step == VersionCursor.Step.VERSION) {
            scanned++;
            addIfMatches(keys, cursor, needle, rows);
          }
        }
      }
    }
    return found.put("scanned", scanned);
  }

  private void addIfMatches(ReadableKeys keys, VersionCursor cursor, byte[] needle, KeyRows rows) {
    ByteBuffer key = cursor.key();
    boolean keyMatches = contains(key, needle);
    if (!keyMatches && !inValues) {
      return;
    }
    ByteString name = ByteString.copyFrom(key);
    ByteString value = keys.valueOf(Buffers.toArray(cursor.payload()));
    if (keyMatches || contains(value.asReadOnlyByteBuffer(), needle)) {
      KeyRows.putValuePreview(rows.add(name), value)
          .put("revision", Long.toString(cursor.modRevision()))
          .put("lease", Long.toString(cursor.leaseId()));
    }
  }

  private static boolean contains(ByteBuffer bytes, byte[] needle) {
    for (int at = bytes.position(), last = bytes.limit() - needle.length; at <= last; at++) {
      int matchedBytes = 0;
      while (matchedBytes < needle.length
          && lowerCase(bytes.get(at + matchedBytes)) == needle[matchedBytes]) {
        matchedBytes++;
      }
      if (matchedBytes == needle.length) {
        return true;
      }
    }
    return false;
  }

  private static byte lowerCase(byte letter) {
    return letter >= 'A' && letter <= 'Z' ? (byte) (letter + 'a' - 'A') : letter;
  }
}
