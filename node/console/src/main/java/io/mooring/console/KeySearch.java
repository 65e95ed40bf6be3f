package io.mooring.console;

import com.google.protobuf.ByteString;
import io.mooring.api.storage.VersionCursor;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;

/**
 * The keys of a prefix that contain a text, with the beginnings of their values. One request scans
 * for a short time; the browser continues it.
 *
 * @param text empty for all keys; the case of ASCII letters does not matter
 * @param inValues whether a key is also found by its value
 */
record KeySearch(ByteString prefix, ByteString text, boolean inValues) {

  /** The cost of a comparison grows with the length of the text. */
  static final int MAX_TEXT_BYTES = 256;

  private static final int MAX_ROWS = 100;

  /**
   * Scans some keys.
   *
   * @param from empty, or the {@code next} of the previous response
   */
  JsonObject run(ReadableKeys keys, ByteString from, long revision) {
    Rows rows = new Rows(MAX_ROWS);
    JsonObject found = new JsonObject().put("rows", rows.json());
    byte[] wanted = text.toByteArray();
    for (int i = 0; i < wanted.length; i++) {
      wanted[i] = lowerCase(wanted[i]);
    }
    long scanned = 0;
    boolean advanced = false;
    for (KeyRange part : keys.within(prefix, from.toByteArray())) {
      try (VersionCursor cursor = keys.snapshot().range(part.from(), part.to(), revision)) {
        for (VersionCursor.Step step; (step = cursor.step()) != VersionCursor.Step.END; ) {
          if (rows.isFull() || (advanced && keys.outOfTime())) {
            String next = Rows.base64(ByteString.copyFrom(cursor.key()));
            return found.put("scanned", scanned).put("next", next);
          }
          advanced = true;
          if (step == VersionCursor.Step.VERSION) {
            scanned++;
            consider(cursor, wanted, rows);
          }
        }
      }
    }
    return found.put("scanned", scanned);
  }

  private void consider(VersionCursor cursor, byte[] wanted, Rows rows) {
    ByteBuffer key = cursor.key();
    boolean byName = contains(key, wanted);
    if (!byName && !inValues) {
      return;
    }
    ByteString name = ByteString.copyFrom(key);
    ByteString value = KeyValueCodec.parse(cursor.payload()).getValue();
    if (byName || contains(value.asReadOnlyByteBuffer(), wanted)) {
      Rows.describe(rows.add(name), value)
          .put("revision", Long.toString(cursor.modRevision()))
          .put("lease", Long.toString(cursor.leaseId()));
    }
  }

  private static boolean contains(ByteBuffer bytes, byte[] wanted) {
    for (int at = bytes.position(), last = bytes.limit() - wanted.length; at <= last; at++) {
      int same = 0;
      while (same < wanted.length && lowerCase(bytes.get(at + same)) == wanted[same]) {
        same++;
      }
      if (same == wanted.length) {
        return true;
      }
    }
    return false;
  }

  private static byte lowerCase(byte letter) {
    return letter >= 'A' && letter <= 'Z' ? (byte) (letter + 'a' - 'A') : letter;
  }
}
