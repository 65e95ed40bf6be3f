package io.mooring.net.tls;

import io.mooring.api.error.Secrets;

/** A file for TLS cannot be used. */
public final class TlsException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String setting;
  private final String value;
  private final String rule;

  /**
   * Creates the exception.
   *
   * @param setting the flag that names the file
   * @param value the value of the flag
   * @param rule the rule that the file breaks, on one line
   */
  TlsException(String setting, String value, String rule) {
    super(setting + ": " + Secrets.singleValue(value) + ": " + rule, null, false, false);
    this.setting = setting;
    this.value = value;
    this.rule = rule;
  }

  /** The flag that names the file. */
  public String setting() {
    return setting;
  }

  /** The value of the flag. */
  public String value() {
    return value;
  }

  /** The rule that the file breaks. */
  public String rule() {
    return rule;
  }
}
