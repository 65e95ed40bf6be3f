package io.mooring.check;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One call of a client and its answer. Times are nanoseconds of one monotonic clock shared by all
 * clients of a history.
 *
 * @param client the number of the client
 * @param object the register or list; see the package's description
 * @param kind the requested operation
 * @param mode how fresh the answer must be; always {@code LINEARIZABLE} for writes
 * @param value the value to write; null for reads and deletes
 * @param expectedMod the mod revision that a compare-and-set requires, 0 for "absent"
 * @param callNs time just before the client sent the request
 * @param returnNs time just after the answer arrived; {@link #NEVER} without an answer, since the
 *     request may still take effect at any time
 * @param outcome what the client knows about the result
 * @param observed versions in the answer, null if the answer does not report any state. A read or a
 *     refused compare-and-set reports the state that it read, a put or delete the state before it,
 *     and an append the list after it, with the new element last
 * @param revision the revision in the answer's header, 0 without an answer; for a read at an old
 *     revision, the requested revision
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

  /** The kinds of operations. */
  public enum Kind {
    GET,
    PUT,
    CAS,
    DELETE,
    APPEND
  }

  /** How fresh an answer must be. */
  public enum Mode {
    LINEARIZABLE,
    SERIALIZABLE,
    AT_REVISION
  }

  /** What a client knows about the result of an operation. */
  public enum Outcome {
    /** The store answered the read or applied the write. */
    DONE,
    /**
     * The comparison of a compare-and-set failed. The operation then counts as a read of the value
     * found instead.
     */
    REFUSED,
    /** An error that promises "not applied, now or later". */
    FAILED,
    /**
     * Any other error, or no answer. The operation was applied, was not applied, or may still be
     * applied.
     */
    UNKNOWN
  }

  /** Returns whether the operation may change the store. */
  public boolean writes() {
    return kind != Kind.GET;
  }

  /** Returns whether the operation certainly has a revision of its own. */
  public boolean changed() {
    boolean deletedNothing = kind == Kind.DELETE && observed != null && observed.isEmpty();
    return outcome == Outcome.DONE && writes() && !deletedNothing;
  }

  /** Returns whether the operation has an answer that depends on the state of the store. */
  public boolean answered() {
    return outcome == Outcome.DONE || outcome == Outcome.REFUSED;
  }

  /** Returns the same write as one that was certainly applied before {@code seenNs}. */
  Operation seenApplied(long modRevision, long seenNs) {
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

  /** Returns one line for reports, with times in milliseconds from the given origin. */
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
    text.append(" [").append(ms(callNs, originNs)).append(", ");
    return text.append(returnNs == NEVER ? "never" : ms(returnNs, originNs))
        .append("] ms")
        .toString();
  }

  private static String ms(long timeNs, long originNs) {
    long micros = (timeNs - originNs) / 1_000;
    return micros / 1_000 + "." + String.valueOf(1_000 + micros % 1_000).substring(1);
  }
}
