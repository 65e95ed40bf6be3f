package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.base.Limits;
import io.mooring.member.control.ControlledMember;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.CatalogueClient.Lines;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestCluster;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The catalogue in whole members: with each engine, on followers, and without a quorum. */
@Tag("gate")
class CatalogueClusterTest {

  @TempDir Path directory;

  private static CatalogueClient api(ControlledMember member) {
    return new CatalogueClient(member.clientUrls().get(0).getPort());
  }

  @Test
  void aFollowerKnowsWhoIsHeldAndGoesOnWithoutAQuorum() throws Exception {
    try (TestCluster cluster =
        TestCluster.of(3, Map.of("lease-expiry-guard-prefixes", "/microservices/*=50"))) {
      ControlledMember leader = cluster.leader();
      ControlledMember follower = cluster.besides(leader).get(0);
      CatalogueClient api = api(follower);
      api.rpc("lease/grant", "{'ID':4,'TTL':600}");
      api.register("search", "i4", "east", 4);
      for (int id = 1; id <= 3; id++) {
        api.rpc("lease/grant", "{'ID':" + id + ",'TTL':8}");
        api.register("pay", "i" + id, "east", id);
      }
      // The guard counts a lease that was renewed for half a TTL, by the real clock.
      Runnable renew =
          () -> LongStream.rangeClosed(1, 3).forEach(cluster.client(leader)::keepAlive);
      renew.run();
      await()
          .pollInterval(Duration.ofMillis(250))
          .during(Duration.ofSeconds(4))
          .untilAsserted(renew::run);
      renew.run();

      await()
          .untilAsserted(() ->
              assertThat(api.each("instances?held=true", "id")).containsExactly("i1", "i2", "i3"));
      await()
          .untilAsserted(() ->
              assertThat(api.each("instances?ttl=true", "lease"))
                  .map(lease -> lease.toString().contains("\"held\":true"))
                  .containsExactly(true, true, true, false));

      cluster.besides(leader).get(1).kill(); // first, or it could elect the follower
      leader.kill();
      assertThat(api.each("instances?ttl=true", "id")).hasSize(4);
      assertThat(api.outcome("GET instances?held=true", "")).startsWith("50");

      try (Lines lines = api.watch("")) {
        lines.next();
        follower.close();
        assertThat(lines.next().encode()).contains("error", "server stopped");
      }
    }
  }

  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  void itIsReadAtAStartAndAfterALargeDelete(String engine) {
    int transactions = Limits.LARGE_DELETE_KEYS / 100 + 2;
    try (TestNode node = TestNode.start(directory, engine, "--catalogue=false")) {
      CatalogueClient api = new CatalogueClient(node.clientPort());
      api.rpc("lease/grant", "{'ID':1,'TTL':600}");
      IntStream.range(0, transactions).forEach(service -> register(api, service));
      api.register("pay", "stays", "east", 0);
      assertThat(api.outcome("GET services", "")).contains("404", "--catalogue");
    }
    try (TestNode node = TestNode.start(directory, engine)) {
      CatalogueClient api = new CatalogueClient(node.clientPort());
      assertThat(api.get("instances").getInteger("total")).isEqualTo(100 * transactions + 1);
      assertThat(api.each("changes", "type")).isEmpty();

      api.rpc("lease/revoke", "{'ID':1}");

      assertThat(api.each("instances", "id")).containsExactly("stays");
      assertThat(api.each("changes", "type")).hasSize(100).containsOnly("left");
    }
  }

  private static void register(CatalogueClient api, int service) {
    String value = JsonClient.base64("{\"Addr\":\"h:1\"}");
    List<String> puts =
        IntStream.range(0, 100)
            .mapToObj(id -> JsonClient.base64("/services/s" + service + "/" + id))
            .map(key -> "{'request_put':{'key':'%s','value':'%s','lease':1}}".formatted(key, value))
            .toList();
    api.rpc("kv/txn", "{'success':" + puts + "}");
  }
}
