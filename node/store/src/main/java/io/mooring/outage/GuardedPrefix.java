package io.mooring.outage;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A prefix whose keys have a share of their own in the expiry guard, such as those of one service.
 *
 * @param parts the texts before its wildcards, none of them empty; or the whole prefix
 * @param eachDirectory whether a wildcard follows each part. It matches the name of one directory,
 *     and each match has the share by itself
 * @param percent share of the keys that may be lost together, 1 to 99
 */
public record GuardedPrefix(List<ByteString> parts, boolean eachDirectory, int percent) {

  private static final Pattern TEXT =
      Pattern.compile("(?<pattern>[^*]+(?:(?:\\*/[^*]*)*\\*)?)=(?<percent>[1-9][0-9]?)");

  /** Creates a prefix with at most one wildcard, at its end. */
  public GuardedPrefix(ByteString prefix, boolean eachDirectory, int percent) {
    this(List.of(prefix), eachDirectory, percent);
  }

  /**
   * Reads {@code /services/pay/=30}, or {@code /services/*=50} for each directory. A prefix that
   * ends with a wildcard may have further ones, each before a slash.
   *
   * @return null if the text has another form
   */
  public static @Nullable GuardedPrefix parse(String text) {
    Matcher found = TEXT.matcher(text);
    if (!found.matches()) {
      return null;
    }
    String pattern = found.group("pattern");
    return new GuardedPrefix(
        Stream.of(pattern.split("\\*")).map(ByteString::copyFromUtf8).toList(),
        pattern.endsWith("*"),
        Integer.parseInt(found.group("percent")));
  }

  /** Returns it in the form that {@link #parse} reads. */
  public String text() {
    String pattern = parts.stream().map(ByteString::toStringUtf8).collect(Collectors.joining("*"));
    return pattern + (eachDirectory ? "*=" : "=") + percent;
  }

  /**
   * Returns the prefix of the keys that are counted together with a key.
   *
   * @return null if the key has another prefix, or if directories are guarded and it is in none
   */
  public @Nullable ByteString groupOf(ByteString key) {
    if (!eachDirectory) {
      return key.startsWith(parts.get(0)) ? parts.get(0) : null;
    }
    int at = 0;
    for (ByteString part : parts) {
      if (!key.substring(at).startsWith(part)) {
        return null;
      }
      at += part.size();
      while (at < key.size() && key.byteAt(at) != '/') {
        at++;
      }
    }
    return at < key.size() ? key.substring(0, at + 1) : null;
  }
}
