package io.mooring.check;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client request and its response. Times are in nanoseconds, on one monotonic clock that all
 * clients of a history share.
 *
 * @param client the client's number
 * @param object the register or list; see the package documentation
 * @param kind the requested operation
 * @param mode the required consistency; always {@code LINEARIZABLE} for writes
 * @param value the value to write; null for reads and deletes
 * @param expectedMod the mod revision that a compare-and-set requires; 0 requires the key to be
 *     absent
 * @param callNs the time just before the client sent the request
 * @param returnNs the time just after the call returned; {@link #NEVER} if the outcome is unknown,
 *     because the request may still take effect at any time
 * @param outcome what the client knows about the result
 * @param observed the versions in the response, or null if it reports no state. A read or an
 *     unsuccessful compare-and-set reports the state that it read, a put or delete reports the
 *     previous state, and an append reports the resulting list, with the new element last
 * @param revision the revision in the response header, or 0 if there was no response. For a read at
 *     a past revision, the requested revision
 */
public record Operation(
    int client,
    String object,
    Kind kind,
    Mode mode,
    @Nullable String value,
    long expectedMod,
    long callNs,
    long returnNs,
    Outcome outcome,
    @Nullable List<Version> observed,
    long revision) {

  /** Return time of an operation whose outcome is unknown. */
  public static final long NEVER = Long.MAX_VALUE;

  public enum Kind {
    GET,
    PUT,
    CAS,
    DELETE,
    APPEND
  }

  /** The consistency that a response must have. */
  public enum Mode {
    LINEARIZABLE,
    SERIALIZABLE,
    AT_REVISION
  }

  /** What a client knows about the result of an operation. */
  public enum Outcome {
    /** The store served the read or applied the write. */
    DONE,
    /**
     * The comparison of a compare-and-set failed. The operation then counts as a read of the actual
     * value.
     */
    COMPARE_FAILED,
    /** An error that guarantees that the operation was not applied and never will be. */
    FAILED,
    /**
     * Any other error, or no response. The operation may or may not have been applied, and may
     * still be applied later.
     */
    UNKNOWN
  }

  /** Returns whether the operation may change the store. */
  public boolean isWrite() {
    return kind != Kind.GET;
  }

  /** Returns whether the operation is known to have created a revision. */
  public boolean changedStore() {
    boolean deletedNothing = kind == Kind.DELETE && observed != null && observed.isEmpty();
    return outcome == Outcome.DONE && isWrite() && !deletedNothing;
  }

  /** Returns whether the operation received a response that depends on the state of the store. */
  public boolean hasResult() {
    return outcome == Outcome.DONE || outcome == Outcome.COMPARE_FAILED;
  }

  /**
   * Returns a copy of this write, marked as applied at {@code modRevision} and as having returned
   * at {@code seenNs}.
   */
  Operation asApplied(long modRevision, long seenNs) {
    return new Operation(
        client,
        object,
        kind,
        mode,
        value,
        expectedMod,
        callNs,
        seenNs,
        Outcome.DONE,
        null,
        modRevision);
  }

  /**
   * Returns a one-line description for reports, with times in milliseconds since {@code originNs}.
   */
  public String describe(long originNs) {
    StringBuilder text = new StringBuilder();
    text.append("client ").append(client).append(' ').append(kind).append(' ').append(object);
    if (value != null) {
      text.append('=').append(value);
    }
    if (kind == Kind.CAS) {
      text.append(" if mod=").append(expectedMod);
    }
    if (mode != Mode.LINEARIZABLE) {
      text.append(' ').append(mode);
    }
    text.append(" -> ").append(outcome).append(" rev=").append(revision);
    if (observed != null) {
      text.append(" saw ").append(observed);
    }
    text.append(" [").append(formatMillis(callNs, originNs)).append(", ");
    return text.append(returnNs == NEVER ? "never" : formatMillis(returnNs, originNs))
        .append("] ms")
        .toString();
  }

  private static String formatMillis(long timeNs, long originNs) {
    long micros = (timeNs - originNs) / 1_000;
    return micros / 1_000 + "." + String.valueOf(1_000 + micros % 1_000).substring(1);
  }
}
