package io.mooring.log;

import io.mooring.base.IoReason;
import java.io.IOException;
import java.io.Serial;

/**
 * The log is damaged, or the disk has failed. The member stops; operators read the text of this
 * exception.
 */
public final class LogException extends RuntimeException {

  @Serial private static final long serialVersionUID = 1L;

  private LogException(String message, IOException cause) {
    super(message, cause);
  }

  /** A fault that concerns no particular position in a file. */
  public LogException(String message) {
    super(message);
  }

  /** A file operation has failed. */
  static LogException io(String file, String operation, IOException cause) {
    return new LogException(
        "log " + file + ": " + operation + " failed: " + IoReason.of(cause), cause);
  }

  /** A file differs from what was written. */
  static LogException corrupt(String file, long offset, long index, String what) {
    return new LogException(
        "log " + file + " is damaged at offset " + offset + " (index " + index + "): " + what);
  }
}
