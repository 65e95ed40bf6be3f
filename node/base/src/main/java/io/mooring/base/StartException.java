package io.mooring.base;

/** The start of a member has failed. The program prints the message and ends with exit code 1. */
public class StartException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** The message is one line, and names the setting, file or address that is the reason. */
  public StartException(String message) {
    super(message, null, false, false);
  }

  /** For a reason whose stack trace a program may want to show. */
  public StartException(String message, Throwable cause) {
    super(message, cause, false, false);
  }
}
