package io.mooring.config;

import java.util.List;

/**
 * The flags of another registry's protocol, found by {@link ServiceLoader}. Each also gets {@code
 * listen-NAME} and {@code NAME-namespace}.
 */
public interface DialectFlags {

  /**
   * A flag {@code NAME-OPTION}.
   *
   * @param pattern the whole value must match it
   * @param rule what the refusal of another value says
   */
  record Option(
      String name, Flag.Kind kind, String defaultValue, String help, String pattern, String rule) {}

  /** Returns a word in lower case, such as {@code eureka}. */
  String name();

  List<Option> options();
}
