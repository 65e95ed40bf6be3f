package io.mooring.cli.revert;

import io.mooring.cli.command.SafeText;
import io.mooring.client.Bytes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Shows a change of a value, for the preview of a revert and for the history of a key. */
final class ValueDiff {

  /** Of a longer value, only so much is shown: from shortly before the first difference. */
  private static final int EXCERPT_BYTES = 160;

  private static final int CONTEXT_BYTES = 40;

  private ValueDiff() {}

  /** Returns a line with "-" and one with "+", each after a newline; none for an absent value. */
  static String lines(@Nullable Bytes from, @Nullable Bytes to) {
    int differsAt = from == null || to == null ? 0 : Arrays.mismatch(from.toArray(), to.toArray());
    return (from == null ? "" : "\n  - " + excerpt(from.toArray(), differsAt))
        + (to == null ? "" : "\n  + " + excerpt(to.toArray(), differsAt));
  }

  private static String excerpt(byte[] value, int differsAt) {
    if (value.length <= EXCERPT_BYTES) {
      return SafeText.of(value);
    }
    int from = characterStart(value, Math.max(0, differsAt - CONTEXT_BYTES));
    int to = characterStart(value, Math.min(value.length, from + EXCERPT_BYTES));
    return "%s  (bytes %s to %s of %s)"
        .formatted(SafeText.of(Arrays.copyOfRange(value, from, to)), from, to, value.length);
  }

  /** Steps back over the continuation bytes of UTF-8, of which a character has up to three. */
  private static int characterStart(byte[] value, int offset) {
    int start = offset;
    while (start > Math.max(0, offset - 3)
        && start < value.length
        && (value[start] & 0xc0) == 0x80) {
      start--;
    }
    return start;
  }
}
