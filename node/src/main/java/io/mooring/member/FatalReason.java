package io.mooring.member;

import io.mooring.api.storage.EngineException;
import io.mooring.log.LogException;
import io.mooring.raft.core.LostEntriesException;
import org.jspecify.annotations.Nullable;

/**
 * Why a member cannot go on, for the last line of its log. The failure that an operator can repair,
 * such as a full disk, is often the cause of another exception.
 *
 * @param text the reason and, if there is one, the remedy
 * @param defect whether the stack trace is needed to understand the failure
 */
public record FatalReason(String text, boolean defect) {

  private static final String OWN_DISK_SET_BACK =
      "this member's disk was set back, as to a snapshot or an old copy, or has lost synced writes:"
          + " it lacks entries that it has acknowledged. Do not start it again with this data;"
          + " empty its data directory, and replace the member. See \"A disk that was set back\" in"
          + " docs/reference/membership.md";

  private static final String OTHER_DISK_SET_BACK =
      "the leader lacks committed writes that this member has: the disk of another member was set"
          + " back, as to a snapshot or an old copy, or has lost synced writes. To keep these"
          + " writes and lose the cluster's newer ones, stop all members and run mooring recover on"
          + " this one. To give them up, empty its data directory, and replace the member. See"
          + " \"A disk that was set back\" in docs/reference/membership.md";

  /**
   * Returns the reason of a failure.
   *
   * @param where the component that has failed
   */
  public static FatalReason of(String where, Throwable thrown) {
    for (@Nullable Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      if (cause instanceof EngineException fault) {
        return new FatalReason(
            String.valueOf(fault.getMessage()), fault.kind() != EngineException.Kind.FULL);
      }
      if (cause instanceof Exclusion.ExcludedException excluded) {
        return new FatalReason(String.valueOf(excluded.getMessage()), false);
      }
      if (cause instanceof LostEntriesException lost) {
        String text = lost.isOwnLog() ? OWN_DISK_SET_BACK : OTHER_DISK_SET_BACK;
        return new FatalReason(text + " (" + lost.getMessage() + ")", false);
      }
      if (cause instanceof LogException fault) {
        return new FatalReason(String.valueOf(fault.getMessage()), fault.getCause() == null);
      }
    }
    return new FatalReason("defect in " + where + ": " + thrown, true);
  }
}
