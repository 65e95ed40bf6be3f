package io.mooring.member;

import io.mooring.api.storage.EngineException;
import io.mooring.damage.Corruption;
import io.mooring.log.LogException;
import org.jspecify.annotations.Nullable;

/**
 * Explains a fatal error for the last line of the server log. A failure that an operator can fix,
 * such as a full disk, is often wrapped in another exception.
 *
 * @param text the reason, and the remedy if there is one
 * @param needsStackTrace whether the stack trace is needed to understand the failure
 */
public record FatalReason(String text, boolean needsStackTrace) {

  /**
   * Returns the reason for a failure.
   *
   * @param where the component that failed
   */
  public static FatalReason of(String where, Throwable thrown) {
    Corruption corruption = Corruption.provenBy(thrown);
    if (corruption != null) {
      return new FatalReason(
          corruption.finding()
              + ". Restart the member; it will repair itself or log instructions. See"
              + " docs/reference/damage.md",
          false);
    }
    for (@Nullable Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      if (cause instanceof EngineException fault) {
        return new FatalReason(
            String.valueOf(fault.getMessage()), fault.kind() != EngineException.Kind.FULL);
      }
      if (cause instanceof ExclusionHandler.ExcludedException excluded) {
        return new FatalReason(String.valueOf(excluded.getMessage()), false);
      }
      if (cause instanceof LogException fault) {
        return new FatalReason(String.valueOf(fault.getMessage()), fault.getCause() == null);
      }
    }
    return new FatalReason("internal error in " + where + ": " + thrown, true);
  }
}
