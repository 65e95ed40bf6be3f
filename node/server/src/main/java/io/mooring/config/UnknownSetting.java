package io.mooring.config;

import org.jspecify.annotations.Nullable;

/**
 * A key, variable or option whose name is unknown. A member that ignores it uses a default instead
 * of the value that the operator wrote.
 *
 * @param subject says what is unknown and where it appears
 * @param hint a suffix for messages that says what was probably intended; may be empty
 * @param suggestion the closest known name, which contains no user input; null if none is similar
 */
public record UnknownSetting(String subject, String hint, @Nullable String suggestion) {

  /** Creates an instance whose hint is the suggestion. */
  static UnknownSetting of(String subject, @Nullable String suggestion) {
    return new UnknownSetting(
        subject, suggestion == null ? "" : Suggestions.didYouMean(suggestion), suggestion);
  }

  /**
   * Creates an instance that quotes the name.
   *
   * @param noun the words before the name, such as {@code unknown key}
   */
  static UnknownSetting of(String noun, String written, @Nullable String suggestion) {
    return of(noun + " " + ConfigException.quote(written) + PastedText.hint(written), suggestion);
  }

  /** Returns the message for a member that starts without the setting. */
  public String warning() {
    return subject + " is ignored" + hint;
  }

  /** Returns the error that stops startup. */
  ConfigException rejection() {
    return ConfigException.of(
        subject + hint + " (correct or remove it, or set allow-unknown-settings)");
  }
}
