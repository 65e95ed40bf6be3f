package io.mooring.log;

import io.mooring.base.IoReason;
import java.io.IOException;
import java.io.Serial;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the log is corrupt or the disk has failed. The member stops, and the message is shown
 * to operators.
 */
public final class LogException extends RuntimeException {

  @Serial private static final long serialVersionUID = 1L;

  private final boolean corruption;

  private LogException(String message, @Nullable IOException cause, boolean corruption) {
    super(message, cause);
    this.corruption = corruption;
  }

  /** Creates an exception for a log that cannot be used but may be intact. */
  public LogException(String message) {
    this(message, null, false);
  }

  /** Creates an exception for a log that has lost data. */
  public static LogException dataLoss(String message) {
    return new LogException(message, null, true);
  }

  /** Whether this error proves that data written to the log was lost or altered. */
  public boolean isCorruption() {
    return corruption;
  }

  /** Creates an exception for a failed file operation. */
  static LogException io(String file, String operation, IOException cause) {
    return new LogException(
        "Raft log " + file + ": " + operation + " failed: " + IoReason.of(cause), cause, false);
  }

  /** Creates an exception for a file whose content differs from what was written. */
  static LogException corrupt(String file, long offset, long index, String description) {
    return dataLoss(
        "Raft log "
            + file
            + " is corrupted at offset "
            + offset
            + " (index "
            + index
            + "): "
            + description);
  }
}
