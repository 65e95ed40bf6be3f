package io.mooring.api.storage;

import org.jspecify.annotations.Nullable;

/**
 * A storage engine failure. The message names the affected file or directory and says what to do.
 */
public final class EngineException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** The kinds of failure, each of which calls for different handling. */
  public enum Kind {
    /**
     * Stored bytes are missing or differ from what was written. A member treats this as proof of
     * corruption and abandons the store.
     */
    CORRUPT,
    /** The operating system reported an error. */
    IO,
    /** The device is full, or an engine limit has been reached. */
    FULL,
    /** The files were written by another engine or in a newer format. */
    INCOMPATIBLE,
    /** The engine, or an object opened from it, was used after it was closed. */
    CLOSED
  }

  private final Kind kind;

  /** Creates an exception whose message is shown to operators unchanged. */
  public EngineException(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /** Returns the kind of failure. */
  public Kind kind() {
    return kind;
  }
}
