package io.mooring.damage;

import io.mooring.api.storage.EngineException;
import io.mooring.log.LogException;
import io.mooring.raft.core.LostEntriesException;
import org.jspecify.annotations.Nullable;

/**
 * A proof that this member's data is wrong, or that it cannot belong to its cluster's history.
 *
 * @param finding what was found, for the operator
 */
public record Damage(Kind kind, String finding) {

  /** From the lightest to the gravest. The names are stored. */
  public enum Kind {
    /** The store differs from what was written. */
    STORE,
    /** The store verifies, but a majority has another state. It may yet be the right one. */
    OUTVOTED,
    /** The log may lack votes or entries that this member has confirmed. */
    LOG,
    /** The other members lack entries that this one knows to be committed. */
    CONTRADICTED
  }

  /** Returns the damage that a failure proves; null for any other, such as a full disk. */
  public static @Nullable Damage provenBy(Throwable failure) {
    for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String text = String.valueOf(cause.getMessage());
      if (cause instanceof DamageException found) {
        return new Damage(found.kind, text);
      }
      if (cause instanceof EngineException fault && fault.kind() == EngineException.Kind.CORRUPT) {
        return new Damage(Kind.STORE, text);
      }
      if (cause instanceof LogException fault && fault.isDamage()) {
        return new Damage(Kind.LOG, text);
      }
      if (cause instanceof LostEntriesException lost) {
        return lost.isOwnLog()
            ? new Damage(
                Kind.LOG, "this member's disk was rolled back or lost synced writes (" + text + ")")
            : new Damage(
                Kind.CONTRADICTED,
                "the leader is missing committed writes that this member has (" + text + ")");
      }
    }
    return null;
  }

  /**
   * Returns the finding that another member has applied another entry than this one's log holds.
   */
  static Damage contradictedAt(long index) {
    return new Damage(
        Kind.CONTRADICTED,
        "the cluster is missing committed writes that this member has (conflicting entry at index "
            + index
            + ")");
  }

  /** Returns a failure that proves this damage. */
  public RuntimeException exception() {
    return new DamageException(kind, finding);
  }

  /** Whether this damage takes the place of another one in the mark. */
  public boolean isGraverThan(Damage other) {
    return kind.compareTo(other.kind) > 0;
  }

  private static final class DamageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Kind kind;

    DamageException(Kind kind, String finding) {
      super(finding, null, false, false);
      this.kind = kind;
    }
  }
}
