package com.example.configuration;

import static com.example.configuration.Applications.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mooring.client.BlockingClient;
import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.context.ConfigurableApplicationContext;

/** The starter replaces two beans of Spring's load balancer, which each version must still have. */
@MooringTest
class WeightsTest {

  private static final int CALLS = 1000;

  @EnableAutoConfiguration
  static class Caller {}

  @ParameterizedTest
  @ValueSource(strings = {"", "zone-preference", "weighted"})
  void callsFollowAnOperatorsWeight(String configuration, MooringCluster cluster) {
    String setting = configuration.isEmpty() ? "none" : "spring.cloud.loadbalancer.configurations";
    try (MooringClient client = Applications.client(cluster);
        ConfigurableApplicationContext caller =
            Applications.builder(cluster, Caller.class)
                .properties(setting + "=" + configuration)
                .run()) {
      BlockingClient mooring = client.blocking();
      for (String host : List.of("old", "canary")) {
        mooring.register(
            ServiceInstance.builder("till", "http://" + host + ":80").id(host).build());
      }
      assertEquals(CALLS / 2, callsOfCanary(caller));

      setWeight(mooring, caller, 25);
      assertEquals(CALLS / 5.0, callsOfCanary(caller), 10);

      if (!configuration.equals("weighted")) { // Spring's own cannot add these up.
        setWeight(mooring, caller, Integer.MAX_VALUE);
        assertEquals(CALLS, callsOfCanary(caller), 1);
      }
    }
  }

  @Test
  void springWarnsOfNothingAtAStartNotEvenOfTheBypassedCache(MooringCluster cluster) {
    ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    warnings.start();
    Logger logger = (Logger) LoggerFactory.getLogger("org.springframework");
    try {
      Applications.builder(cluster, Caller.class)
          .properties("spring.config.import=mooring:")
          .initializers(context -> logger.addAppender(warnings))
          .run()
          .close();
    } finally {
      logger.detachAppender(warnings);
    }
    assertEquals(List.of(), warnings.list);
  }

  /** Does what {@code mooring weight} does, and waits until the caller knows. */
  private static void setWeight(
      BlockingClient mooring, ConfigurableApplicationContext caller, int weight) {
    mooring.put("/mooring/registry/control/till/canary", "{\"weight\":" + weight + "}");
    DiscoveryClient discovery = caller.getBean(DiscoveryClient.class);
    soon()
        .until(
            () ->
                discovery.getInstances("till").stream()
                    .anyMatch(it -> it.getMetadata().get("weight").equals("" + weight)));
  }

  private static long callsOfCanary(ConfigurableApplicationContext caller) {
    LoadBalancerClient balancer = caller.getBean(LoadBalancerClient.class);
    return Stream.generate(() -> balancer.choose("till").getHost())
        .limit(CALLS)
        .filter("canary"::equals)
        .count();
  }
}
