package io.mooring.it.dialect;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.testing.CatalogueClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An instance is registered through one door, and changed through another. */
@Tag("gate")
class DoorsIT {

  private static final String REGISTER = "agent/service/register";

  private static MooringCluster cluster;
  private static CatalogueClient api;
  private static EurekaClient eureka;
  private static ConsulClient consul;

  @BeforeAll
  static void start() {
    cluster = MooringCluster.builder().eureka().consul().start();
    ClusterMember member = cluster.leader();
    api = new CatalogueClient(member.clientUrl().getPort());
    eureka = EurekaClient.of(member);
    consul = ConsulClient.of(member);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static String name(String service, String id) {
    return "{'service':'%s','id':'%s','endpoints':['tcp://h:1']}".formatted(service, id);
  }

  private static String call(String route, String service, String id) {
    String body = name(service, id);
    return api.outcome(
        "POST " + route, route.equals("register") ? body : body.replaceAll(",'endpoints.*", "}"));
  }

  private static List<Object> statuses(String service) {
    return api.each("instances?service=" + service, "status");
  }

  @Test
  @Covers("G1")
  void anotherDoorReplacesOrRemovesOnlyWhatNoProgramKeeps() {
    eureka.register(EurekaClient.instance("leased", "a"));
    consul.put(REGISTER, "{'Name':'renewed','ID':'a','Check':{'TTL':'10m','Status':'passing'}}");
    consul.put(REGISTER, "{'Name':'static','ID':'s'}");

    for (String route : List.of("register", "deregister")) {
      assertThat(call(route, "leased", "a")).startsWith("409");
      assertThat(call(route, "renewed", "a@127.0.0.1")).startsWith("409");
    }
    assertThat(eureka.register(EurekaClient.instance("renewed", "a@127.0.0.1"))).isEqualTo(409);
    assertThat(eureka.code("PUT apps/leased/a")).isEqualTo(200);

    assertThat(call("register", "static", "s@127.0.0.1")).startsWith("200");
    assertThat(api.each("instances?service=static", "via")).containsExactly("api");
    consul.put(REGISTER, "{'Name':'static','ID':'s'}");
    assertThat(call("deregister", "static", "s@127.0.0.1")).contains("\"deleted\":true");
  }

  @Test
  @Covers("G1")
  void anUndrainEndsAnOverrideAndMaintenanceTogetherWithADrain() {
    eureka.register(EurekaClient.instance("pay", "a"));
    assertThat(eureka.code("PUT apps/pay/a/status?value=OUT_OF_SERVICE")).isEqualTo(200);
    consul.put(REGISTER, "{'Name':'mail','ID':'m'}");
    consul.put("agent/service/maintenance/m?enable=true", "");
    call("drain", "mail", "m@127.0.0.1");
    assertThat(List.of(statuses("pay"), statuses("mail"))).containsOnly(List.of("DRAINED"));

    assertThat(call("undrain", "pay", "a")).startsWith("200").doesNotContain("warning");
    assertThat(call("undrain", "mail", "m@127.0.0.1")).startsWith("200").doesNotContain("warning");

    assertThat(List.of(statuses("pay"), statuses("mail"))).containsOnly(List.of("UP"));
    assertThat(consul.ids("health/service/mail?passing")).containsExactly("m");
  }

  @Test
  void anUndrainSaysThatTheProgramHasDrainedItself() {
    eureka.register(EurekaClient.instance("shy", "a").put("status", "OUT_OF_SERVICE"));
    assertThat(call("undrain", "shy", "a"))
        .startsWith("409")
        .contains("only the application can undrain");

    call("drain", "shy", "a");
    assertThat(call("undrain", "shy", "a")).startsWith("200").contains("remains drained");
    assertThat(api.each("controls?service=shy", "id")).isEmpty();
    assertThat(statuses("shy")).containsExactly("DRAINED");
  }

  @Test
  @Covers("G1")
  void whatBothDialectsSeeAsOneServiceIsOneInTheCatalogue() {
    eureka.register(EurekaClient.instance("OrderService", "e"));
    consul.put(REGISTER, "{'Name':'OrderService','ID':'order'}");
    consul.put(REGISTER, "{'Name':'CartService','ID':'cart'}");
    eureka.register(EurekaClient.instance("CartService", "e"));

    assertThat(api.each("services?search=service", "name"))
        .containsExactly("CartService", "orderservice");
    assertThat(List.of(statuses("CartService"), statuses("orderservice")))
        .containsOnly(List.of("UP", "UP"));
    assertThat(eureka.code("PUT apps/CARTSERVICE/e")).isEqualTo(200);
    assertThat(eureka.code("DELETE apps/CARTSERVICE/e")).isEqualTo(200);
    assertThat(statuses("CartService")).hasSize(1);
  }
}
