package io.mooring.cli.command;

import io.mooring.api.util.ReplicaIds;
import io.mooring.client.MemberStatus;
import java.util.Locale;

/** Formats a member's status for display. */
public final class MemberFormat {

  private static final double MIB = 1 << 20;

  private MemberFormat() {}

  /** Returns "leader", "follower", "learner", "replica" or "no leader". */
  public static String role(MemberStatus status) {
    return role(status.memberId(), status.isLearner(), status.leaderId());
  }

  /** Like {@link #role(MemberStatus)}, for when no {@link MemberStatus} is available. */
  public static String role(long id, boolean learner, long leaderId) {
    if (ReplicaIds.isReplica(id)) {
      return "replica";
    }
    if (learner) {
      return "learner";
    }
    if (leaderId == 0) {
      return "no leader";
    }
    return leaderId == id ? "leader" : "follower";
  }

  /** Formats the store size in MiB. */
  public static String size(MemberStatus status) {
    return size(status.sizeBytes());
  }

  /** Returns a size in the largest unit that fits, such as {@code 12 B} or {@code 1.5 GiB}. */
  public static String scaledSize(long bytes) {
    int power = (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes | 1)) / 10;
    return power == 0
        ? bytes + " B"
        : String.format(
            Locale.ROOT, "%.1f %ciB", bytes / Math.pow(1024, power), "KMGTPE".charAt(power - 1));
  }

  /** Formats a size in MiB. */
  public static String size(long bytes) {
    return String.format(Locale.ROOT, "%.1f MiB", bytes / MIB);
  }
}
