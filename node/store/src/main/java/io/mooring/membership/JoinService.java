package io.mooring.membership;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.membership.LeaderDecision.Change;
import io.mooring.membership.LeaderDecision.Facts;
import io.mooring.membership.LeaderDecision.LeaderSettings;
import io.mooring.membership.LeaderDecision.Probe;
import io.mooring.membership.LeaderDecision.Reject;
import io.mooring.membership.LeaderDecision.Removed;
import io.mooring.membership.LeaderDecision.Step;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles join and promotion requests on the leader, one at a time. It gathers the facts and
 * carries out the steps that {@link LeaderDecision} returns. It acts only in response to a joining
 * member, so a learner is removed only if it blocks another member. Confined to one loop.
 */
public final class JoinService {

  private static final Logger LOG = LoggerFactory.getLogger(JoinService.class);

  /**
   * Election timeouts without progress after which a learner counts as stalled: five minutes by
   * default.
   */
  private static final int STALL_TIMEOUTS = 300;

  private static final int PROBE_TIMEOUTS = 2;

  /** Finds out which member responds at a peer URL. */
  public interface Prober {

    /**
     * Resolves the URL again, and calls it on a new connection.
     *
     * @param joiningMemberId the member that is expected there
     * @return a future that completes on the loop, and fails after the timeout
     */
    Future<ClusterDescription> describe(String url, long joiningMemberId, long timeoutNs);
  }

  private final Loop loop;
  private final long memberId;
  private final LeaderSettings settings;
  private final Consensus consensus;
  private final MemberLinks links;
  private final LongPredicate isReceivingSnapshot;
  private final Prober prober;
  private final long probeTimeoutNs;
  private final long stallTimeoutNs;

  private Map<Long, LearnerProgress> learners = Map.of();
  private boolean busy;
  private BiConsumer<Command, Future<Outcome>> proposalListener = (command, outcome) -> {};

  /**
   * A learner's match index as seen by the leader of {@code term}, and since when it has been
   * unchanged.
   */
  private record LearnerProgress(long term, long matchIndex, long sinceNs) {}

  /**
   * Creates a member's join service.
   *
   * @param isReceivingSnapshot whether a given member is receiving or loading a Raft snapshot from
   *     this one
   */
  public JoinService(
      Loop loop,
      long memberId,
      LeaderSettings settings,
      Consensus consensus,
      MemberLinks links,
      LongPredicate isReceivingSnapshot,
      Prober prober,
      long electionTimeoutNs) {
    this.loop = loop;
    this.memberId = memberId;
    this.settings = settings;
    this.consensus = consensus;
    this.links = links;
    this.isReceivingSnapshot = isReceivingSnapshot;
    this.prober = prober;
    this.probeTimeoutNs = PROBE_TIMEOUTS * electionTimeoutNs;
    this.stallTimeoutNs = STALL_TIMEOUTS * electionTimeoutNs;
  }

  /**
   * Sets a listener that is called on the loop for each change that this service proposes. Must be
   * set before the first request.
   */
  public void setProposalListener(BiConsumer<Command, Future<Outcome>> listener) {
    proposalListener = listener;
  }

  /** Serves {@link LeaderDecision#join}. The future never fails. */
  public Future<JoinResponse> join(
      JoinRequest request, boolean hasPeerCertificate, boolean isLocal, long deadlineNs) {
    return serve(
            facts ->
                LeaderDecision.join(settings, facts, request, hasPeerCertificate, isLocal, null),
            deadlineNs)
        .compose(step ->
            step instanceof Probe probe
                ? probeAndJoin(probe, request, hasPeerCertificate, isLocal, deadlineNs)
                : Future.succeededFuture(step))
        .map(JoinService::toResponse);
  }

  /** Serves {@link LeaderDecision#promote}. The future never fails. */
  public Future<JoinResponse> promote(long learnerId, long deadlineNs) {
    return serve(facts -> LeaderDecision.promote(settings, facts, learnerId), deadlineNs)
        .map(JoinService::toResponse);
  }

