package io.mooring.config;

import io.mooring.api.error.Secrets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Applies a flag's {@link Flag.Disclosure} to its value. Even a value that cannot contain a secret
 * may have absorbed another setting through wrong quoting or indentation, so it is truncated where
 * that setting begins.
 */
final class DisplayedValue {

  /**
   * Matches a leading run of auth token options and engine options whose values are never secret.
   */
  private static final Pattern PUBLIC_OPTIONS =
      Pattern.compile(
          "(?i)(?:(?:jwt|(?:sign-method|ttl|pub-key)=[\\w./@-]*+"
              + "|[\\w.-]++=(?:true|false|\\d++ ?[kmgt]ib?)"
              + "|(?:\\w++\\.)?(?:[\\w-]+-bytes|value-layout|compression|background-jobs)=[\\w-]++"
              + ")(?:, *+|\\z))*+");

  /** The start of a flag, a variable or a YAML key, other than a list entry after a comma. */
  private static final Pattern OTHER_SETTING =
      Pattern.compile("^-|\\s-\\S|\\s(?=[\\w.-]++:\\s)|(?<!,)\\s(?=[A-Za-z][\\w.-]*+[:=])");

  /** Marks a pasted key, even if YAML has consumed the start of its header. */
  private static final String PEM_DASHES = "---";

  private DisplayedValue() {}

  static String of(Flag flag, String value) {
    if (value.isEmpty() || value.equals(flag.defaultValue())) {
      return value;
    }
    String text = flag.kind() == Flag.Kind.PAIRS ? value.replace('\n', ',') : value.strip();
    return switch (flag.disclosure()) {
      case NONE -> Secrets.HIDDEN;
      case PLAIN_PART -> Secrets.safePrefix(text);
      case SINGLE_VALUE -> Secrets.singleValue(text);
      case PUBLIC_OPTIONS -> publicOptions(text);
      case ALL ->
          text.contains(PEM_DASHES)
              ? Secrets.safePrefix(text)
              : untilOtherSetting(Secrets.hide(text));
    };
  }

  private static String publicOptions(String text) {
    Matcher options = PUBLIC_OPTIONS.matcher(text);
    int end = options.lookingAt() ? options.end() : 0;
    return text.substring(0, end) + Secrets.safePrefix(text.substring(end));
  }

  private static String untilOtherSetting(String text) {
    Matcher other = OTHER_SETTING.matcher(text);
    if (!other.find()) {
      return text;
    }
    return text.substring(0, other.start()) + Secrets.safePrefix(text.substring(other.start()));
  }
}
