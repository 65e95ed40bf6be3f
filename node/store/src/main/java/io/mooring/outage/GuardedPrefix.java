package io.mooring.outage;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A key prefix with its own expiry guard threshold, such as the prefix of one service.
 *
 * @param parts the nonempty text before each wildcard, or the whole prefix if it has no wildcard
 * @param eachDirectory whether a wildcard follows each part. A wildcard matches one directory name,
 *     and each match is a separate group
 * @param percent the percentage of a group's keys that may be lost at the same time, from 1 to 99
 * @param instancesOnly whether it guards only leases that hold nothing but the registry's own
 *     instances and TTL checks. Other applications may use the same directories
 */
public record GuardedPrefix(
    List<ByteString> parts, boolean eachDirectory, int percent, boolean instancesOnly) {

  /** The default rules, for the instances and the TTL checks of each service in every namespace. */
  public static final List<GuardedPrefix> INSTANCES =
      Stream.of(
              "/services/*",
              "/mooring/registry/alive/*",
              "/namespaces/*/services/*",
              "/namespaces/*/mooring/registry/alive/*")
          .map(pattern -> of(pattern, 50, true))
          .toList();

  private static final Pattern TEXT =
      Pattern.compile("(?<pattern>[^*]+(?:(?:\\*/[^*]*)*\\*)?)=(?<percent>[1-9][0-9]?)");

  /** Creates a prefix with no wildcard, or with a single one at the end. */
  public GuardedPrefix(ByteString prefix, boolean eachDirectory, int percent) {
    this(List.of(prefix), eachDirectory, percent, false);
  }

  /**
   * Parses {@code /services/pay/=30}, or {@code /services/*=50} for one group per directory. A
   * prefix that ends with a wildcard may contain additional ones, each followed by a slash.
   *
   * @return null if the text is malformed
   */
  public static @Nullable GuardedPrefix parse(String text) {
    Matcher found = TEXT.matcher(text);
    if (!found.matches()) {
      return null;
    }
    return of(found.group("pattern"), Integer.parseInt(found.group("percent")), false);
  }

  private static GuardedPrefix of(String pattern, int percent, boolean instancesOnly) {
    return new GuardedPrefix(
        Stream.of(pattern.split("\\*")).map(ByteString::copyFromUtf8).toList(),
        pattern.endsWith("*"),
        percent,
        instancesOnly);
  }

  /** Returns the rules for a key. Any configured prefix that matches replaces the default rule. */
  public static List<GuardedPrefix> matching(List<GuardedPrefix> rules, ByteString key) {
    List<GuardedPrefix> all = rules.stream().filter(rule -> rule.groupOf(key) != null).toList();
    List<GuardedPrefix> configured = all.stream().filter(rule -> !rule.instancesOnly).toList();
    return configured.isEmpty() ? all : configured;
  }

  /** Formats this prefix in the syntax that {@link #parse} accepts. */
  public String text() {
    String pattern = parts.stream().map(ByteString::toStringUtf8).collect(Collectors.joining("*"));
    return pattern + (eachDirectory ? "*=" : "=") + percent;
  }

  /**
   * Returns the prefix of the group that a key belongs to.
   *
   * @return null if the key does not match, or if each directory is a group and the key is not
   *     inside one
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
