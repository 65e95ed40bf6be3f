package io.mooring.cli.revert;

import io.mooring.cli.command.SafeText;
import io.mooring.client.Bytes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Formats a change to a value, for the output of {@code revert} and {@code history}. */
final class ValueDiff {

  /**
   * Longer values are cut to an excerpt of this size, starting shortly before the first difference.
   */
  private static final int EXCERPT_BYTES = 160;

  private static final int CONTEXT_BYTES = 40;

  private ValueDiff() {}

  /**
   * Returns a "-" line for the old value and a "+" line for the new one, each preceded by a
   * newline. The line for a null value is omitted.
   */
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

  /**
   * Moves an offset back to the start of its UTF-8 character, over at most three continuation
   * bytes.
   */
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
