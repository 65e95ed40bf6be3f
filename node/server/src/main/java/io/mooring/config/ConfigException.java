package io.mooring.config;

import io.mooring.api.error.Secrets;
import java.util.Locale;

/** An invalid setting. The program prints the message, which is a single line, and ends. */
public final class ConfigException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private static final int MAX_QUOTED_LENGTH = 120;

  private final int exitCode;

  private ConfigException(String message, int exitCode) {
    super(message, null, false, false);
    this.exitCode = exitCode;
  }

  /** Returns the exception for a value that breaks a rule. Exit code 1. */
  public static ConfigException rule(String key, String value, String rule) {
    return new ConfigException(key + ": " + quote(value) + ": " + rule, 1);
  }

  /** Returns the exception for any other error in the settings. Exit code 1. */
  public static ConfigException of(String message) {
    return new ConfigException(message, 1);
  }

  /** Returns the exception for a command line that cannot be parsed. Exit code 2, as in etcd. */
  public static ConfigException usage(String message) {
    return new ConfigException(message, 2);
  }

  /** Describes a stray word of a command line, and does not quote one beside a login. */
  public static String unexpectedArgument(String word, boolean besideLogin) {
    return besideLogin
        ? "unexpected argument, which is not shown since it may be a password"
        : "unexpected argument " + quote(Secrets.hideAfterName(word));
  }

  /** The exit code of the process. */
  public int exitCode() {
    return exitCode;
  }

  /**
   * Quotes a text of the user for a message: secrets are hidden, control characters are escaped, so
   * that the message stays on one line, and a very long text is cut.
   */
  public static String quote(String typed) {
    String text = Secrets.hide(typed);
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
