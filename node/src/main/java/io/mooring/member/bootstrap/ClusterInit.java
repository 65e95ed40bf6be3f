package io.mooring.member.bootstrap;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.InitRequest;
import io.mooring.api.internalpb.InitResponse;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.VertxLoop;
import io.mooring.membership.JoiningMember;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.net.tls.TlsSupport;
import io.mooring.peer.JoiningMemberNetwork;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Implements {@code mooring init}. It asks every initial member whether it knows of a cluster,
 * tells the first one to bootstrap a new cluster, and waits until that cluster is serving. The
 * first initial member repeats the check, including with members that the command cannot reach.
 * Confined to one event loop.
 */
public final class ClusterInit {

  private static final long DESCRIBE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);
  private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(200);

  private final VertxLoop loop;
  private final JoiningMemberNetwork network;
  private final SortedMap<String, List<String>> initialMembers;
  private final InitRequest request;
  private final Consumer<String> progress;
  private final Promise<Long> result;

  private long deadlineNs;
  private String waitingFor = "";

  private ClusterInit(
      VertxLoop loop, NodeConfig config, TlsSupport tls, Consumer<String> progress) {
    this.loop = loop;
    this.network = new JoiningMemberNetwork(loop, tls, DESCRIBE_TIMEOUT_NS);
    this.initialMembers = AutoBootstrap.initialMembers(config);
    this.request =
        InitRequest.newBuilder()
            .setTokenDigest(JoiningMember.tokenDigest(config.cluster().token()))
            .build();
    this.progress = progress;
    this.result = loop.promise();
  }

  /**
   * Bootstraps a cluster. Blocks.
   *
   * @param config provides the initial members and the cluster token
   * @param tls used for {@code https} peer URLs
   * @param progress told what the command is waiting for, whenever that changes
   * @return the cluster ID
   * @throws StartupException if a member rejects the request or the timeout expires
   */
  public static long run(
      NodeConfig config, TlsSupport tls, Duration timeout, Consumer<String> progress) {
    if (config.cluster().members().isEmpty()) {
      throw new StartupException("init: initial-cluster must list the initial members");
    }
    Vertx vertx = Vertx.vertx(VertxLoop.options().setEventLoopPoolSize(1));
    try {
      VertxLoop loop = new VertxLoop(vertx.getOrCreateContext());
      ClusterInit init = new ClusterInit(loop, config, tls, progress);
      loop.execute(() -> init.start(timeout.toNanos()));
      return BlockingFutures.awaitWithoutTimeout(init.result.future(), "init");
    } finally {
      BlockingFutures.await(vertx.close(), "closing the connections");
    }
  }

  private void start(long timeoutNs) {
    deadlineNs = loop.nowNs() + timeoutNs;
    attempt();
  }

  private void attempt() {
    Map<String, String> failures = new TreeMap<>();
    describeAll(failures).onSuccess(responses -> onDescribed(responses, failures));
  }

  private void onDescribed(
      Map<String, ClusterDescription> responses, Map<String, String> failures) {
    for (Map.Entry<String, ClusterDescription> response : responses.entrySet()) {
      long ownId = response.getValue().getClusterId();
      long knownId = ownId != 0 ? ownId : response.getValue().getKnown().getClusterId();
      if (knownId != 0) {
        fail(
            String.format(
                Locale.ROOT,
                "rejected: the member at %s already %s cluster %x, which members with no data join"
                    + " automatically; see docs/operate/cluster.md",
                response.getKey(),
                ownId != 0 ? "belongs to" : "knows of",
                knownId));
        return;
      }
    }
    String first = initialMembers.firstKey();
    List<String> urls = initialMembers.getOrDefault(first, List.of());
    String url = urls.stream().filter(responses::containsKey).findFirst().orElse(null);
    if (url == null) {
      String reason = "%s: %s".formatted(urls.get(0), failures.get(urls.get(0)));
      retry("waiting for initial member %s (%s)".formatted(first, reason), this::attempt);
    } else {
      // Let even the last attempt get its response, or it could bootstrap a cluster and still
      // report a failure.
      long timeoutNs = Math.max(0, deadlineNs - loop.nowNs()) + 2 * DESCRIBE_TIMEOUT_NS;
      network.init(url, request, timeoutNs).onComplete(response -> onResponse(first, response));
    }
  }

  private void onResponse(String first, AsyncResult<InitResponse> response) {
    if (response.failed()) {
      retry(
          "no response from initial member %s (%s)"
              .formatted(first, ConnectFailure.reason(response.cause())),
          this::attempt);
    } else if (response.result().hasClusterId()) {
      awaitServing(response.result().getClusterId());
    } else if (response.result().hasRejection()) {
      fail("rejected by initial member %s: %s".formatted(first, response.result().getRejection()));
    } else {
      retry(response.result().getFailureReason(), this::attempt);
    }
  }

  private void awaitServing(long clusterId) {
    describeAll(new TreeMap<>())
        .onSuccess(responses -> {
          if (responses.values().stream()
              .anyMatch(response -> allMembersStarted(response, clusterId))) {
            result.complete(clusterId);
          } else {
            retry(
                String.format(
                    Locale.ROOT,
                    "bootstrapped cluster %x; waiting for its members to start",
                    clusterId),
                () -> awaitServing(clusterId));
          }
        });
  }

  /**
   * Whether all of the cluster's members have started. A member has a name only once it has served.
   */
  private static boolean allMembersStarted(ClusterDescription cluster, long clusterId) {
    return cluster.getClusterId() == clusterId
        && cluster.getMembersCount() > 0
        && cluster.getMembersList().stream().noneMatch(member -> member.getName().isEmpty());
  }

  /**
   * Returns the responses by peer URL, and adds the reason for each missing one to {@code
   * failures}.
   */
  private Future<Map<String, ClusterDescription>> describeAll(Map<String, String> failures) {
    Map<String, ClusterDescription> responses = new TreeMap<>();
    List<Future<ClusterDescription>> calls = new ArrayList<>();
    for (List<String> urls : initialMembers.values()) {
      for (String url : urls) {
        calls.add(
            network
                .describe(url, DescribeCluster.getDefaultInstance(), DESCRIBE_TIMEOUT_NS)
                .andThen(response -> {
                  if (response.succeeded()) {
                    responses.put(url, response.result());
                  } else {
                    failures.put(url, ConnectFailure.reason(response.cause()));
                  }
                }));
      }
    }
    return Future.join(calls).transform(all -> Future.succeededFuture(responses));
  }

  private void retry(String reason, Runnable step) {
    if (loop.nowNs() - deadlineNs >= 0) {
      fail("timed out: " + reason);
      return;
    }
    if (!reason.equals(waitingFor)) {
      waitingFor = reason;
      progress.accept(reason);
    }
    loop.timer(RETRY_NS, step);
  }

  private void fail(String reason) {
    result.fail(new StartupException("init: " + reason));
  }
}
