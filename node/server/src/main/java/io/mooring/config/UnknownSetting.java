package io.mooring.config;

import org.jspecify.annotations.Nullable;

/**
 * A key, variable or option that is ignored because nothing has its name. The member starts, as
 * etcd would, but with a default in place of the value that its operator has written.
 *
 * @param warning names its place, and the setting that was meant
 * @param meant the known name, which has no text of the user; null if none is similar
 */
public record UnknownSetting(String warning, @Nullable String meant) {

  /**
   * Describes one.
   *
   * @param subject the beginning of the warning, such as {@code unknown key}
   */
  static UnknownSetting of(String subject, String written, @Nullable String meant) {
    String hint = meant == null ? "" : Nearest.suggest(meant);
    return new UnknownSetting(
        subject
            + " "
            + ConfigException.quote(written)
            + PastedText.hint(written)
            + " is ignored"
            + hint,
        meant);
  }
}
