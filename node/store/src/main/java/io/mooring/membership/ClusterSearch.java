package io.mooring.membership;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.JoinAnswer;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.eventloop.Loop;
import io.mooring.membership.NewcomerDecision.Ask;
import io.mooring.membership.NewcomerDecision.Findings;
import io.mooring.membership.NewcomerDecision.Spent;
import io.mooring.membership.NewcomerDecision.Step;
import io.mooring.membership.NewcomerDecision.Wait;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for the place of a member without data: asks the others in rounds, and follows {@link
 * NewcomerDecision}. It asks the founders, the members that they name, and members that have called
 * it, since the leader need not be a founder. It also asks its own peer URLs. Confined to one loop,
 * except where a method says otherwise.
 */
public final class ClusterSearch {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);

  // In election timeouts. A running member tries to connect more than once in the last of them.
  private static final int DESCRIBE_TIMEOUTS = 2;
  private static final int JOIN_TIMEOUTS = 7;
  private static final int LISTEN_TIMEOUTS = 2;

  private static final int ROUNDS_PER_TIMEOUT = 2;

  /** Far above the peer URLs of a cluster. */
  private static final int MAX_LEARNED_URLS = 64;

  private static final long REPEAT_LOG_NS = TimeUnit.SECONDS.toNanos(30);

  /** Calls to peer URLs. Their futures complete on the loop, and fail after the timeout. */
  public interface Calls {

    Future<ClusterDescription> describe(String url, DescribeCluster request, long timeoutNs);

    Future<JoinAnswer> join(String url, JoinRequest request, long timeoutNs);
  }

  private final Loop loop;
  private final Newcomer self;
  private final Calls calls;
  private final long electionTimeoutNs;
  private final Promise<Step> result;

  /** The oldest first. */
  private final Set<String> learnedUrls = new LinkedHashSet<>();

  private boolean clusterSeen;
  private long startedNs;
  private long loggedNs;
  private volatile String waitingFor = "asking the other members";

  /** Prepares a search; nothing runs before {@link #start}. */
  public ClusterSearch(Loop loop, Newcomer self, Calls calls, long electionTimeoutNs) {
    this.loop = loop;
    this.self = self;
    this.calls = calls;
    this.electionTimeoutNs = electionTimeoutNs;
    this.result = loop.promise();
  }

  /**
   * Begins, once the member listens on its peer URLs. Any thread; once.
   *
   * @return a {@link NewcomerDecision.Place}, or {@link Spent}
   */
  public Future<Step> start() {
    loop.execute(
        () -> {
          startedNs = loop.nowNs();
          askAll();
        });
    return result.future();
  }

  /** Ends the search, whose future fails with the reason unless it is complete. Any thread. */
  public void stop(Throwable reason) {
    loop.execute(() -> result.tryFail(reason));
  }

  /** Why the member has no place yet. Any thread. */
  public String waitingFor() {
    return waitingFor;
  }

  /** Answers another newcomer. Fails once the search has ended: this member may have a cluster. */
  public Future<ClusterDescription> describe(DescribeCluster request) {
    if (result.future().isComplete()) {
      return Future.failedFuture("this member is starting");
    }
    ClusterDescription.Builder answer = ClusterDescription.newBuilder();
    answer.setClusterId(self.clusterId());
    if (request.getFoundingDigest().equals(self.foundingDigest())) {
      answer.setNewcomer(self.member());
    }
    return Future.succeededFuture(answer.build());
  }

  /**
   * Learns that a member of a cluster has called. If all founders have lost their disks, this is
   * the only sign of the members that joined later.
   */
  public void calledBy(Collection<String> peerUrls) {
    clusterSeen = true;
    learn(peerUrls);
  }

  private void learn(Collection<String> peerUrls) {
    for (String url : peerUrls) {
      if (learnedUrls.add(url) && learnedUrls.size() > MAX_LEARNED_URLS) {
        learnedUrls.remove(learnedUrls.iterator().next());
      }
    }
  }

  private void askAll() {
    if (result.future().isComplete()) {
      return;
    }
    Set<String> urls = new LinkedHashSet<>(learnedUrls);
    self.founders().values().forEach(urls::addAll);
    urls.addAll(self.member().getPeerURLsList());
    DescribeCluster request =
        DescribeCluster.newBuilder().setFoundingDigest(self.foundingDigest()).build();
    Map<String, ClusterDescription> answers = new TreeMap<>();
    long timeoutNs = DESCRIBE_TIMEOUTS * electionTimeoutNs;
    Future.join(
            urls.stream()
                .map(url -> calls.describe(url, request, timeoutNs).map(it -> answers.put(url, it)))
                .toList())
        .onComplete(all -> decide(answers));
  }

  private void decide(Map<String, ClusterDescription> answers) {
    if (result.future().isComplete()) {
      return;
    }
    for (ClusterDescription answer : answers.values()) {
      clusterSeen |= answer.getClusterId() != 0;
      answer.getMembersList().forEach(member -> learn(member.getPeerURLsList()));
    }
    boolean listened = loop.nowNs() - startedNs >= LISTEN_TIMEOUTS * electionTimeoutNs;
    Step step = NewcomerDecision.decide(self, new Findings(answers, clusterSeen, listened));
    if (step instanceof Wait wait) {
      askLater(wait.reason());
    } else if (step instanceof Ask ask) {
      JoinRequest request =
          JoinRequest.newBuilder()
              .setClusterId(ask.clusterId())
              .setMember(self.member())
              .setTokenDigest(Newcomer.tokenDigest(self.token()))
              .build();
      calls
          .join(ask.leaderUrl(), request, JOIN_TIMEOUTS * electionTimeoutNs)
          .onComplete(answer -> onAnswer(ask, answer));
    } else {
      result.complete(step);
    }
  }

  private void onAnswer(Ask ask, AsyncResult<JoinAnswer> answer) {
    String waiting = "waiting for the leader at " + ask.leaderUrl() + ": ";
    if (answer.failed()) {
      askLater(waiting + answer.cause().getMessage());
    } else if (answer.result().getRemoved()) {
      result.tryComplete(new Spent());
    } else if (answer.result().getObstacle().isEmpty()) {
      askLater("the leader has added this member as a learner");
    } else {
      askLater(waiting + answer.result().getObstacle());
    }
  }

  private void askLater(String reason) {
    if (!reason.equals(waitingFor) || loop.nowNs() - loggedNs >= REPEAT_LOG_NS) {
      LOG.info("this member has no data yet: {}", reason);
      loggedNs = loop.nowNs();
    }
    waitingFor = reason;
    loop.timer(electionTimeoutNs / ROUNDS_PER_TIMEOUT, this::askAll);
  }
}
