package io.mooring.membership;

/**
 * Decides whether {@code force-new-cluster} takes effect at startup. A pure function.
 *
 * <p>Under a supervisor, the flag has to be in the persistent configuration, where it is easily
 * forgotten. If it took effect at every startup, a reboot would remove all members that have joined
 * since the recovery. It therefore takes effect only if the data directory's previous startup did
 * not have the flag.
 */
public final class ForceDecision {

  private ForceDecision() {}

  /** What a data directory has recorded about its previous startup. */
  public enum PreviousStart {
    WITHOUT_FLAG,
    WITH_FLAG,
    /**
     * The directory was restored from a backup, or was last used by an earlier release that
     * recorded nothing.
     */
    UNKNOWN;

    /**
     * Returns the value that startup must persist, after any forced entry and before the member
     * runs.
     */
    public static PreviousStart of(boolean flagSet) {
      return flagSet ? WITH_FLAG : WITHOUT_FLAG;
    }
  }

  /** Returns whether this startup turns the member into a single-member cluster. */
  public static boolean takesEffect(boolean flagSet, PreviousStart previous) {
    return flagSet && previous == PreviousStart.WITHOUT_FLAG;
  }
}
