package io.mooring.net.tls;

import io.mooring.api.error.Secrets;

/** Thrown when a TLS file is unusable. */
public final class TlsException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String setting;
  private final String value;
  private final String problem;

  /**
   * Creates the exception.
   *
   * @param setting the flag that names the file
   * @param value the flag's value
   * @param problem what is wrong with the file, on one line
   */
  TlsException(String setting, String value, String problem) {
    super(setting + ": " + Secrets.singleValue(value) + ": " + problem, null, false, false);
    this.setting = setting;
    this.value = value;
    this.problem = problem;
  }

  /** Returns the flag that names the file. */
  public String setting() {
    return setting;
  }

  /** Returns the flag's value. */
  public String value() {
    return value;
  }

  /** Returns what is wrong with the file. */
  public String problem() {
    return problem;
  }
}
