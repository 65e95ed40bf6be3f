package io.mooring.verify;

import io.mooring.api.storage.EngineException;
import org.jspecify.annotations.Nullable;

/**
 * Proofs that a store is damaged: an {@link EngineException} of kind {@code CORRUPT}, and no other.
 */
public final class StoreDamage {

  private StoreDamage() {}

  /** Returns the proof of damage among a failure and its causes, or null. */
  public static @Nullable EngineException proofIn(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof EngineException fault && fault.kind() == EngineException.Kind.CORRUPT) {
        return fault;
      }
    }
    return null;
  }

  public static EngineException found(String finding) {
    return new EngineException(
        EngineException.Kind.CORRUPT, "the store is corrupted: " + finding, null);
  }
}
