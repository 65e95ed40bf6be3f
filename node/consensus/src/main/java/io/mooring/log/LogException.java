package io.mooring.log;

import io.mooring.base.IoReason;
import java.io.IOException;
import java.io.Serial;
import org.jspecify.annotations.Nullable;

/**
 * The log is damaged, or the disk has failed. The member stops; operators read the text of this
 * exception.
 */
public final class LogException extends RuntimeException {

  @Serial private static final long serialVersionUID = 1L;

  private final boolean damage;

  private LogException(String message, @Nullable IOException cause, boolean damage) {
    super(message, cause);
    this.damage = damage;
  }

  /** The log cannot be used, although it may be sound. */
  public LogException(String message) {
    this(message, null, false);
  }

  /** The log lacks something that was written to it. */
  public static LogException damaged(String message) {
    return new LogException(message, null, true);
  }

  /** Whether this proves that the log has lost or changed what was written. */
  public boolean isDamage() {
    return damage;
  }

  /** A file operation has failed. */
  static LogException io(String file, String operation, IOException cause) {
    return new LogException(
        "Raft log " + file + ": " + operation + " failed: " + IoReason.of(cause), cause, false);
  }

  /** A file differs from what was written. */
  static LogException corrupt(String file, long offset, long index, String what) {
    return damaged(
        "Raft log "
            + file
            + " is corrupted at offset "
            + offset
            + " (index "
            + index
            + "): "
            + what);
  }
}
