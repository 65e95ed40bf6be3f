package io.mooring.verify;

import io.mooring.api.storage.EngineException;
import org.jspecify.annotations.Nullable;

/**
 * Creates and recognizes proofs of store corruption. Only an {@link EngineException} of kind {@code
 * CORRUPT} is such a proof.
 */
public final class StoreCorruption {

  private StoreCorruption() {}

  /** Returns the proof of corruption in a failure's cause chain, or null if there is none. */
  public static @Nullable EngineException findInCauses(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof EngineException fault && fault.kind() == EngineException.Kind.CORRUPT) {
        return fault;
      }
    }
    return null;
  }

  public static EngineException exception(String finding) {
    return new EngineException(
        EngineException.Kind.CORRUPT, "the store is corrupted: " + finding, null);
  }
}
