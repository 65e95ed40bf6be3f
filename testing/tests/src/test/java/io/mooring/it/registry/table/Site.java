package io.mooring.it.registry.table;

import static io.mooring.client.BlockingClient.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.mooring.client.ClientBuilder;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** The cluster of one condition, its clients, and a server for its probes. */
public final class Site implements AutoCloseable {

  /** Every caller sends this login, also while users are off. */
  static final String USER = "app";

  static final String PASSWORD = "secret";

  /** Of the session that a Java client shares among the trials. */
  static final Duration SHARED_SESSION_TTL = Duration.ofMinutes(30);

  /** All namespaces share it, so the noisy one must not reach it. */
  private static final long QUOTA_BYTES = 256 << 20;

  public final MooringCluster cluster;

  /** Gets the calls of the samples. It begins as a follower, if there is one. */
  final ClusterMember target;

  /** Gets the calls before and after them. It begins as the leader. */
  final ClusterMember other;

  final MooringClient root;
  final ExecutorService threads = Executors.newCachedThreadPool();

  private final Map<ClusterMember, MooringClient> clients = new ConcurrentHashMap<>();
  private final HttpServer probed;
  private final AtomicInteger probeCount = new AtomicInteger();
  private int sentSamples;

  public Site(int memberCount, MooringCluster.Builder builder) throws IOException {
    probed = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    probed.createContext(
        "/",
        probe -> {
          probeCount.incrementAndGet();
          probe.sendResponseHeaders(200, -1);
          probe.close();
        });
    probed.start();
    cluster =
        builder
            .members(memberCount)
            .eureka()
            .consul()
            .healthChecks()
            .flag("quota-backend-bytes", Long.toString(QUOTA_BYTES))
            .start();
    other = cluster.leader();
    target = memberCount == 1 ? other : cluster.followers().get(0);
    root = clientOf(other).user("root", PASSWORD).build();
  }

  /** Returns the builder of a client that stays with one member. */
  static ClientBuilder clientOf(ClusterMember member) {
    return MooringClient.builder()
        .endpoints(member.clientUrl().toString())
        .discoverMembers(false)
        .sessionTtl(SHARED_SESSION_TTL)
        .timeout(Duration.ofSeconds(30))
        .user(USER, PASSWORD);
  }

  MooringClient client(ClusterMember member) {
    return clients.computeIfAbsent(member, same -> clientOf(member).build());
  }

  void closeClients() {
    clients.values().forEach(MooringClient::close);
    clients.clear();
  }

  /** Waits until a member has applied all that is acknowledged, and returns the revision. */
  long catchUp(ClusterMember member) {
    return await(client(member).execute(Get.key("/any"))).revision();
  }

  /** Sends each sample once, as a load for other tests. The members take turns. */
  public void sendEverySample(List<ClusterMember> members) {
    List<Sample> samples =
        Stream.concat(HttpSamples.all().stream(), JavaSamples.all().stream()).toList();
    for (int i = 0; i < samples.size(); i++) {
      Trial trial = new Trial(this, samples.get(i), "s" + sentSamples++);
      trial.prepare(trial.sample.steps());
      ClusterMember member = members.get(i % members.size());
      catchUp(member);
      Answer answer = trial.send(member, 1);
      assertThat(answer.isFailed()).as("%s: %s", trial.sample, answer).isFalse();
    }
    closeClients();
  }

  String probeUrl() {
    return "http://127.0.0.1:" + probed.getAddress().getPort() + "/";
  }

  int probeCount() {
    return probeCount.get();
  }

  /** Returns the names of all keys and leases. */
  Set<String> contents() {
    Set<String> all = new TreeSet<>();
    root.blocking().scan(Get.prefix("/").keysOnly()).forEach(key -> all.add(key.key().toString()));
    await(root.leases().list()).forEach(id -> all.add("lease " + Long.toHexString(id)));
    return all;
  }

  @Override
  public void close() {
    threads.shutdownNow();
    closeClients();
    root.close();
    cluster.close();
    probed.stop(0);
  }
}
