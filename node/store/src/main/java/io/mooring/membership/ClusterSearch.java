package io.mooring.membership;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.InitRequest;
import io.mooring.api.internalpb.InitResponse;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.base.LogThrottle;
import io.mooring.eventloop.Loop;
import io.mooring.membership.JoinDecision.Findings;
import io.mooring.membership.JoinDecision.IdAlreadyUsed;
import io.mooring.membership.JoinDecision.RequestJoin;
import io.mooring.membership.JoinDecision.StartAsMember;
import io.mooring.membership.JoinDecision.Step;
import io.mooring.membership.JoinDecision.Wait;
import io.mooring.net.tls.TlsFailures;
import io.mooring.peer.JoiningMemberNetwork;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the cluster for a member with no data. It queries the other members in rounds, and carries
 * out the steps that {@link JoinDecision} returns. It queries the initial members, the members that
 * they list, and any members that have called it, because the leader need not be an initial member.
 * It also queries its own peer URLs.
 *
 * <p>Once the member has seen a cluster, it remembers that cluster across restarts, and reports it
 * in every request and response. A single contact with any one empty member therefore keeps all of
 * them from bootstrapping a second cluster. Confined to one loop, unless a method says otherwise.
 */
public final class ClusterSearch implements JoiningMemberNetwork.PeerRequestHandler {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);

  // Durations in election timeouts. A running member tries to connect more than once within
  // LISTEN_TIMEOUTS.
  private static final int DESCRIBE_TIMEOUTS = 2;
  private static final int JOIN_TIMEOUTS = 7;
  private static final int LISTEN_TIMEOUTS = 2;

  private static final int ROUNDS_PER_TIMEOUT = 2;

  /** Far more peer URLs than any cluster has. */
  private static final int MAX_LEARNED_URLS = 64;

  private static final int MAX_URL_CHARS = 1_024;

  private static final long WAIT_LOG_INTERVAL_NS = TimeUnit.SECONDS.toNanos(30);

  /** Calls peer URLs. The futures complete on the loop, and fail after the timeout. */
  public interface Calls {

    Future<ClusterDescription> describe(String url, DescribeCluster request, long timeoutNs);

    Future<JoinResponse> join(String url, JoinRequest request, long timeoutNs);
  }

  private final Loop loop;
  private final JoiningMember self;
  private final Calls calls;
  private final Consumer<KnownCluster> persistKnownCluster;
  private final long electionTimeoutNs;
  private final Promise<Step> result;

  /** Oldest first. */
  private final Set<String> learnedUrls = new LinkedHashSet<>();

  /** The {@code mooring init} requests that the next round will respond to. */
  private final List<Promise<InitResponse>> pendingInitRequests = new ArrayList<>();

  /** The first cluster that this member has seen, together with the learned URLs. */
  private KnownCluster knownCluster;

  private long startedNs;
  private final LogThrottle waitLogThrottle = new LogThrottle(WAIT_LOG_INTERVAL_NS);
  private volatile String waitingFor = "contacting the other members";

  /**
   * Creates a search. Nothing runs until {@link #start}.
   *
   * @param knownCluster the value last passed to {@code persistKnownCluster}, in an earlier run
   * @param persistKnownCluster persists what the member knows about a cluster; called on the loop,
   *     and must not block
   */
  public ClusterSearch(
      Loop loop,
      JoiningMember self,
      Calls calls,
      KnownCluster knownCluster,
      Consumer<KnownCluster> persistKnownCluster,
      long electionTimeoutNs) {
    this.loop = loop;
    this.self = self;
    this.calls = calls;
    this.knownCluster = knownCluster;
    this.persistKnownCluster = persistKnownCluster;
    this.startedNs = loop.nowNs(); // other members may query this one before start()
    this.learnedUrls.addAll(knownCluster.getPeerUrlsList());
    this.electionTimeoutNs = electionTimeoutNs;
    this.result = loop.promise();
  }

  /**
   * Starts the search. Call once, from any thread, after the member is listening on its peer URLs.
   *
   * @return a {@link JoinDecision.StartAsMember} or {@link IdAlreadyUsed}
   */
  public Future<Step> start() {
    loop.execute(() -> {
      startedNs = loop.nowNs();
      queryAll();
    });
    return result.future();
  }

  /**
   * Stops the search, and fails its future with {@code reason} unless it has already completed. Any
   * thread.
   */
  public void stop(Throwable reason) {
    loop.execute(() -> result.tryFail(reason));
  }

  /** Returns what the member is waiting for. Any thread. */
  public String waitingFor() {
    return waitingFor;
  }

  /**
   * Describes this member to a peer. Fails once the search has finished, because this member may
   * belong to a cluster by then.
   */
  @Override
  public Future<ClusterDescription> describe(DescribeCluster request) {
    if (result.future().isComplete()) {
      return Future.failedFuture("this member is starting");
    }
    // A cluster with a different token may call because one of its former members had this address.
    // The digest filters out such calls.
    KnownCluster announced = request.getKnown();
    if (request
        .getKnownDigest()
        .equals(JoiningMember.announcementDigest(announced.getClusterId(), self.token()))) {
      learn(announced.getClusterId(), announced.getPeerUrlsList());
    }
    ClusterDescription.Builder response = ClusterDescription.newBuilder();
    response
        .setClusterId(self.clusterId())
        .setKnown(knownCluster)
        .setListening(!hasListenedLongEnough());
    // A member that knows of a cluster withholds its ID, so that no caller can bootstrap another.
    boolean bootstrapsWithCaller =
        knownCluster.getClusterId() == 0
            && request.getBootstrapDigest().equals(self.bootstrapDigest());
    if (bootstrapsWithCaller || request.getJoiningMemberId() == self.member().getID()) {
      response.setJoiningMember(self.member());
    }
    return Future.succeededFuture(response.build());
  }

  /**
   * Handles {@code mooring init}. The request applies only to the next round that starts, and is
   * never persisted.
   */
  @Override
  public Future<InitResponse> init(InitRequest request, boolean hasPeerCertificate) {
    if (result.future().isComplete()) {
      return Future.failedFuture("this member is starting");
    }
    if (!hasPeerCertificate
        && !request.getTokenDigest().equals(JoiningMember.tokenDigest(self.token()))) {
      return Future.succeededFuture(
          rejection(
              "it has a different initial-cluster-token, and no peer certificate was presented"));
    }
    if (!self.isFirstInitialMember()) {
      return Future.succeededFuture(
          rejection(
              "it is not the first of the initial members "
                  + String.join(", ", self.initialMembers().keySet())));
    }
    Promise<InitResponse> response = loop.promise();
    pendingInitRequests.add(response);
    return response.future();
  }

  /**
   * Learns the cluster from a peer's connection handshake. If all initial members have lost their
   * disks, this is the only way to find the members that joined later.
   */
  @Override
  public void onGreeting(PeerGreeting greeting) {
    learn(greeting.getClusterId(), greeting.getPeerUrlsList());
  }

  private void learn(long clusterId, Collection<String> peerUrls) {
    if (clusterId == 0 || result.future().isComplete()) {
      return;
    }
    for (String url : peerUrls) {
      if (url.length() <= MAX_URL_CHARS
          && learnedUrls.add(url)
          && learnedUrls.size() > MAX_LEARNED_URLS) {
        learnedUrls.remove(learnedUrls.iterator().next());
      }
    }
    long firstId = knownCluster.getClusterId() == 0 ? clusterId : knownCluster.getClusterId();
    KnownCluster updated =
        KnownCluster.newBuilder().setClusterId(firstId).addAllPeerUrls(learnedUrls).build();
    if (!updated.equals(knownCluster)) {
      knownCluster = updated;
      persistKnownCluster.accept(updated);
    }
  }

  private void queryAll() {
    if (result.future().isComplete()) {
      return;
    }
    Set<String> urls = new LinkedHashSet<>(learnedUrls);
    self.initialMembers().values().forEach(urls::addAll);
    urls.addAll(self.member().getPeerURLsList());
    DescribeCluster request =
        ClusterAnnouncer.announcement(knownCluster, self.token()).toBuilder()
            .setBootstrapDigest(self.bootstrapDigest())
            .setJoiningMemberId(self.member().getID())
            .build();
    List<Promise<InitResponse>> roundInits = List.copyOf(pendingInitRequests);
    pendingInitRequests.clear();
    Map<String, ClusterDescription> responses = new TreeMap<>();
    Map<String, String> tlsFaults = new TreeMap<>();
    long timeoutNs = DESCRIBE_TIMEOUTS * electionTimeoutNs;
    Future.join(
            urls.stream()
                .map(url ->
                    calls
                        .describe(url, request, timeoutNs)
                        .map(it -> responses.put(url, it))
                        .andThen(done -> recordTlsFault(url, done, tlsFaults)))
                .toList())
        .onComplete(all -> decide(responses, tlsFaults, roundInits));
  }

  private static void recordTlsFault(
      String url, AsyncResult<?> call, Map<String, String> tlsFaults) {
    if (call.failed() && TlsFailures.isTlsError(call.cause())) {
      tlsFaults.put(url, TlsFailures.reason(call.cause()));
    }
  }

  private void decide(
      Map<String, ClusterDescription> responses,
      Map<String, String> tlsFaults,
      List<Promise<InitResponse>> roundInits) {
    if (result.future().isComplete()) {
      return;
    }
    for (ClusterDescription response : responses.values()) {
      learn(response.getKnown().getClusterId(), response.getKnown().getPeerUrlsList());
      learn(response.getClusterId(), ClusterAnnouncer.peerUrls(response.getMembersList()));
    }
    Findings findings =
        new Findings(
            responses, tlsFaults, knownCluster, hasListenedLongEnough(), !roundInits.isEmpty());
    Step step = JoinDecision.decide(self, findings);
    roundInits.forEach(init -> init.complete(initResponse(step)));
    switch (step) {
      case Wait wait -> retryLater(wait.reason());
      case RequestJoin joinStep -> {
        JoinRequest request =
            JoinRequest.newBuilder()
                .setClusterId(joinStep.clusterId())
                .setMember(self.member())
                .setTokenDigest(JoiningMember.tokenDigest(self.token()))
                .build();
        calls
            .join(joinStep.leaderUrl(), request, JOIN_TIMEOUTS * electionTimeoutNs)
            .onComplete(response -> onJoinResponse(joinStep, response));
      }
      default -> result.complete(step);
    }
  }

  private boolean hasListenedLongEnough() {
    return loop.nowNs() - startedNs >= LISTEN_TIMEOUTS * electionTimeoutNs;
  }

  private InitResponse initResponse(Step step) {
    if (knownCluster.getClusterId() != 0) {
      return rejection(
          String.format(
              Locale.ROOT, "it already knows of cluster %x", knownCluster.getClusterId()));
    }
    return step instanceof StartAsMember startAsMember
        ? InitResponse.newBuilder().setClusterId(startAsMember.clusterId()).build()
        : InitResponse.newBuilder().setFailureReason(((Wait) step).reason()).build();
  }

  private static InitResponse rejection(String reason) {
    return InitResponse.newBuilder().setRejection(reason).build();
  }

  private void onJoinResponse(RequestJoin joinStep, AsyncResult<JoinResponse> response) {
    String waiting = "waiting for the leader at " + joinStep.leaderUrl() + ": ";
    if (response.failed()) {
      retryLater(waiting + response.cause().getMessage());
    } else if (response.result().getRemoved()) {
      result.tryComplete(new IdAlreadyUsed());
    } else if (response.result().getFailureReason().isEmpty()) {
      retryLater("the leader has added this member as a learner");
    } else {
      retryLater(waiting + response.result().getFailureReason());
    }
  }

  private void retryLater(String reason) {
    if (!reason.equals(waitingFor)) {
      waitLogThrottle.reset();
    }
    if (waitLogThrottle.tryAcquire(loop.nowNs())) {
      LOG.info("this member has no data yet: {}", reason);
    }
    waitingFor = reason;
    loop.timer(electionTimeoutNs / ROUNDS_PER_TIMEOUT, this::queryAll);
  }
}
