package io.mooring.api.error;

import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Redacts secrets from user input before it is echoed in an error, the server log or a report.
 * Input that may be malformed goes through {@link #safePrefix}, which keeps only what it recognizes
 * as harmless.
 */
public final class Secrets {

  /** The placeholder for a redacted secret. */
  public static final String HIDDEN = "...";

  private static final String SECRET_NAME =
      "(?:password|passwd|passphrase|secret|credentials?"
          + "|(?<!auth[-_])token|(?:secret|access|api)[-_.]?key)";

  /**
   * Matches the text that precedes a secret. This includes the PEM header, because users often pass
   * a key's contents instead of its path.
   */
  private static final Pattern BEFORE_SECRET =
      Pattern.compile("(?i)" + SECRET_NAME + " ?=|-user=[^:]{0,256}+:|-----BEGIN ");

  private static final Pattern SECRET_OPTION = Pattern.compile("(?i)-[\\w.-]*" + SECRET_NAME);
  private static final Pattern USER_OPTION = Pattern.compile("-[\\w-]*user");
  private static final Pattern BEFORE_CREDENTIALS =
      Pattern.compile("(?:[\\w.-]++=){0,3}+[\\w+.-]++://");

  /** A space or semicolon between URLs, where a comma was meant. */
  private static final String BEFORE_NEXT_URL = "[ ;]++(?=(?:[\\w.-]++=)?https?://)";

  /**
   * Matches words, paths, addresses and lists of them. Any other separator may introduce a secret.
   */
  private static final Pattern PLAIN =
      Pattern.compile(
          "(?:, *+|\\[[\\p{XDigit}:.]++]|[\\p{L}\\p{N}]{1,64}+(?![\\p{L}\\p{N}])|[_./\\\\*+~$(){}-]"
              + "|://|::(?=\\p{XDigit}{0,4}+(?:[/,]|\\z))|=(?=(?:https?|unixs?)://)"
              + ("|:\\d{1,5}+(?=[/,]|\\z|" + BEFORE_NEXT_URL + ")|" + BEFORE_NEXT_URL)
              + ")*+");

  /** Matches text that contains no flag, assignment, credentials or key. */
  private static final Pattern SINGLE_VALUE =
      Pattern.compile(
          "(?!-\\D|.*(?: -\\S|---|BEGIN |\\p{Alnum}{65}))(?:[A-Za-z]:[\\\\/])?[^:=\\p{C}]*+");

  private static final Pattern ABSOLUTE = Pattern.compile("/|[A-Za-z]:[\\\\/]");

  private Secrets() {}

  /**
   * Returns the leading part of {@code text} that consists of words, paths and addresses.
   * Everything after the first other separator, such as a colon, an equals sign or a space, is
   * replaced with {@link #HIDDEN}.
   */
  public static String safePrefix(String text) {
    if (ABSOLUTE.matcher(text).lookingAt() && SINGLE_VALUE.matcher(text).matches()) {
      return text;
    }
    // Without a colon there are no credentials, so an @ is part of a name.
    Matcher plain = PLAIN.matcher(text.contains(":") ? text : text.replace('@', '.'));
    int end = plain.lookingAt() ? plain.end() : 0;
    if (end == text.length()) {
      return text;
    }
    if (text.indexOf('@') >= 0) {
      // Credentials precede the @ and may look like a host and a port.
      int scheme = text.indexOf("://");
      return text.substring(0, scheme >= 0 && scheme < end ? scheme + 3 : 0) + HIDDEN;
    }
    boolean endsAtSeparator = ":= ".indexOf(text.charAt(end)) >= 0;
    return text.substring(0, endsAtSeparator ? end + 1 : end) + HIDDEN;
  }

  /**
   * Returns a path, number or duration in full, with any spaces and punctuation. If the text looks
   * like a flag, an assignment, credentials or a key instead, returns its {@link #safePrefix}.
   */
  public static String singleValue(String text) {
    return SINGLE_VALUE.matcher(text).matches() ? text : safePrefix(text);
  }

  /**
   * Redacts URL credentials, keys, and everything after a name such as "password=". Use this for
   * valid options that a report must show in full; errors use {@link #safePrefix}.
   */
  public static String hide(String value) {
    Matcher secret = BEFORE_SECRET.matcher(value);
    int end = secret.find() ? secret.end() : value.length();
    String rest = end < value.length() ? HIDDEN : "";
    int at = value.lastIndexOf('@');
    if (value.lastIndexOf(':', Math.min(at, end - 2)) < 0) {
      return value.substring(0, end) + rest;
    }
    // A password may contain any character, so the credentials extend to the last @.
    Matcher scheme = BEFORE_CREDENTIALS.matcher(value).region(0, end);
    return (scheme.lookingAt() ? scheme.group() : "")
        + HIDDEN
        + (at < end ? value.substring(at, end) + rest : "");
  }

  /** Joins the arguments of a command line, with secrets redacted. */
  public static String hideInCommand(List<String> words) {
    StringJoiner line = new StringJoiner(" ");
    String previous = "";
    for (String word : words) {
      if (SECRET_OPTION.matcher(previous).matches()) {
        line.add(HIDDEN);
      } else {
        line.add(
            USER_OPTION.matcher(previous).matches()
                ? word.replaceFirst("(?s):.*", ":" + HIDDEN)
                : hide(word));
      }
      previous = word;
    }
    return line.toString();
  }

  /**
   * Returns whether a command line has a user or secret option. If so, a stray argument may be a
   * password, or the part of a password that follows a space.
   */
  public static boolean hasCredentialOption(List<String> words) {
    return words.stream()
        .map(word -> word.split("=", 2)[0])
        .anyMatch(
            name -> SECRET_OPTION.matcher(name).matches() || USER_OPTION.matcher(name).matches());
  }

  /** Redacts PEM keys and URL credentials from a message and keeps the surrounding text. */
  public static String hideInMessage(String message) {
    return message
        .replaceAll("-----BEGIN [^:\"]*+", "-----BEGIN " + HIDDEN)
        .replaceAll("://(?!USER:PASSWORD@)[^\\s/@:]*+:\\S{0,1024}@", "://" + HIDDEN + "@");
  }
}
