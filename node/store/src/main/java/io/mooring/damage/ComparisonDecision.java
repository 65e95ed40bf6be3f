package io.mooring.damage;

import io.mooring.api.internalpb.CompareAnswer;
import io.mooring.base.Check;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * What a member concludes from the hashes at one checkpoint. A pure function, in which the leader
 * counts like any other voter.
 *
 * <p>A hash counts against another only if its member has verified its store, and has computed the
 * state itself: one that has received a snapshot only repeats its sender. A silent voter has no
 * vote, but may yet complete a majority, so it never causes an alarm.
 */
public final class ComparisonDecision {

  private ComparisonDecision() {}

  /** The conclusion of one member. */
  public enum Verdict {
    /** All voters have its hash, or a majority that has computed it. */
    CONFIRMED,
    /** No member has shown another hash, but too few have answered. */
    UNOPPOSED,
    /** Hashes differ, and a verification or a silent voter may yet decide. */
    DISPUTED,
    /** A majority has another hash. */
    OUTVOTED,
    /** Verified voters disagree, and no hash can get a majority. */
    NO_MAJORITY
  }

  /**
   * Returns the verdict of a member, which may be a learner.
   *
   * @param hashes by member id, of those that know the checkpoint; this member is among them
   */
  public static Verdict decide(long memberId, List<Long> voters, Map<Long, CompareAnswer> hashes) {
    CompareAnswer own = Check.present(hashes.get(memberId), "a comparison without the own hash");
    int quorum = voters.size() / 2 + 1;
    List<CompareAnswer> votes = voters.stream().map(hashes::get).filter(Objects::nonNull).toList();
    List<CompareAnswer> agreeing =
        votes.stream().filter(vote -> vote.getHash() == own.getHash()).toList();
    if (agreeing.size() == voters.size() || largestIndependentGroup(agreeing) >= quorum) {
      return Verdict.CONFIRMED;
    }
    if (agreeing.size() == votes.size()) {
      return Verdict.UNOPPOSED;
    }
    if (!own.getVerified()) {
      return Verdict.DISPUTED;
    }
    List<CompareAnswer> verified = votes.stream().filter(CompareAnswer::getVerified).toList();
    long largest = largestIndependentGroup(verified);
    if (largest >= quorum) {
      return Verdict.OUTVOTED;
    }
    int undecided = voters.size() - verified.size();
    boolean disagree = verified.stream().map(CompareAnswer::getHash).distinct().count() > 1;
    return disagree && largest + undecided < quorum ? Verdict.NO_MAJORITY : Verdict.DISPUTED;
  }

  /** Returns the highest number of members that have each computed the same hash. */
  private static long largestIndependentGroup(List<CompareAnswer> votes) {
    Map<Long, Long> sizes =
        votes.stream()
            .filter(vote -> !vote.getInherited())
            .collect(Collectors.groupingBy(CompareAnswer::getHash, Collectors.counting()));
    return sizes.values().stream().max(Long::compare).orElse(0L);
  }
}
