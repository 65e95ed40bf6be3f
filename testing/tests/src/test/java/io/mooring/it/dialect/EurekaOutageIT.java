package io.mooring.it.dialect;

import static io.mooring.it.dialect.EurekaClient.instance;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.testing.Covers;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What becomes of the dialects' instances and lists while members hang or are down. */
@Tag("gate")
class EurekaOutageIT {

  private static final String WITH_TTL_CHECK =
      "{'Name':'cart','ID':'c','Port':81,'Check':{'TTL':'90s','Status':'passing'}}";

  private static MooringCluster cluster;

  @BeforeAll
  static void start() {
    cluster = MooringCluster.builder().members(3).eureka().consul().start();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void reset() {
    cluster.reset();
    cluster.members().forEach(member -> awaitSilentMembers(member, 0));
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(1)).ignoreExceptions();
  }

  private static JsonClient store(ClusterMember member) {
    return new JsonClient(member.clientUrl().getPort());
  }

  private static void awaitSilentMembers(ClusterMember observer, int count) {
    String line = "\nmooring_leases_silent_members " + count;
    soon().until(() -> store(observer).get("/metrics").body().contains(line));
  }

  @Test
  @Covers({"G2", "G3", "L11"})
  void theInstancesOfAMemberThatHangsStayForOneGraceButLeasesAndSessionsDoNot() {
    ClusterMember leader = cluster.leader();
    ClusterMember hanging = cluster.followers().get(0);
    EurekaClient.of(hanging).register(instance("pay", "runs"));
    EurekaClient.of(hanging).register(instance("pay", "dead"));
    ConsulClient.of(hanging).put("agent/service/register", WITH_TTL_CHECK);
    ConsulClient.of(hanging).put("session/create", "{'TTL':'90s'}");
    String lease = store(leader).rpc("lease/grant", JsonObject.of("TTL", 90)).getString("ID");
    String value = "{\"name\":\"pay\",\"endpoints\":[\"http://h:1\"],\"Addr\":\"h:1\"}";
    store(leader).put("/services/pay/own-lease", value, Long.parseLong(lease));

    hanging.pause();
    awaitSilentMembers(leader, 1);
    cluster.advance(Duration.ofSeconds(330));

    EurekaClient eureka = EurekaClient.of(leader);
    ConsulClient consul = ConsulClient.of(leader);
    assertThat(eureka.each("vips/pay", "status")).containsExactly("dead UP", "runs UP");
    assertThat(consul.ids("health/service/cart?passing")).containsExactly("c");
    soon().until(() -> consul.list("session/list").isEmpty());
    assertThat(eureka.code("PUT apps/PAY/runs")).isEqualTo(200);

    cluster.advance(Duration.ofSeconds(61));
    assertThat(eureka.each("vips/pay", "status")).containsExactly("runs UP");
    assertThat(consul.ids("health/service/cart?passing")).isEmpty();
  }

  @Test
  @Covers({"G2", "G5"})
  void aMemberThatRestartsAloneServesItsListsAndLosesNothingWhenTheOthersReturn() {
    ClusterMember alone = cluster.member(0);
    EurekaClient eureka = EurekaClient.of(alone);
    eureka.register(instance("pay", "a"));
    store(alone).put("/later", "so that the log records the registration as committed", 0);
    cluster.members().forEach(ClusterMember::kill);
    alone.restart();

    soon().until(() -> eureka.code("GET apps") == 200);
    assertThat(eureka.each("apps", "status")).containsExactly("a UP");
    assertThat(ConsulClient.of(alone).ids("health/service/pay")).containsExactly("a");
    assertThat(new CatalogueClient(alone.clientUrl().getPort()).get("instances").encode())
        .contains("\"id\":\"a\"");
    assertThat(eureka.code("GET apps/delta")).isEqualTo(503);
    assertThat(eureka.code("HEAD apps")).isEqualTo(503);
    for (String heartbeat : List.of("PUT apps/PAY/a", "PUT apps/PAY/unknown")) {
      assertThat(eureka.http().send(heartbeat, "").headers().firstValue("X-Mooring-Error"))
          .as("refused before the deadline")
          .hasValue("etcdserver: no leader");
    }

    cluster.member(1).restart();
    cluster.member(2).restart();
    cluster.advance(Duration.ofSeconds(200));
    assertThat(eureka.code("PUT apps/PAY/a")).isEqualTo(200);
    assertThat(eureka.register(instance("pay", "b"))).isEqualTo(204);
  }
}
