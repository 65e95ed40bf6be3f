package io.mooring.dialect;

import io.mooring.config.DialectFlags;
import io.mooring.config.Flag;

/**
 * Declares the flags of a compatibility API. Every API also gets {@code listen-NAME} and {@code
 * NAME-namespace}. The API's module must list its subclass in {@code
 * META-INF/services/io.mooring.config.DialectFlags}.
 */
public abstract class Flags implements DialectFlags {

  /**
   * Declares a string flag named {@code NAME-OPTION}.
   *
   * @param pattern a regular expression that the whole value must match
   * @param rule the explanation shown when a value is rejected
   */
  protected static Option text(
      String option, String defaultValue, String help, String pattern, String rule) {
    return new Option(option, Flag.Kind.TEXT, defaultValue, help, pattern, rule);
  }

  /** Like {@link #text}, for a value that must never appear in messages. */
  protected static Option secret(
      String option, String defaultValue, String help, String pattern, String rule) {
    return new Option(option, Flag.Kind.SECRET, defaultValue, help, pattern, rule);
  }
}
