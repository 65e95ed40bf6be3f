package io.mooring.config;

import io.mooring.api.error.Secrets;
import java.util.Locale;

/** An invalid setting. The process prints the single-line message and exits. */
public final class ConfigException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private static final int MAX_QUOTED_LENGTH = 120;

  private final int exitCode;

  private ConfigException(String message, int exitCode) {
    super(message, null, false, false);
    this.exitCode = exitCode;
  }

  /** Returns an exception for a value that violates a rule. Exit code 1. */
  public static ConfigException invalidValue(String key, String value, String rule) {
    return invalidRedactedValue(key, Secrets.safePrefix(value), rule);
  }

  /** Like {@link #invalidValue}, for the path of an unusable file. */
  public static ConfigException invalidFile(String key, String path, String rule) {
    return invalidRedactedValue(key, Secrets.singleValue(path), rule);
  }

  /** Like {@link #invalidValue}, for a value already redacted by {@link Setting#printable}. */
  static ConfigException invalidRedactedValue(String key, String printable, String rule) {
    return new ConfigException(key + ": " + escape(printable) + ": " + rule, 1);
  }

  /** Returns an exception for any other configuration error. Exit code 1. */
  public static ConfigException of(String message) {
    return new ConfigException(message, 1);
  }

  /** Returns an exception for a command line that cannot be parsed. Exit code 2, as in etcd. */
  public static ConfigException usage(String message) {
    return new ConfigException(message, 2);
  }

  /**
   * Describes an unexpected command-line argument. An argument next to credentials is not shown,
   * because it may be a password.
   */
  public static String unexpectedArgument(String word, boolean nextToCredentials) {
    return nextToCredentials
        ? "unexpected argument (not shown because it may be a password)"
        : "unexpected argument " + quote(word) + PastedText.hint(word);
  }

  /** Returns the process exit code. */
  public int exitCode() {
    return exitCode;
  }

  /** Quotes user input for a one-line message, truncated before anything that may be a secret. */
  public static String quote(String typed) {
    return escape(Secrets.safePrefix(typed));
  }

  private static String escape(String text) {
    StringBuilder out = new StringBuilder("\"");
    int length = Math.min(text.length(), MAX_QUOTED_LENGTH);
    for (int i = 0; i < length; i++) {
      char c = text.charAt(i);
      if (c == '"' || c == '\\') {
        out.append('\\').append(c);
      } else if (Character.isISOControl(c)) {
        out.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
      } else {
        out.append(c);
      }
    }
    return out.append(text.length() > length ? "...\"" : "\"").toString();
  }
}
