package io.mooring.api.storage;

import org.jspecify.annotations.Nullable;

/**
 * A fault of a storage engine. The message names the affected file or directory and says what to
 * do.
 */
public final class EngineException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** The kinds of fault; each calls for a different reaction. */
  public enum Kind {
    /**
     * Stored bytes differ from what was written, or are missing. A member takes this as a proof,
     * and gives up the store.
     */
    CORRUPT,
    /** The operating system reported an error. */
    IO,
    /** The device is full, or a limit of the engine is reached. */
    FULL,
    /** The files were written by another engine or in a newer format. */
    INCOMPATIBLE,
    /** The engine, or something that was opened from it, was used after its close. */
    CLOSED
  }

  private final Kind kind;

  /** The message is shown to operators unchanged. */
  public EngineException(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /** The kind of fault. */
  public Kind kind() {
    return kind;
  }
}
