package io.mooring.config;

import org.jspecify.annotations.Nullable;

/**
 * A key, variable or option that is ignored because its name is unknown. The member starts, as etcd
 * would, but uses a default instead of the value that the operator wrote.
 *
 * @param warning says where the name appears and which setting was probably intended
 * @param suggestion the closest known name, which contains no user input; null if none is similar
 */
public record UnknownSetting(String warning, @Nullable String suggestion) {

  /**
   * Creates an instance with the standard warning.
   *
   * @param warningPrefix the beginning of the warning, such as {@code unknown key}
   */
  static UnknownSetting of(String warningPrefix, String written, @Nullable String suggestion) {
    String hint = suggestion == null ? "" : Suggestions.didYouMean(suggestion);
    return new UnknownSetting(
        warningPrefix
            + " "
            + ConfigException.quote(written)
            + PastedText.hint(written)
            + " is ignored"
            + hint,
        suggestion);
  }
}
