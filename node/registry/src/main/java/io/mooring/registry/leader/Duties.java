package io.mooring.registry.leader;

import io.mooring.raft.RaftStatus;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Decides whether this member is responsible for a duty.
 *
 * <p>The leader is. But in every rollout some member leads that lacks a flag. So each member
 * <em>offers</em> the duties that it can do, and the {@link MemberSurvey} learns what the others
 * offer. If the leader does not offer a duty, or cannot say, the connected member with the lowest
 * id that does stands in. Members that disagree about this for a moment both do the work, which is
 * safe; see {@link LeaderTask}. Any thread.
 */
public final class Duties {

  /** The duty of probing instances. A compatibility API's duty is named after that API. */
  public static final String PROBES = "probes";

  private final long memberId;
  private final Supplier<RaftStatus> status;
  private final Set<String> offered = ConcurrentHashMap.newKeySet();
  private volatile Map<Long, Set<String>> offeredByOthers = Map.of();

  public Duties(long memberId, Supplier<RaftStatus> status) {
    this.memberId = memberId;
    this.status = status;
  }

  /** Declares that this member can perform a duty. Call this during startup. */
  public void offer(String duty) {
    offered.add(duty);
  }

  Set<String> offered() {
    return Set.copyOf(offered);
  }

  /**
   * Replaces the known offers of the other members.
   *
   * @param byMemberId the offers of each connected member that has been queried; an empty set for a
   *     member that cannot report them
   */
  void update(Map<Long, Set<String>> byMemberId) {
    offeredByOthers = Map.copyOf(byMemberId);
  }

  /**
   * Returns the Raft term if this member is responsible for the duty, and otherwise {@link
   * LeaderTask#STANDING_BY}.
   */
  public long termOf(String duty) {
    RaftStatus now = status.get();
    boolean responsible = now.leaderId() == memberId || standsIn(duty, now.leaderId());
    return responsible ? now.term() : LeaderTask.STANDING_BY;
  }

  private boolean standsIn(String duty, long leaderId) {
    Map<Long, Set<String>> others = offeredByOthers;
    Set<String> ofLeader = others.get(leaderId);
    if (ofLeader == null || ofLeader.contains(duty) || !offered.contains(duty)) {
      return false;
    }
    return others.entrySet().stream()
        .noneMatch(other -> other.getKey() < memberId && other.getValue().contains(duty));
  }
}
