package io.mooring.base;

/** Thrown when a member fails to start. The server prints the message and exits with code 1. */
public class StartupException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** The message must be a single line that names the setting, file or address at fault. */
  public StartupException(String message) {
    super(message, null, false, false);
  }

  /** Includes a cause whose stack trace the application may want to show. */
  public StartupException(String message, Throwable cause) {
    super(message, cause, false, false);
  }
}
