package io.mooring.dialect;

import io.mooring.config.DialectFlags;
import io.mooring.config.Flag;

/**
 * The flags of a dialect. Each dialect also gets {@code listen-NAME} and {@code NAME-namespace}.
 * Its module lists the subclass in {@code META-INF/services/io.mooring.config.DialectFlags}.
 */
public abstract class Flags implements DialectFlags {

  /**
   * Declares a flag {@code NAME-OPTION} with a text.
   *
   * @param pattern the whole value must match it
   * @param rule what the refusal of another value says
   */
  protected static Option text(
      String option, String defaultValue, String help, String pattern, String rule) {
    return new Option(option, Flag.Kind.TEXT, defaultValue, help, pattern, rule);
  }

  /** Like {@link #text}, for a value that no message may show. */
  protected static Option secret(
      String option, String defaultValue, String help, String pattern, String rule) {
    return new Option(option, Flag.Kind.SECRET, defaultValue, help, pattern, rule);
  }
}
