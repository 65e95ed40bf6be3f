package io.mooring.registry.leader;

import io.mooring.raft.RaftStatus;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Decides whether this member is responsible for a cluster-wide job.
 *
 * <p>Normally the leader is responsible. During a rollout, however, the leader may not yet have the
 * flag that enables the job. Each member therefore <em>offers</em> the jobs that it can perform,
 * and the {@link MemberSurvey} learns what the others offer. If the leader does not offer a job, or
 * cannot report its offers, the job goes to the lowest-ID connected member that offers it. If
 * members briefly disagree, both do the work, which is safe; see {@link LeaderTask}. Thread-safe.
 */
public final class TaskAssignment {

  /** The job of probing instances. A compatibility API's job is named after that API. */
  public static final String PROBES = "probes";

  private final long memberId;
  private final Supplier<RaftStatus> status;
  private final boolean takesJobs;
  private final Set<String> offered = ConcurrentHashMap.newKeySet();
  private volatile Map<Long, Set<String>> offeredByOthers = Map.of();

  public TaskAssignment(long memberId, Supplier<RaftStatus> status) {
    this(memberId, status, true);
  }

  private TaskAssignment(long memberId, Supplier<RaftStatus> status, boolean takesJobs) {
    this.memberId = memberId;
    this.status = status;
    this.takesJobs = takesJobs;
  }

  /** Returns an assignment that leaves every job to the members, as a read replica does. */
  public static TaskAssignment none(Supplier<RaftStatus> status) {
    return new TaskAssignment(0, status, false);
  }

  /** Whether this process does any work on behalf of the cluster. */
  public boolean takesJobs() {
    return takesJobs;
  }

  /** Declares that this member can perform a job. Call this during startup. */
  public void offer(String job) {
    offered.add(job);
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
   * Returns the Raft term if this member is responsible for the job, and otherwise {@link
   * LeaderTask#NOT_RESPONSIBLE}.
   */
  public long termIfResponsible(String job) {
    RaftStatus raftStatus = status.get();
    boolean responsible =
        raftStatus.leaderId() == memberId || substitutesForLeader(job, raftStatus.leaderId());
    return takesJobs && responsible ? raftStatus.term() : LeaderTask.NOT_RESPONSIBLE;
  }

  private boolean substitutesForLeader(String job, long leaderId) {
    Map<Long, Set<String>> others = offeredByOthers;
    Set<String> leaderOffers = others.get(leaderId);
    if (leaderOffers == null || leaderOffers.contains(job) || !offered.contains(job)) {
      return false;
    }
    return others.entrySet().stream()
        .noneMatch(other -> other.getKey() < memberId && other.getValue().contains(job));
  }
}
