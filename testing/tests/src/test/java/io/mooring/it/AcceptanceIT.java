package io.mooring.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Put;
import io.mooring.client.ServiceInstance;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.Calls;
import io.mooring.testing.RawClient;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpResponseExpectation;
import io.vertx.junit5.VertxExtension;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What the README says, from top to bottom, with the program that the build has made. */
@ExtendWith(VertxExtension.class)
class AcceptanceIT {

  private static final List<String> ENGINES = List.of("lmdb", "rocksdb", "memory");

  @TempDir Path directory;

  /** Each list of instances that the watcher has got. */
  private final List<Set<String>> watched = new CopyOnWriteArrayList<>();

  @Test
  void aRegistryOutlivesItsLeaderAndChangesItsEngines(Vertx vertx) {
    // Three members, each on another engine.
    try (ServerCluster cluster =
            ServerCluster.startDirect(
                directory, ENGINES.stream().map(AcceptanceIT::program).toList());
        MooringClient greeter = connect(cluster);
        MooringClient shop = connect(cluster);
        Discovery watcher = shop.registry().discover("greeter", this::record)) {
      watcher.ready().join();
      shop.put("greeting", "hello").join();

      // Instances have leases. The watcher sees them come, and go unless they are renewed.
      register(greeter, "a");
      await()
          .ignoreExceptionsMatching(AcceptanceIT::leaseHasExpired)
          .until(() -> {
            registerWithoutRenewals(greeter, "b"); // again, so it outlasts a slow watcher
            return watched.contains(Set.of("a", "b"));
          });
      awaitWatched("a");

      // The leader dies. The others elect one, and take registrations.
      int dead = cluster.awaitLeader();
      cluster.kill9(dead);
      assertThat(cluster.awaitLeader()).isNotEqualTo(dead);
      register(greeter, "c");
      awaitWatched("a", "c");

      // A rolling restart, which begins with the dead member, gives each the next engine.
      HttpClient http = vertx.createHttpClient();
      for (int step = 0; step < ENGINES.size(); step++) {
        int member = (dead + step) % ENGINES.size();
        String engine = ENGINES.get((member + 1) % ENGINES.size());
        if (member != dead) {
          cluster.sigterm(member);
        }
        cluster.becomes(member, program(engine));
        cluster.restart(member);
        int port = cluster.clientPorts().get(member);
        await().ignoreExceptions().until(() -> get(http, port, "/readyz").await().contains("ok"));

        assertThat(cluster.dataDir(member).resolve("FORMAT"))
            .content()
            .contains("engine=" + engine);
        try (RawClient etcdClient = new RawClient(port)) {
          assertThat(Calls.get(etcdClient, "greeting")).isEqualTo("hello");
        }
      }

      // The watcher has missed nothing, and has lost no instance on the way.
      register(greeter, "d");
      awaitWatched("a", "c", "d");
      assertThat(watched).endsWith(Set.of("a"), Set.of("a", "c"), Set.of("a", "c", "d"));
    }
  }

  @Test
  @Tag("gate")
  void theBenchmarkComparesEnginesAndGivesAVerdict() {
    List<String> arguments =
        List.of(
            "bench",
            "put",
            "--engines=lmdb,memory",
            "--keys=1000",
            "--clients=2",
            "--rounds=1",
            "--seconds=1",
            "--warm-up=1",
            "--data-dir=" + directory,
            "--output=" + directory.resolve("report.html"));
    try (ServerProcess bench = ServerProcess.bare(Map.of(), arguments)) {
      assertThat(bench.awaitEnd(300)).as(bench.output()).isZero();
      assertThat(bench.output())
          .contains("lmdb", "memory")
          .containsSubsequence(
              "! One round",
              "Highest throughput",
              "Lowest latency",
              "No recommendation on speed, latency or disk: only one round was run",
              "storage-engine: lmdb")
          .doesNotContain("failed");
    }
    assertThat(directory.resolve("report.html")).isNotEmptyFile();
  }

  private static Program program(String engine) {
    return Program.mooring(engine, Program.STEADY_LEADER);
  }

  private static MooringClient connect(ServerCluster cluster) {
    return MooringClient.builder()
        .endpoints(cluster.clientPorts().stream().map(ServerProcess::url).toList())
        .timeout(Duration.ofMinutes(1))
        .sessionTtl(Duration.ofSeconds(30))
        .build();
  }

  private static void register(MooringClient client, String id) {
    ServiceInstance instance =
        ServiceInstance.builder("greeter", "http://127.0.0.1:8080").id(id).build();
    client.registry().register(instance).join();
  }

  /** Fails if the machine is so slow that the lease expires before the put. */
  private static void registerWithoutRenewals(MooringClient client, String id) {
    long lease = client.leases().grant(Duration.ofSeconds(5)).join().id();
    client
        .execute(
            Put.of("/services/greeter/" + id, "{\"Addr\":\"127.0.0.1:8081\"}").withLease(lease))
        .join();
  }

  private static boolean leaseHasExpired(Throwable failure) {
    return failure.getCause() instanceof MooringException cause
        && cause.reason() == MooringException.Reason.NOT_FOUND;
  }

  private void record(List<ServiceInstance> instances) {
    watched.add(instances.stream().map(ServiceInstance::id).collect(Collectors.toSet()));
  }

  private void awaitWatched(String... ids) {
    await().untilAsserted(() -> assertThat(watched).last().isEqualTo(Set.of(ids)));
  }

  private static Future<String> get(HttpClient http, int port, String path) {
    return http.request(HttpMethod.GET, port, "127.0.0.1", path)
        .compose(request ->
            request
                .send()
                .expecting(HttpResponseExpectation.SC_OK)
                .compose(HttpClientResponse::body))
        .map(Buffer::toString);
  }
}
