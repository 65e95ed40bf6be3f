package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's members and their voting roles. Immutable. The IDs are sorted, so that the same
 * configuration is an equal value on every member.
 *
 * <p>While {@code outgoing} is not empty the configuration is joint, and every decision needs both
 * a majority of the voters and a majority of the outgoing voters (Raft paper, section 6). A learner
 * may also be an outgoing voter, and counts as one until the joint configuration is left.
 *
 * @param voters the voting members; never empty
 * @param outgoing the voters of the previous configuration; empty unless joint
 * @param learners members that receive entries but do not vote
 */
public record Configuration(List<Long> voters, List<Long> outgoing, List<Long> learners) {

  /** Sorts and validates the IDs. */
  public Configuration {
    voters = sorted(voters);
    outgoing = sorted(outgoing);
    learners = sorted(learners);
    Check.that(!voters.isEmpty(), "no voters (R10)");
    for (long learner : learners) {
      Check.that(!voters.contains(learner), "member is both a voter and a learner (R22)", learner);
    }
    Check.that(!voters.contains(0L) && !learners.contains(0L), "member ID must not be 0 (R21)");
  }

  /** Returns a configuration with no learners. */
  public static Configuration of(long... voters) {
    return new Configuration(Arrays.stream(voters).boxed().toList(), List.of(), List.of());
  }

  /** Whether decisions need two majorities. */
  public boolean isJoint() {
    return !outgoing.isEmpty();
  }

  /** Whether a member is a voter, in either half of a joint configuration. */
  public boolean isVoter(long memberId) {
    return voters.contains(memberId) || outgoing.contains(memberId);
  }

  /** Whether a member receives entries but does not vote. */
  public boolean isLearner(long memberId) {
    return learners.contains(memberId) && !isVoter(memberId);
  }

  /** Whether a member belongs to the configuration in any role. */
  public boolean contains(long memberId) {
    return isVoter(memberId) || learners.contains(memberId);
  }

  /** Returns all member IDs in ascending order. */
  public List<Long> members() {
    TreeSet<Long> all = new TreeSet<>(voters);
    all.addAll(outgoing);
    all.addAll(learners);
    return List.copyOf(all);
  }

  /**
   * Returns the configuration that results from a change. Changing more than one voter produces a
   * joint configuration, because the old and new majorities might not overlap (R19).
   *
   * @return null if the change is invalid. A joint configuration accepts only {@link
   *     ConfigChange#LEAVE_JOINT}, no other configuration accepts it, and at least one voter must
   *     remain
   */
  public @Nullable Configuration after(ConfigChange change) {
    if (change.isLeaveJoint()) {
      return isJoint() ? new Configuration(voters, List.of(), learners) : null;
    }
    if (isJoint()) {
      return null;
    }
    TreeSet<Long> nextVoters = new TreeSet<>(voters);
    TreeSet<Long> nextLearners = new TreeSet<>(learners);
    for (ConfigChange.Step step : change.steps()) {
      nextVoters.remove(step.memberId());
      nextLearners.remove(step.memberId());
      switch (step.kind()) {
        case ADD_VOTER -> nextVoters.add(step.memberId());
        case ADD_LEARNER -> nextLearners.add(step.memberId());
        case REMOVE -> {}
      }
    }
    if (nextVoters.isEmpty()) {
      return null;
    }
    boolean isSimpleChange = countDifferences(nextVoters, voters) <= 1;
    return new Configuration(
        List.copyOf(nextVoters), isSimpleChange ? List.of() : voters, List.copyOf(nextLearners));
  }

  /** Returns the size of the symmetric difference of two sets of voters. */
  private static int countDifferences(Collection<Long> some, Collection<Long> others) {
    int count = 0;
    for (long id : some) {
      count += others.contains(id) ? 0 : 1;
    }
    for (long id : others) {
      count += some.contains(id) ? 0 : 1;
    }
    return count;
  }

  private static List<Long> sorted(List<Long> ids) {
    List<Long> copy = new ArrayList<>(new TreeSet<>(ids));
    Check.that(copy.size() == ids.size(), "duplicate member ID (R21)", ids.size(), copy.size());
    return List.copyOf(copy);
  }

  @Override
  public String toString() {
    return "voters="
        + voters
        + (isJoint() ? " outgoing=" + outgoing : "")
        + (learners.isEmpty() ? "" : " learners=" + learners);
  }
}
