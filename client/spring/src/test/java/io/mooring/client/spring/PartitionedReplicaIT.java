package io.mooring.client.spring;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.context.ConfigurableApplicationContext;

/** Applications start in a region whose read replicas are partitioned from the members. */
@Tag("gate")
class PartitionedReplicaIT extends StarterFixture {

  @Test
  void anApplicationStartsFromTheLastKnownDataAndCatchesUp() {
    try (MooringCluster cluster =
            MooringCluster.builder().user("app", "secret", "/").readReplicas(2).start();
        MooringClient store =
            MooringClient.builder()
                .urls(cluster.clientUrls())
                .user("app", "secret")
                .timeout(Duration.ofMinutes(1))
                .sessionTtl(Duration.ofMinutes(10))
                .build()) {
      ClusterMember[] region = cluster.readReplicas().toArray(ClusterMember[]::new);
      store.put("/config/shop/offer", "apples").join();
      store.put("/config/shop/application.yml", "limit: 1").join();
      store.put("/config/shop/application.yml", "limit: [").join();
      store.registry().register(ServiceInstance.builder("pay", "http://pay:80").build()).join();
      cluster.advance(Duration.ofSeconds(1)); // waits until the replicas have caught up
      cluster.partition(region);
      store.put("/config/shop/offer", "pears").join();

      LogLines log = new LogLines();
      ConfigurableApplicationContext shop = run(shopAt(region, "mooring:").initializers(log));
      ConfigurableApplicationContext optional =
          run(shopAt(region, "optional:mooring:").properties("mooring.registration.enabled=false"));

      assertThat(shop.getEnvironment().getProperty("offer")).isEqualTo("apples");
      assertThat(shop.getEnvironment().getProperty("limit")).isEqualTo("1");
      assertThat(optional.getEnvironment().getProperty("offer")).isEqualTo("apples");
      assertThat(log.toString()).contains("last known configuration", "once it has one");
      assertThat(chosen(shop.getBean(LoadBalancerClient.class))).containsExactly("http://pay:80");
      soon().until(() -> shop.getBean(DiscoveryClient.class).getServices().contains("pay"));

      cluster.heal();

      soon().until(() -> shop.getEnvironment().getProperty("offer"), "pears"::equals);
      soon()
          .until(() ->
              store.registry().instances("shop").join().stream()
                  .anyMatch(instance -> instance.status() == Status.UP));
      shop.close();
      optional.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theLogNamesThePartitionOnceAndDoesNotBlameTheEndpoints(boolean failFast) {
    try (MooringCluster cluster =
        MooringCluster.builder().user("app", "secret", "/").readReplicas(1).start()) {
      ClusterMember[] region = cluster.readReplicas().toArray(ClusterMember[]::new);
      cluster.advance(Duration.ofSeconds(1)); // waits until the replica has caught up
      cluster.partition(region);

      LogLines log = new LogLines();
      ConfigurableApplicationContext shop =
          run(
              shopAt(region, "optional:mooring:")
                  .properties(
                      "mooring.timeout=8s",
                      "mooring.registration.fail-fast=" + failFast,
                      "logging.level." + MooringServiceRegistry.class.getName() + "=debug")
                  .initializers(log));

      soon().until(() -> log.toString().matches("(?s).*(DEBUG Cannot register|endpoints).*"));
      assertThat(log.toString()).doesNotContain("mooring.endpoints");
      assertThat(log.toString().lines())
          .filteredOn(line -> line.startsWith("WARN") && line.contains("register"))
          .singleElement(STRING)
          .contains("read replica", "has no leader");
      shop.close();
    }
  }

  @Test
  void aMemberWithoutALeaderStillFailsTheStartup() {
    try (MooringCluster cluster = MooringCluster.start(2)) {
      cluster.member(1).kill();
      ClusterMember[] survivor = {cluster.member(0)};
      SpringApplicationBuilder shop =
          shopAt(survivor, "mooring:").properties("mooring.timeout=3s", "logging.level.root=off");
      assertThatThrownBy(() -> run(shop)).hasMessageContaining("Mooring is unavailable");
    }
  }

  private SpringApplicationBuilder shopAt(ClusterMember[] region, String location) {
    return shop()
        .properties(
            "spring.config.import=" + location,
            "mooring.endpoints="
                + Stream.of(region).map(it -> it.clientUrl().toString()).collect(joining(",")),
            "mooring.timeout=20s",
            "mooring.failover-timeout=500ms",
            "mooring.username=app",
            "mooring.password=secret");
  }
}
