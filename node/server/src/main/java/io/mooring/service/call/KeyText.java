package io.mooring.service.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.mooring.machine.mvcc.KeyRange;
import java.util.Arrays;

/** Formats keys for the server log, on one line and with a bounded length. */
public final class KeyText {

  /** Longer keys are truncated. */
  private static final int MAX_KEY_BYTES = 128;

  private KeyText() {}

  /** Returns a range in a form such as {@code key "/a"} or {@code prefix "/a/"}. */
  public static String describe(KeyRange range) {
    ByteString from = ByteString.copyFrom(range.from());
    byte[] to = range.to();
    if (range.point()) {
      return "key " + quote(from);
    }
    if (Arrays.equals(to, KeyRange.ofPrefix(from).to())) {
      return "prefix " + quote(from);
    }
    return "keys from " + quote(from) + (to == null ? "" : " to " + quote(ByteString.copyFrom(to)));
  }

  /** Returns a key in double quotes, with every byte that is not printable ASCII escaped. */
  public static String quote(ByteString key) {
    return key.size() <= MAX_KEY_BYTES
        ? '"' + TextFormat.escapeBytes(key) + '"'
        : '"' + TextFormat.escapeBytes(key.substring(0, MAX_KEY_BYTES)) + "\"...";
  }
}
