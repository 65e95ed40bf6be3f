package io.mooring.damage;

import io.mooring.api.storage.EngineException;
import io.mooring.log.LogException;
import io.mooring.raft.core.LostEntriesException;
import org.jspecify.annotations.Nullable;

/**
 * Proof that this member's data is wrong, or that it is inconsistent with its cluster's history.
 *
 * @param finding a description for the operator
 */
public record Corruption(Kind kind, String finding) {

  /** Ordered from least to most severe. The names are persisted. */
  public enum Kind {
    /** The store differs from what was written. */
    STORE,
    /**
     * The store passes verification, but a majority has a different state. This member's state may
     * still be the correct one.
     */
    OUTVOTED,
    /** The Raft log may be missing votes or entries that this member has acknowledged. */
    LOG,
    /** The other members are missing entries that this member knows to be committed. */
    CONTRADICTED
  }

  /**
   * Returns the corruption that a failure proves, or null if it proves none, as with a full disk.
   */
  public static @Nullable Corruption provenBy(Throwable failure) {
    for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String text = String.valueOf(cause.getMessage());
      if (cause instanceof CorruptionException found) {
        return new Corruption(found.kind, text);
      }
      if (cause instanceof EngineException fault && fault.kind() == EngineException.Kind.CORRUPT) {
        return new Corruption(Kind.STORE, text);
      }
      if (cause instanceof LogException fault && fault.isCorruption()) {
        return new Corruption(Kind.LOG, text);
      }
      if (cause instanceof LostEntriesException lost) {
        return lost.isOwnLog()
            ? new Corruption(
                Kind.LOG, "this member's disk was rolled back or lost synced writes (" + text + ")")
            : new Corruption(
                Kind.CONTRADICTED,
                "the leader is missing committed writes that this member has (" + text + ")");
      }
    }
    return null;
  }

  /**
   * Returns the finding that another member applied a different entry at {@code index} than the one
   * in this member's Raft log.
   */
  static Corruption contradictedAt(long index) {
    return new Corruption(
        Kind.CONTRADICTED,
        "the cluster is missing committed writes that this member has (conflicting entry at index "
            + index
            + ")");
  }

  /** Returns an exception from which {@link #provenBy} recovers this finding. */
  public RuntimeException exception() {
    return new CorruptionException(kind, finding);
  }

  /**
   * Whether this finding is more severe than {@code other}, and so replaces it in the corruption
   * marker.
   */
  public boolean isMoreSevereThan(Corruption other) {
    return kind.compareTo(other.kind) > 0;
  }

  private static final class CorruptionException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Kind kind;

    CorruptionException(Kind kind, String finding) {
      super(finding, null, false, false);
      this.kind = kind;
    }
  }
}
