package io.mooring.lease;

import com.google.protobuf.ByteString;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A prefix whose keys have a share of their own in the expiry guard, such as those of one service.
 *
 * @param prefix not empty
 * @param eachDirectory whether each directory directly below the prefix has that share by itself
 * @param percent share of the keys that may be lost together, 1 to 99
 */
public record GuardedPrefix(ByteString prefix, boolean eachDirectory, int percent) {

  private static final Pattern TEXT = Pattern.compile("([^*]+)(\\*)?=([1-9][0-9]?)");

  /**
   * Reads {@code /services/pay/=30}, or {@code /services/*=50} for each directory.
   *
   * @return null if the text has another form
   */
  public static @Nullable GuardedPrefix parse(String text) {
    Matcher parts = TEXT.matcher(text);
    return parts.matches()
        ? new GuardedPrefix(
            ByteString.copyFromUtf8(parts.group(1)),
            parts.group(2) != null,
            Integer.parseInt(parts.group(3)))
        : null;
  }

  /**
   * Returns the prefix of the keys that are counted together with a key.
   *
   * @return null if the key has another prefix, or if directories are guarded and it is in none
   */
  public @Nullable ByteString groupOf(ByteString key) {
    if (!key.startsWith(prefix)) {
      return null;
    }
    if (!eachDirectory) {
      return prefix;
    }
    for (int i = prefix.size(); i < key.size(); i++) {
      if (key.byteAt(i) == '/') {
        return key.substring(0, i + 1);
      }
    }
    return null;
  }
}
