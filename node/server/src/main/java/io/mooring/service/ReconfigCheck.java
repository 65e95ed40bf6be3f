package io.mooring.service;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Implements etcd's {@code --strict-reconfig-check}: rejects membership changes that could cause a
 * loss of quorum, either immediately or at the next failure. For example, after a single-member
 * cluster has added a second voting member, it cannot add a third while the second is down.
 *
 * <p>A member counts as <em>started</em> once it has a name, which it publishes at its first
 * startup. It counts as <em>connected</em> once its connection has been up for 5 s. The local
 * member always counts as connected. The rules follow etcd's server/etcdserver/server.go
 * (mayAddMember, mayRemoveMember, mayPromoteMember). Thread-safe.
 */
public final class ReconfigCheck {

  /** A learner can be promoted once its log has at least this fraction of the leader's entries. */
  private static final double READY_RATIO = 0.9;

  /** Allowance for entries in flight to a learner, which can exceed a tenth of a short log. */
  private static final long IN_FLIGHT_ENTRIES = 16;

  private static final long STABLE_CONNECTION_NS = TimeUnit.SECONDS.toNanos(5);

  private final Rules rules;
  private final long memberId;
  private final Consensus consensus;
  private final MemberLinks links;

  /**
   * Rules for membership changes.
   *
   * @param strict whether to reject changes that could cause a loss of quorum
   * @param maxLearners the maximum number of learners in the cluster
   */
  public record Rules(boolean strict, int maxLearners) {

    /** etcd's defaults. */
    public static final Rules DEFAULT = new Rules(true, 1);
  }

  /**
   * Creates the check.
   *
   * @param memberId this member's ID
   */
  public ReconfigCheck(Rules rules, long memberId, Consensus consensus, MemberLinks links) {
    this.rules = rules;
    this.memberId = memberId;
    this.consensus = consensus;
    this.links = links;
  }

  int maxLearners() {
    return rules.maxLearners();
  }

  /** Returns why a member cannot be added now, or null if it can. */
  @Nullable EtcdError checkAdd(MemberTable members, boolean learner) {
    if (!rules.strict()) {
      return null;
    }
    int voters = members.voters().size();
    int started = countStarted(members, 0);
    // A single-member cluster may add a second member. Otherwise a cluster restored from a backup
    // could never grow.
    boolean growsFromOne = voters == 1 && started == 1;
    if (!learner && !growsFromOne && started < quorum(voters + 1)) {
      return EtcdError.NOT_ENOUGH_STARTED;
    }
    return voters > 1 && countConnected(members) < quorum(voters + 1)
        ? EtcdError.UNHEALTHY_CLUSTER
        : null;
  }

  /** Returns why the member cannot be removed now, or null if it can. */
  @Nullable EtcdError checkRemove(MemberTable members, long id) {
    Member target = members.get(id);
    if (!rules.strict() || (target != null && target.getIsLearner())) {
      return null;
    }
    int remainingVoters = members.voters().size() - (target == null ? 0 : 1);
    if (countStarted(members, id) < quorum(remainingVoters)) {
      return EtcdError.NOT_ENOUGH_STARTED;
    }
    // As in etcd, this quorum assumes one voter fewer even if the member does not exist.
    boolean up = id == memberId || links.connectedNs(id) >= 0;
    boolean losesQuorum = countConnected(members) - 1 < quorum(members.voters().size() - 1);
    return up && losesQuorum ? EtcdError.UNHEALTHY_CLUSTER : null;
  }

  /**
   * Returns why the leader cannot promote the learner now, or null if it can. The learner's log
   * must be nearly complete even if the strict check is disabled.
   */
  @Nullable EtcdError checkPromote(MemberTable members, long learnerId) {
    long lastIndex = consensus.status().lastIndex();
    long matchIndex = learnerId == memberId ? lastIndex : links.matchIndex(learnerId);
    if (matchIndex == MemberLinks.UNKNOWN) {
      // The leader may not have started replicating to a member that was just added.
      return members.get(learnerId) == null
          ? EtcdError.MEMBER_NOT_FOUND
          : EtcdError.LEARNER_NOT_READY;
    }
    Member learner = members.get(learnerId);
    boolean running =
        learner != null && !learner.getName().isEmpty() && links.connectedNs(learnerId) >= 0;
    boolean caughtUp = running && lastIndex - matchIndex <= IN_FLIGHT_ENTRIES;
    if (!caughtUp && matchIndex < lastIndex * READY_RATIO) {
      return EtcdError.LEARNER_NOT_READY;
    }
    boolean enoughStarted = countStarted(members, 0) + 1 >= quorum(members.voters().size() + 1);
    return !rules.strict() || enoughStarted ? null : EtcdError.NOT_ENOUGH_STARTED;
  }

  private static int quorum(int voters) {
    return voters / 2 + 1;
  }

  private static int countStarted(MemberTable members, long exceptId) {
    int count = 0;
    for (Member member : members.list()) {
      boolean isCountedVoter = !member.getIsLearner() && member.getID() != exceptId;
      count += isCountedVoter && !member.getName().isEmpty() ? 1 : 0;
    }
    return count;
  }

  private int countConnected(MemberTable members) {
    int count = 0;
    for (long voter : members.voters()) {
      count += voter == memberId || links.connectedNs(voter) >= STABLE_CONNECTION_NS ? 1 : 0;
    }
    return count;
  }
}
