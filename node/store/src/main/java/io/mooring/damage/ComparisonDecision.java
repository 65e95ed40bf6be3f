package io.mooring.damage;

import io.mooring.api.internalpb.CompareResponse;
import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides what a member concludes from the state hashes at one checkpoint. All methods are pure
 * functions, and the leader counts the same as any other voter.
 *
 * <p>A hash counts as evidence against a different one only if its member has verified its store
 * and computed the state itself, because a member that received a Raft snapshot merely echoes the
 * sender. An unresponsive voter has no vote, but it may still return and complete a majority, so it
 * never causes an alarm. A voter that needs a new store cannot complete a majority, because it
 * would echo the sender of that store.
 */
public final class ComparisonDecision {

  private ComparisonDecision() {}

  /** One member's verdict on its own state. */
  public enum Verdict {
    /**
     * This member's hash is shared by all voters, or by a majority that computed it independently.
     */
    CONFIRMED,
    /**
     * No voter has reported a different hash, in this round or earlier, but too few have responded.
     */
    UNOPPOSED,
    /**
     * The hashes differ, and a pending verification or an unresponsive voter may still resolve the
     * mismatch.
     */
    DISPUTED,
    /** A majority has a different hash, so this member has diverged. */
    OUTVOTED,
    /** Verified voters disagree, and no hash can reach a majority. */
    NO_MAJORITY
  }

  /**
   * What a member knows about its cluster.
   *
   * @param markedCorrupt the members that have reported corruption and have not rejoined since
   * @param lagging the members that need a Raft snapshot, which this member has declined to send
   * @param alarmRaised whether the CORRUPT alarm is active
   */
  public record Cluster(
      List<Long> voters, Set<Long> markedCorrupt, Set<Long> lagging, boolean alarmRaised) {
    private boolean needsStore(long memberId) {
      return markedCorrupt.contains(memberId) || lagging.contains(memberId);
    }
  }

  /**
   * The result of one round.
   *
   * @param hashMismatch the mismatch to carry over to the next round
   */
  public record Conclusion(Verdict verdict, HashMismatch hashMismatch) {}

  /**
   * Evaluates one round for a member, which may be a learner.
   *
   * @param index the Raft index of the checkpoint
   * @param hashes the hashes of the members that know the checkpoint, by member ID; must include
   *     this member
   */
  public static Conclusion conclude(
      long memberId,
      Cluster cluster,
      HashMismatch before,
      long index,
      Map<Long, CompareResponse> hashes) {
    if (index < before.index()) {
      return new Conclusion(Verdict.DISPUTED, before);
    }
    CompareResponse localVote =
        Check.present(hashes.get(memberId), "this member's hash is missing from the comparison");
    HashMismatch hashMismatch = withoutObsoleteDissent(cluster, before);
    List<CompareResponse> agreeing = new ArrayList<>();
    for (long voterId : cluster.voters) {
      CompareResponse vote = hashes.get(voterId);
      if (vote != null && vote.getHash() == localVote.getHash()) {
        agreeing.add(vote);
        hashMismatch = hashMismatch.without(voterId);
      } else if (vote != null) {
        hashMismatch = hashMismatch.with(voterId, index, vote.getVerified());
      }
    }
    if (agreeing.size() == cluster.voters.size()
        || largestIndependentGroup(agreeing) >= quorum(cluster)) {
      return new Conclusion(Verdict.CONFIRMED, HashMismatch.NONE);
    }
    if (!hashMismatch.isUnresolved()) {
      return new Conclusion(Verdict.UNOPPOSED, HashMismatch.NONE);
    }
    return new Conclusion(
        localVote.getVerified()
            ? verdictAfterVerification(memberId, cluster, hashMismatch, hashes)
            : Verdict.DISPUTED,
        hashMismatch);
  }

  /**
   * Drops the dissent of members that are no longer voters, and of those whose different hash is
   * explained by their reported corruption. A voter that was marked as corrupt after it passed
   * verification may have had the only correct state, so its dissent stands until the alarm has
   * notified the operator.
   */
  public static HashMismatch withoutObsoleteDissent(Cluster cluster, HashMismatch hashMismatch) {
    Map<Long, Boolean> remainingDissenters = new HashMap<>(hashMismatch.dissenters());
    remainingDissenters.keySet().retainAll(cluster.voters);
    remainingDissenters
        .entrySet()
        .removeIf(it ->
            cluster.markedCorrupt.contains(it.getKey()) && (!it.getValue() || cluster.alarmRaised));
    return new HashMismatch(hashMismatch.index(), remainingDissenters);
  }

  /** Returns the verdict for a member that has verified its store but that no majority confirms. */
  private static Verdict verdictAfterVerification(
      long memberId,
      Cluster cluster,
      HashMismatch hashMismatch,
      Map<Long, CompareResponse> hashes) {
    List<CompareResponse> verified = new ArrayList<>();
    int undecided = 0;
    boolean lostDissenter = false;
    for (long voterId : cluster.voters) {
      CompareResponse vote = hashes.get(voterId);
      if (vote != null && vote.getVerified()) {
        verified.add(vote);
      } else if (vote == null && cluster.needsStore(voterId)) {
        lostDissenter |= hashMismatch.dissenters().containsKey(voterId);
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
        verified.stream().map(CompareResponse::getHash).distinct().count() > 1
            || (lostDissenter && cluster.voters.contains(memberId));
    return disagree && largest + undecided < quorum ? Verdict.NO_MAJORITY : Verdict.DISPUTED;
  }

  /** Returns whether a quorum of voters has a different hash from a read replica's. */
  static boolean outvotesReplica(Cluster cluster, long hash, Map<Long, CompareResponse> hashes) {
    long dissenting =
        cluster.voters.stream()
            .map(hashes::get)
            .filter(vote -> vote != null && vote.getHash() != hash)
            .count();
    return dissenting >= quorum(cluster);
  }

  private static int quorum(Cluster cluster) {
    return cluster.voters.size() / 2 + 1;
  }

  /** Returns the size of the largest group of members that independently computed the same hash. */
  private static long largestIndependentGroup(List<CompareResponse> votes) {
    Map<Long, Long> sizes =
        votes.stream()
            .filter(vote -> !vote.getInherited())
            .collect(Collectors.groupingBy(CompareResponse::getHash, Collectors.counting()));
    return sizes.values().stream().max(Long::compare).orElse(0L);
  }
}
