package com.example.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.gateway.discovery.DiscoveryLocatorProperties;
import org.springframework.cloud.gateway.discovery.GatewayDiscoveryClientAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

/** Without its built-in predicate, each route of the discovery locator matches every path. */
@MooringTest
class RefreshTest {
  private static final String FILTERS =
      "/config/gateway/spring.cloud.gateway.server.webflux.discovery.locator.filters";

  @Test
  void aRefreshKeepsTheBuiltInRulesUnlessPropertiesReplaceThem(MooringCluster cluster) {
    try (ConfigurableApplicationContext context =
        SpringApplication.run(
            Gateway.class,
            "--server.port=0",
            "--logging.level.root=warn",
            "--mooring.timeout=1m",
            "--mooring.config.watch=false",
            "--mooring.endpoints=" + cluster.endpoints())) {
      DiscoveryLocatorProperties locator = context.getBean(DiscoveryLocatorProperties.class);
      ContextRefresher refresher = context.getBean(ContextRefresher.class);

      refresher.refresh();
      assertEquals(
          GatewayDiscoveryClientAutoConfiguration.initPredicates(), locator.getPredicates());
      assertEquals(GatewayDiscoveryClientAutoConfiguration.initFilters(), locator.getFilters());

      context.getBean(MooringClient.class).blocking().put(FILTERS, "");
      refresher.refresh();
      assertEquals(
          GatewayDiscoveryClientAutoConfiguration.initPredicates(), locator.getPredicates());
      assertEquals(List.of(), locator.getFilters());
    }
  }
}
