package io.mooring.it.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.mooring.client.BlockingClient;
import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.it.cluster.Leaders;
import io.mooring.testing.CatalogueClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks on a cluster of the test kit, by its virtual clock. No probe is due by the real one. */
@Tag("gate")
class HealthChecksIT {

  private static final Duration INTERVAL = Duration.ofHours(1);

  private volatile IntSupplier status = () -> 200;
  private final AtomicInteger probes = new AtomicInteger();
  private HttpServer server;
  private String url;

  @BeforeEach
  void listen() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          probes.incrementAndGet();
          exchange.sendResponseHeaders(status.getAsInt(), -1);
          exchange.close();
        });
    server.start();
    url = "http://127.0.0.1:" + server.getAddress().getPort();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private static CatalogueClient api(ClusterMember member) {
    return new CatalogueClient(member.clientUrl().getPort());
  }

  private void register(MooringCluster cluster, String check) {
    api(cluster.leader())
        .call(
            "POST register",
            "{'service':'db','id':'a','endpoints':['%s'],'checks':[{%s}]}".formatted(url, check));
  }

  private String probe() {
    return "'url':'" + url + "','interval':'1h','timeout':'30s'";
  }

  private static List<Object> statuses(MooringCluster cluster) {
    return api(cluster.leader()).each("instances", "status");
  }

  private static long revision(MooringCluster cluster) {
    return api(cluster.leader()).get("instances").getLong("revision");
  }

  @Test
  void onlyAConfirmedChangeOfStatusIsWritten() {
    try (MooringCluster cluster = Leaders.steady(3).healthChecks().start();
        MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      Discovery db = client.blocking().discover("db");
      register(cluster, probe());
      cluster.advance(Duration.ZERO);
      assertThat(statuses(cluster)).containsExactly("UP");
      await().until(() -> db.instances().size() == 1);
      long up = revision(cluster);

      // The leader would ask a further member if the first one took a second; see
      // IndirectProbesTest.
      cluster.partition(cluster.followers().get(0));
      AtomicInteger failures = new AtomicInteger(1);
      status = () -> failures.getAndDecrement() > 0 ? 503 : 200;
      probes.set(0);
      cluster.advance(INTERVAL);
      assertThat(probes).as("the leader, and a second member").hasValue(2);
      assertThat(revision(cluster)).isEqualTo(up);
      cluster.heal();

      status = () -> 503;
      cluster.advance(INTERVAL);
      assertThat(api(cluster.leader()).each("problems", "reason"))
          .containsExactly("a is down: HTTP 503");
      await().until(() -> db.instances().isEmpty());
      long down = revision(cluster);

      status = () -> 500;
      cluster.leader().kill();
      cluster.advance(INTERVAL);
      cluster.members().forEach(ClusterMember::restart);
      cluster.advance(INTERVAL);
      assertThat(api(cluster.leader()).each("instances", "modRevision"))
          .containsExactly((int) down);

      status = () -> 200;
      cluster.advance(INTERVAL);
      assertThat(statuses(cluster)).containsExactly("UP");
    }
  }

  @Test
  void withoutASecondOpinionTheStatusStays() {
    try (MooringCluster cluster =
            Leaders.steady(3).flag(0, "health-check-networks", "127.0.0.1").start();
        MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      Leaders.moveTo(cluster, cluster.member(0));
      register(cluster, probe());
      cluster.advance(Duration.ZERO);
      status = () -> 503;
      cluster.advance(INTERVAL);
      assertThat(client.blocking().instances("db"))
          .extracting(ServiceInstance::status)
          .containsExactly(Status.UP);
      assertThat(cluster.logs()).contains("no other member can confirm the failed probe");
    }
  }

  @Test
  void failuresInARowAndTheTimeForRemovalCount() {
    try (MooringCluster cluster = MooringCluster.builder().healthChecks().start()) {
      register(cluster, probe() + ",'failures':2,'removeAfter':'3h'");
      cluster.advance(Duration.ZERO);
      status = () -> 503;
      cluster.advance(INTERVAL);
      assertThat(statuses(cluster)).containsExactly("UP");
      cluster.advance(INTERVAL);
      assertThat(statuses(cluster)).containsExactly("DOWN");
      cluster.advance(INTERVAL);
      assertThat(statuses(cluster)).containsExactly("DOWN");
      IntStream.range(0, 4)
          .takeWhile(hour -> !statuses(cluster).isEmpty())
          .forEach(hour -> cluster.advance(INTERVAL));
      assertThat(statuses(cluster)).isEmpty();
      cluster.advance(INTERVAL);
      assertThat(api(cluster.leader()).each("problems", "name")).as("retired").isEmpty();
    }
  }

  @Test
  void aTtlRunsOutAndALateRenewalRevives() {
    try (MooringCluster cluster = Leaders.steady(3).start()) {
      register(cluster, "'ttl':'100s','removeAfter':'1h'");
      for (ClusterMember member : cluster.members()) {
        cluster.advance(Duration.ofSeconds(60));
        api(member).call("POST renew", "{'service':'db','id':'a'}");
      }
      assertThat(statuses(cluster)).containsExactly("UP");
      cluster.advance(Duration.ofSeconds(110));
      assertThat(api(cluster.leader()).each("problems", "reason"))
          .containsExactly("a is down: not renewed within 100 s");

      api(cluster.followers().get(0)).call("POST renew", "{'service':'db','id':'a'}");
      await().until(() -> statuses(cluster), List.of("UP")::equals);
      cluster.advance(Duration.ofSeconds(110));
      cluster.advance(INTERVAL);
      assertThat(statuses(cluster)).isEmpty();
    }
  }

  @Test
  void theJavaClientKeepsTheResultOfItsCheck() {
    try (MooringCluster cluster = MooringCluster.builder().healthChecks().start();
        MooringClient client =
            MooringClient.builder()
                .urls(cluster.clientUrls())
                .namespace("test")
                .sessionTtl(Duration.ofDays(1))
                .build()) {
      BlockingClient store = client.blocking();
      ServiceInstance instance =
          ServiceInstance.builder("pay", url).healthCheck(url, INTERVAL).build();
      Registration registration = store.register(instance);
      assertThat(store.instances("pay")).containsExactly(instance);
      assertThat(api(cluster.leader()).each("instances?namespace=test", "status"))
          .containsExactly("UP");

      status = () -> 503;
      cluster.advance(INTERVAL);
      await().until(() -> registration.instance().status() == Status.DOWN);
      registration.update(instance.toBuilder().version("2").build()).join();
      assertThat(store.instances("pay"))
          .extracting(it -> it.status() + it.version())
          .containsExactly("DOWN2");

      api(cluster.leader())
          .call("POST drain", "{'namespace':'test','service':'pay','id':'" + instance.id() + "'}");
      status = () -> 200;
      cluster.advance(INTERVAL);
      assertThat(store.instances("pay"))
          .extracting(ServiceInstance::status)
          .containsExactly(Status.DRAINED);
      api(cluster.leader())
          .call(
              "POST undrain", "{'namespace':'test','service':'pay','id':'" + instance.id() + "'}");
      await().until(() -> registration.instance().status() == Status.UP);
      assertThat(store.services()).containsExactly("pay");
      assertThat(api(cluster.leader()).each("services", "name")).isEmpty();
    }
  }

  @Test
  void aMembersOwnPortIsRefusedAtRegistration() {
    try (MooringCluster cluster = MooringCluster.builder().healthChecks().start()) {
      assertThatThrownBy(() -> register(cluster, "'url':'" + cluster.endpoints() + "/v3/kv/range'"))
          .hasMessageContaining("the port belongs to a cluster member");
    }
  }

  @Test
  void anInstanceThatOnlyTheLeaderCannotReachComesUpAgain() {
    try (MooringCluster cluster = Leaders.steady(3).healthChecks().start()) {
      status = () -> 503;
      register(cluster, probe());
      cluster.advance(Duration.ZERO);
      assertThat(statuses(cluster)).containsExactly("DOWN");

      AtomicInteger ofTheLeader = new AtomicInteger(3);
      status = () -> ofTheLeader.getAndDecrement() > 0 ? 503 : 200;
      for (int probe = 0; probe < 3; probe++) {
        cluster.advance(INTERVAL);
      }
      assertThat(statuses(cluster)).containsExactly("UP");
    }
  }
}
