package io.mooring.cli.command;

import io.mooring.client.MemberStatus;
import java.util.Locale;

/** The words for the status of a member. */
public final class MemberText {

  private static final double MIB = 1 << 20;

  private MemberText() {}

  /** Returns leader, follower, learner or "no leader". */
  public static String role(MemberStatus status) {
    if (status.isLearner()) {
      return "learner";
    }
    if (status.leaderId() == 0) {
      return "no leader";
    }
    return status.leaderId() == status.memberId() ? "leader" : "follower";
  }

  /** Returns the size of the store with its unit. */
  public static String size(MemberStatus status) {
    return String.format(Locale.ROOT, "%.1f MiB", status.sizeBytes() / MIB);
  }
}
