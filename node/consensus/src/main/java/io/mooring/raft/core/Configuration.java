package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The members of a cluster and their roles in a quorum. Immutable; the ids are in ascending order,
 * so that equal configurations are equal values on all members.
 *
 * <p>While {@code outgoing} is not empty the configuration is joint: a decision then needs a
 * majority of the voters and a majority of the outgoing voters (Raft paper, section 6). A learner
 * may be among the outgoing voters, and counts there until the joint configuration is left.
 *
 * @param voters members that vote; never empty
 * @param outgoing voters of the configuration that is being left; empty unless joint
 * @param learners members that receive entries and do not vote
 */
public record Configuration(List<Long> voters, List<Long> outgoing, List<Long> learners) {

  /** Sorts the ids and validates them. */
  public Configuration {
    voters = sorted(voters);
    outgoing = sorted(outgoing);
    learners = sorted(learners);
    Check.that(!voters.isEmpty(), "no voters (R10)");
    for (long learner : learners) {
      Check.that(!voters.contains(learner), "a learner among the voters (R22)", learner);
    }
    Check.that(!voters.contains(0L) && !learners.contains(0L), "member id 0 (R21)");
  }

  /** A configuration without learners. */
  public static Configuration of(long... voters) {
    return new Configuration(Arrays.stream(voters).boxed().toList(), List.of(), List.of());
  }

  /** Whether decisions need two majorities. */
  public boolean isJoint() {
    return !outgoing.isEmpty();
  }

  /** Whether a member votes, in either part of a joint configuration. */
  public boolean isVoter(long memberId) {
    return voters.contains(memberId) || outgoing.contains(memberId);
  }

  /** Whether a member receives entries and does not vote. */
  public boolean isLearner(long memberId) {
    return learners.contains(memberId) && !isVoter(memberId);
  }

  /** Whether a member belongs to the configuration in any role. */
  public boolean contains(long memberId) {
    return isVoter(memberId) || learners.contains(memberId);
  }

  /** All members, in ascending order. */
  public List<Long> members() {
    TreeSet<Long> all = new TreeSet<>(voters);
    all.addAll(outgoing);
    all.addAll(learners);
    return List.copyOf(all);
  }

  /**
   * The configuration after a change. A change of more than one voter leads to a joint
   * configuration, because the majorities before and after it need not overlap (R19).
   *
   * @return null if the change is not allowed: a joint configuration accepts only the change that
   *     leaves it, which no other configuration accepts; and one voter must remain
   */
  public @Nullable Configuration after(ConfigChange change) {
    if (change.isLeave()) {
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
    boolean one = difference(nextVoters, voters) <= 1;
    return new Configuration(
        List.copyOf(nextVoters), one ? List.of() : voters, List.copyOf(nextLearners));
  }

  /** The number of voters that are in only one of two sets. */
  private static int difference(Collection<Long> some, Collection<Long> others) {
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
    Check.that(copy.size() == ids.size(), "a member twice (R21)", ids.size(), copy.size());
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