  /**
   * Probes the joining member, and then decides again. Other requests are served during the probe,
   * so that a member with an unreachable URL cannot block them.
   */
  private Future<Step> probeAndJoin(
      Probe probe,
      JoinRequest request,
      boolean hasPeerCertificate,
      boolean isLocal,
      long deadlineNs) {
    long joiningMemberId = request.getMember().getID();
    Map<String, ClusterDescription> probed = new TreeMap<>();
    List<Future<ClusterDescription>> calls =
        probe.peerUrls().stream()
            .map(url ->
                prober
                    .describe(url, joiningMemberId, probeTimeoutNs)
                    .map(it -> probed.put(url, it)))
            .toList();
    return Future.join(calls)
        .transform(all ->
            serve(
                facts ->
                    LeaderDecision.join(
                        settings, facts, request, hasPeerCertificate, isLocal, probed),
                deadlineNs));
  }

  /**
   * Carries out the changes that a decision asks for, and returns the first step that is not a
   * change.
   */
  private Future<Step> serve(Function<Facts, Step> decision, long deadlineNs) {
    if (busy) {
      return rejection("the leader is handling another join request");
    }
    busy = true;
    return decide(decision, deadlineNs)
        .recover(cause -> rejection(String.valueOf(cause.getMessage())))
        .andThen(responded -> busy = false);
  }

  /**
   * Makes one decision after a linearizable read. The read confirms that there is a quorum, and
   * ensures that the view includes the changes made by earlier leaders.
   */
  private Future<Step> decide(Function<Facts, Step> decision, long deadlineNs) {
    return consensus
        .linearizable(loop, deadlineNs)
        .compose(view -> {
          if (consensus.status().leaderId() != memberId) {
            return rejection("the leader has changed");
          }
          Step step = decision.apply(gatherFacts(view));
          return step instanceof Change change
              ? proposeChange(change, decision, deadlineNs)
              : Future.succeededFuture(step);
        });
  }

  private Future<Step> proposeChange(
      Change change, Function<Facts, Step> decision, long deadlineNs) {
    LOG.info("{}", change.description());
    Future<Outcome> proposed = consensus.propose(loop, change.command(), deadlineNs);
    proposalListener.accept(change.command(), proposed);
    return proposed.compose(outcome ->
        outcome.rejection() == null
            ? decide(decision, deadlineNs)
            : rejection(outcome.rejection().text()));
  }

  private Facts gatherFacts(View view) {
    MemberTable members = view.members();
    Set<Long> connected = new HashSet<>(Set.of(memberId));
    members.list().stream()
        .filter(member -> links.connectedNs(member.getID()) >= 0)
        .forEach(member -> connected.add(member.getID()));
    return new Facts(
        members, view.auth().enabled(), connected, stalledLearners(members, connected));
  }

  /**
   * Returns the stalled learners. No timer is needed: a waiting member retries often, so the
   * learner that blocks it is sampled often enough.
   */
  private Set<Long> stalledLearners(MemberTable members, Set<Long> connected) {
    long term = consensus.status().term();
    long nowNs = loop.nowNs();
    Map<Long, LearnerProgress> currentProgress = new HashMap<>();
    Set<Long> stalled = new HashSet<>();
    for (long learner : members.learners()) {
      LearnerProgress progress = learners.get(learner);
      long matchIndex = links.matchIndex(learner);
      if (progress == null
          || progress.term != term
          || progress.matchIndex != matchIndex
          || (connected.contains(learner) && isReceivingSnapshot.test(learner))) {
        progress = new LearnerProgress(term, matchIndex, nowNs);
      }
      currentProgress.put(learner, progress);
      if (nowNs - progress.sinceNs >= stallTimeoutNs) {
        stalled.add(learner);
      }
    }
    learners = currentProgress;
    return stalled;
  }

  private static Future<Step> rejection(String reason) {
    return Future.succeededFuture(new Reject(reason));
  }

  private static JoinResponse toResponse(Step last) {
    return last instanceof Reject reject
        ? JoinResponse.newBuilder().setFailureReason(reject.reason()).build()
        : JoinResponse.newBuilder().setRemoved(last instanceof Removed).build();
  }
}
