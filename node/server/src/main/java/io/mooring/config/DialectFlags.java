package io.mooring.config;

import java.util.List;

/**
 * The flags of a compatibility API, discovered by {@link ServiceLoader}. Every API also gets {@code
 * listen-NAME} and {@code NAME-namespace}.
 */
public interface DialectFlags {

  /**
   * A flag named {@code NAME-OPTION}.
   *
   * @param pattern a regular expression that the entire value must match
   * @param rule the error text for a value that does not match
   */
  record Option(
      String name, Flag.Kind kind, String defaultValue, String help, String pattern, String rule) {}

  /** Returns the API's lowercase name, such as {@code eureka}. */
  String name();

  List<Option> options();
}
