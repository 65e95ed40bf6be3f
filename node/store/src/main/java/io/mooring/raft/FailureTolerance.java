package io.mooring.raft;

import io.mooring.machine.cluster.MemberTable;
import java.util.List;

/**
 * How many member failures a cluster can tolerate. The metric, the health warnings, the console and
 * {@code mooring status} all use this calculation.
 *
 * @param voters the number of voting members
 * @param votersUp the number of those that are reachable
 * @param learners the number of nonvoting members
 */
public record FailureTolerance(int voters, int votersUp, int learners) {

  /** Returns the tolerance as seen by one member, based on its connections to the others. */
  public static FailureTolerance seenBy(long memberId, MemberTable members, MemberLinks links) {
    int voters = members.voters().size();
    int down = unreachableVoters(memberId, members, links).size();
    return new FailureTolerance(voters, voters - down, members.learners().size());
  }

  /** Returns the IDs of the voters that a member is not connected to. */
  public static List<Long> unreachableVoters(
      long memberId, MemberTable members, MemberLinks links) {
    return members.voters().stream()
        .filter(voter -> voter != memberId && links.connectedNs(voter) < 0)
        .toList();
  }

  /** Returns the number of voters that a leader needs. */
  public int quorum() {
    return voters / 2 + 1;
  }

  /** Returns how many more voters may fail, or 0 if quorum is already lost. */
  public int toleratedFailures() {
    return Math.max(0, votersUp - quorum());
  }

  /**
   * Returns the number of failures that a cluster of this size tolerates when all members vote and
   * are up. Learners count, because a learner usually replaces a voter that was removed.
   */
  public int expectedToleratedFailures() {
    return Math.max(0, voters + learners - 1) / 2;
  }

  /** Returns whether the cluster tolerates fewer failures than its size would allow. */
  public boolean isReduced() {
    return toleratedFailures() < expectedToleratedFailures();
  }

  /** Returns a two-sentence summary for operators. */
  public String describe() {
    String up =
        "%s of %s %s up%s. "
            .formatted(
                votersUp,
                count(voters, "voting member"),
                votersUp == 1 ? "is" : "are",
                learners == 0 ? "" : ", plus " + count(learners, "learner"));
    if (votersUp < quorum()) {
      return up + "Quorum requires " + quorum() + ".";
    }
    if (toleratedFailures() == 0) {
      return up
          + (votersUp < voters ? "One more" : "Any")
          + " failure will cause a loss of quorum.";
    }
    return "%sThe cluster can tolerate %s%s."
        .formatted(
            up,
            count(toleratedFailures(), "failure"),
            isReduced() ? " instead of " + expectedToleratedFailures() : "");
  }

  private static String count(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }
}
