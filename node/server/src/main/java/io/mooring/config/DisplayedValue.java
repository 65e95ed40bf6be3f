package io.mooring.config;

import io.mooring.api.error.Secrets;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides how much of a setting's value appears in messages and in {@code config show}. It keeps
 * only what it recognizes as harmless, so an unforeseen mistake hides too much instead of leaking.
 */
final class DisplayedValue {

  /** The list entries that are known to contain no secret, by flag. */
  private static final Map<String, String> PUBLIC_ENTRIES =
      Map.of(
          "auth-token", "jwt|(?:sign-method|ttl|pub-key)=[\\w./-]*+",
          "catalogue-prefixes", "[a-z][a-z-]*+=[\\w./-]*+",
          "lease-expiry-guard-prefixes", "[\\w./*-]++=\\d{1,3}",
          "health-check-networks", "[\\p{XDigit}:.]++(?:/\\d{1,3})?",
          "client-cert-allowed-cn", "[\\w.@-]++",
          "peer-cert-allowed-cn", "[\\w.@-]++",
          "feature-gates", "\\w++=(?i:true|false)",
          "engine-option",
              "(?i:[\\w.-]++=(?:true|false|\\d++ ?[kmgt]ib?)|(?:\\w++\\.)?"
                  + "(?:[\\w-]+-bytes|value-layout|compression|background-jobs)=[\\w-]++)",
          "log-rotation-config-json",
              "\\{?\\s*+\"(?:max(?:size|age|backups)|localtime|compress)\":\\s*+[\\w.]++\\s*+}?");

  private DisplayedValue() {}

  static String of(Flag flag, String value) {
    if (value.isEmpty() || value.equals(flag.defaultValue())) {
      return value;
    }
    if (flag.isSecret()) {
      return Secrets.HIDDEN;
    }
    String text = flag.kind() == Flag.Kind.PAIRS ? value.replace('\n', ',') : value.strip();
    String entry = PUBLIC_ENTRIES.get(flag.name());
    int known = 0;
    if (entry != null) {
      Matcher entries = Pattern.compile("(?:(?:" + entry + ")(?:, *+|\\z))*+").matcher(text);
      known = entries.lookingAt() ? entries.end() : 0;
    }
    return text.substring(0, known) + Secrets.plainPart(text.substring(known));
  }
}
