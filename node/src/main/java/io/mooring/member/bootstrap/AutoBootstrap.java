package io.mooring.member.bootstrap;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.VertxLoop;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.member.datadir.EmptyDirectory;
import io.mooring.member.datadir.Identity;
import io.mooring.member.datadir.KnownClusterFile;
import io.mooring.member.datadir.Syncs;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.member.listeners.StartupProbes;
import io.mooring.membership.ClusterSearch;
import io.mooring.membership.JoinDecision.StartAsMember;
import io.mooring.membership.JoinDecision.Step;
import io.mooring.membership.JoiningMember;
import io.mooring.net.tls.TlsSupport;
import io.mooring.peer.JoiningMemberNetwork;
import io.mooring.peer.PeerEndpoint;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bootstraps a member that has an empty Raft log and {@code initial-cluster-state auto} or {@code
 * join}. It blocks, with no timeout, until a {@link ClusterSearch} has found a cluster to join or
 * bootstrap. Meanwhile the peer URLs respond to other joining members, and the metrics URLs tell a
 * supervisor that the member is alive but not ready.
 */
public final class AutoBootstrap {

  private static final Logger LOG = LoggerFactory.getLogger(AutoBootstrap.class);

  private static final long CLOSING_POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);

  private final NodeConfig config;
  private final VertxLoop loop;
  private final Loop files;
  private final TlsSupport peerTls;
  private final TlsSupport clientTls;
  private final BooleanSupplier closing;

  /** The member ID in the data directory has been removed from the cluster. */
  public static final class RemovedException extends StartupException {
    private static final long serialVersionUID = 1L;

    RemovedException() {
      super("the member has been permanently removed from the cluster");
    }
  }

  /**
   * Prepares the bootstrap.
   *
   * @param files a thread that may block
   * @param closing whether the host wants to abort startup
   */
  public AutoBootstrap(
      NodeConfig config,
      VertxLoop loop,
      Loop files,
      TlsSupport peerTls,
      TlsSupport clientTls,
      BooleanSupplier closing) {
    this.config = config;
    this.loop = loop;
    this.files = files;
    this.peerTls = peerTls;
    this.clientTls = clientTls;
    this.closing = closing;
  }

  /**
   * Returns the bootstrap for a first startup.
   *
   * @throws StartupException if a setting is invalid; the message names the setting and the rule
   */
  public Bootstrap begin() {
    Bootstrap.checkAutomatic(config);
    try (EmptyDirectory directory =
        EmptyDirectory.open(
            config.dataDir(), config.disk().walDir(), Syncs.of(config.disk().syncs()))) {
      while (true) {
        long ownId = MemberIds.automatic(directory.id());
        Step step =
            search(
                new Identity(0, ownId),
                directory.seenCluster(),
                knownCluster -> persistKnownCluster(directory, knownCluster));
        if (step instanceof StartAsMember membership) {
          directory.setJoining(
              membership.members().stream()
                  .anyMatch(it -> it.getID() == ownId && it.getIsLearner()));
          return bootstrap(membership);
        }
        directory.assignNewId();
      }
    }
  }

  /**
   * Returns the bootstrap for a member that found its cluster, but was stopped before it received
   * any entry from the leader.
   *
   * @throws RemovedException if the cluster has since removed the member
   */
  public Bootstrap resume(Identity identity) {
    KnownCluster knownCluster = KnownClusterFile.MET.read(config.dataDir());
    if (search(identity, knownCluster, more -> {}) instanceof StartAsMember membership) {
      return bootstrap(membership);
    }
    throw new RemovedException();
  }

  /** Returns the sorted peer URLs of each member in initial-cluster, keyed by member name. */
  public static SortedMap<String, List<String>> initialMembers(NodeConfig config) {
    SortedMap<String, List<String>> initialMembers = new TreeMap<>();
    config
        .cluster()
        .members()
        .forEach((name, urls) -> initialMembers.put(name, PeerUrls.sortedStrings(urls)));
    return initialMembers;
  }

  private Bootstrap bootstrap(StartAsMember membership) {
    LOG.info(
        "{} cluster {} as member {}",
        membership.bootstrapping() ? "bootstrapping" : "joining",
        Long.toHexString(membership.clusterId()),
        Long.toHexString(membership.memberId()));
    return Bootstrap.ofAutomatic(config, membership);
  }

  /**
   * Persists the discovered cluster. If the disk is full, the member keeps this information only in
   * memory.
   */
  private void persistKnownCluster(EmptyDirectory directory, KnownCluster knownCluster) {
    files.execute(() -> {
      try {
        directory.storeSeenCluster(knownCluster);
      } catch (IOException e) {
        LOG.warn(
            "data-dir: {}: failed to record the discovered cluster: {}",
            config.dataDir(),
            e.getMessage());
      }
    });
  }

  private Step search(
      Identity identity, KnownCluster knownCluster, Consumer<KnownCluster> onClusterSeen) {
    long electionTimeoutNs = config.timing().electionTimeoutNs();
    JoiningMemberNetwork network = new JoiningMemberNetwork(loop, peerTls, electionTimeoutNs);
    ClusterSearch search =
        new ClusterSearch(
            loop,
            joiningMember(identity),
            callsOver(network),
            knownCluster,
            onClusterSeen,
            electionTimeoutNs);
    Handler<HttpServerRequest> endpoint = network.endpoint(search);
    List<InternalListeners> listeners = new ArrayList<>();
    try {
      listeners.add(
          bound(
              InternalListeners.start(
                  loop,
                  config.urls().listenPeer(),
                  peerTls,
                  request -> servePeer(request, endpoint))));
      StartupProbes probes = new StartupProbes("membership", search::waitingFor);
      listeners.add(bound(InternalListeners.startMetrics(loop, config, clientTls, probes)));
      Future<Step> found = search.start();
      loop.execute(() -> checkClosing(search, found));
      return BlockingFutures.awaitWithoutTimeout(found, "discovering the cluster");
    } finally {
      search.stop(new StartupException("startup aborted"));
      loop.execute(network::close);
      listeners.forEach(bound -> BlockingFutures.await(bound.close(), "closing the listeners"));
      Promise<Void> stored = loop.promise();
      loop.execute(() -> files.execute(stored::complete));
      BlockingFutures.await(stored.future(), "recording the discovered cluster");
    }
  }

  private JoiningMember joiningMember(Identity identity) {
    SortedMap<String, List<String>> initialMembers = initialMembers(config);
    List<String> advertised = PeerUrls.sortedStrings(config.urls().advertisePeer());
    Member member =
        Member.newBuilder()
            .setID(identity.memberId())
            .setName(config.name())
            .addAllPeerURLs(initialMembers.getOrDefault(config.name(), advertised))
            .build();
    return new JoiningMember(
        member,
        identity.clusterId(),
        initialMembers,
        config.cluster().token(),
        config.cluster().needsInit());
  }

  private static ClusterSearch.Calls callsOver(JoiningMemberNetwork network) {
    return new ClusterSearch.Calls() {
      @Override
      public Future<ClusterDescription> describe(
          String url, DescribeCluster request, long timeoutNs) {
        return network.describe(url, request, timeoutNs);
      }

      @Override
      public Future<JoinResponse> join(String url, JoinRequest request, long timeoutNs) {
        return network.join(url, request, timeoutNs);
      }
    };
  }

  private static InternalListeners bound(Future<InternalListeners> listening) {
    return BlockingFutures.await(listening, "listening");
  }

  private static void servePeer(HttpServerRequest request, Handler<HttpServerRequest> endpoint) {
    if (PeerEndpoint.serves(request)) {
      endpoint.handle(request);
    } else {
      InternalListeners.notFound(request);
    }
  }

  private void checkClosing(ClusterSearch search, Future<Step> found) {
    if (closing.getAsBoolean()) {
      search.stop(new StartupException("startup aborted: " + search.waitingFor()));
    } else if (!found.isComplete()) {
      loop.timer(CLOSING_POLL_INTERVAL_NS, () -> checkClosing(search, found));
    }
  }
}
