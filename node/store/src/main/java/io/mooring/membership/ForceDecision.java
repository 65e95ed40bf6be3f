package io.mooring.membership;

/**
 * Whether {@code force-new-cluster} acts at a start. A pure function.
 *
 * <p>Under a supervisor the flag has to stand in lasting settings, where it is easily forgotten. If
 * it acted at each start, a reboot would remove all members that have joined since the recovery. So
 * it acts only when it is new: the previous start of the data directory did not have it.
 */
public final class ForceDecision {

  private ForceDecision() {}

  /** What a data directory knows about its previous start. */
  public enum PreviousStart {
    WITHOUT_FLAG,
    WITH_FLAG,
    /** The directory was restored, or an earlier release has run on it and has left no trace. */
    UNKNOWN;

    /** Returns what a start must store, after any forced entry and before the member runs. */
    public static PreviousStart of(boolean flagSet) {
      return flagSet ? WITH_FLAG : WITHOUT_FLAG;
    }
  }

  /** Returns whether this start makes the member a cluster of one. */
  public static boolean acts(boolean flagSet, PreviousStart previous) {
    return flagSet && previous == PreviousStart.WITHOUT_FLAG;
  }
}
