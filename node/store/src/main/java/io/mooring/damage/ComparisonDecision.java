package io.mooring.damage;

import io.mooring.api.internalpb.CompareAnswer;
import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a member concludes from the hashes at one checkpoint. Pure functions, in which the leader
 * counts like any other voter.
 *
 * <p>A hash counts against another only if its member has verified its store, and has computed the
 * state itself: one that has received a snapshot only repeats its sender. A silent voter has no
 * vote, but may yet complete a majority, so it never causes an alarm. A voter that needs a store
 * cannot, since it would only repeat the sender of that store.
 */
public final class ComparisonDecision {

  private ComparisonDecision() {}

  /** The conclusion of one member. */
  public enum Verdict {
    /** All voters have its hash, or a majority that has computed it. */
    CONFIRMED,
    /** No voter has shown another hash, now or before, but too few have answered. */
    UNOPPOSED,
    /** Hashes differ, and a verification or a silent voter may yet decide. */
    DISPUTED,
    /** A majority has another hash. */
    OUTVOTED,
    /** Verified voters disagree, and no hash can get a majority. */
    NO_MAJORITY
  }

  /**
   * What a member knows of its cluster.
   *
   * @param marked the members that have reported damage, and have not returned
   * @param lagging the members that need a snapshot, which this member has refused them
   * @param alarmed whether CORRUPT is raised
   */
  public record Cluster(List<Long> voters, Set<Long> marked, Set<Long> lagging, boolean alarmed) {
    private boolean needsStore(long memberId) {
      return marked.contains(memberId) || lagging.contains(memberId);
    }
  }

  /**
   * The result of one round.
   *
   * @param dispute to be remembered for the next one
   */
  public record Conclusion(Verdict verdict, Dispute dispute) {}

  /**
   * Concludes a round for a member, which may be a learner.
   *
   * @param index of the checkpoint
   * @param hashes by member id, of those that know the checkpoint; this member is among them
   */
  public static Conclusion conclude(
      long memberId, Cluster cluster, Dispute before, long index, Map<Long, CompareAnswer> hashes) {
    if (index < before.index()) {
      return new Conclusion(Verdict.DISPUTED, before);
    }
    CompareAnswer own = Check.present(hashes.get(memberId), "a comparison without the own hash");
    Dispute dispute = withoutVoidDissent(cluster, before);
    List<CompareAnswer> agreeing = new ArrayList<>();
    for (long voterId : cluster.voters) {
      CompareAnswer vote = hashes.get(voterId);
      if (vote != null && vote.getHash() == own.getHash()) {
        agreeing.add(vote);
        dispute = dispute.without(voterId);
      } else if (vote != null) {
        dispute = dispute.with(voterId, index, vote.getVerified());
      }
    }
    if (agreeing.size() == cluster.voters.size()
        || largestIndependentGroup(agreeing) >= quorum(cluster)) {
      return new Conclusion(Verdict.CONFIRMED, Dispute.NONE);
    }
    if (!dispute.isOpen()) {
      return new Conclusion(Verdict.UNOPPOSED, Dispute.NONE);
    }
    return new Conclusion(
        own.getVerified() ? judge(memberId, cluster, dispute, hashes) : Verdict.DISPUTED, dispute);
  }

  /**
   * Drops the dissent of members that are no voters any more, and of those whose damage explains
   * it. A voter that was marked after its verification may have had the only right state, so its
   * dissent stands until the alarm has told the operator.
   */
  public static Dispute withoutVoidDissent(Cluster cluster, Dispute dispute) {
    Map<Long, Boolean> standing = new HashMap<>(dispute.dissenters());
    standing.keySet().retainAll(cluster.voters);
    standing
        .entrySet()
        .removeIf(
            it -> cluster.marked.contains(it.getKey()) && (!it.getValue() || cluster.alarmed));
    return new Dispute(dispute.index(), standing);
  }

  /** Returns the verdict of a verified member that no majority confirms. */
  private static Verdict judge(
      long memberId, Cluster cluster, Dispute dispute, Map<Long, CompareAnswer> hashes) {
    List<CompareAnswer> verified = new ArrayList<>();
    int undecided = 0;
    boolean lostDissenter = false;
    for (long voterId : cluster.voters) {
      CompareAnswer vote = hashes.get(voterId);
      if (vote != null && vote.getVerified()) {
        verified.add(vote);
      } else if (vote == null && cluster.needsStore(voterId)) {
        lostDissenter |= dispute.dissenters().containsKey(voterId);
      } else {
        undecided++;
      }
    }
    int quorum = quorum(cluster);
    long largest = largestIndependentGroup(verified);
    if (largest >= quorum) {
      return Verdict.OUTVOTED;
    }
    boolean disagree =
        verified.stream().map(CompareAnswer::getHash).distinct().count() > 1
            || (lostDissenter && cluster.voters.contains(memberId));
    return disagree && largest + undecided < quorum ? Verdict.NO_MAJORITY : Verdict.DISPUTED;
  }

  private static int quorum(Cluster cluster) {
    return cluster.voters.size() / 2 + 1;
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
