package io.mooring.raft;

import io.mooring.machine.cluster.MemberTable;
import java.util.List;

/**
 * How many failures of members a cluster survives. The metric, the dangers, the console and {@code
 * mooring status} all take it from here.
 *
 * @param voters the voting members
 * @param votersUp those of them that can be reached
 * @param learners the members that do not vote
 */
public record FailureTolerance(int voters, int votersUp, int learners) {

  /** Returns the tolerance as one member sees it, by its connections to the others. */
  public static FailureTolerance seenBy(long memberId, MemberTable members, MemberLinks links) {
    int voters = members.voters().size();
    int down = unreachableVoters(memberId, members, links).size();
    return new FailureTolerance(voters, voters - down, members.learners().size());
  }

  /** Returns the ids of the voters with which a member has no connection. */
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

  /** Returns how many more voters may fail; 0 also if the quorum is lost already. */
  public int failures() {
    return Math.max(0, votersUp - quorum());
  }

  /**
   * Returns the failures that a cluster of this size survives while all members vote and are up. A
   * learner counts, since it usually replaces a voter that has been removed.
   */
  public int expectedFailures() {
    return Math.max(0, voters + learners - 1) / 2;
  }

  /** Returns whether the cluster survives fewer failures than its size allows. */
  public boolean isReduced() {
    return failures() < expectedFailures();
  }

  /** Returns a summary for operators, in two sentences. */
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
    if (failures() == 0) {
      return up
          + (votersUp < voters ? "One more" : "Any")
          + " failure will cause a loss of quorum.";
    }
    return "%sThe cluster can tolerate %s%s."
        .formatted(
            up,
            count(failures(), "failure"),
            isReduced() ? " instead of " + expectedFailures() : "");
  }

  private static String count(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }
}
