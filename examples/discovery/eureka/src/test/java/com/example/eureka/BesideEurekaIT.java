package com.example.eureka;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.netflix.eureka.EurekaDiscoveryClient;
import org.springframework.cloud.netflix.eureka.server.EnableEurekaServer;
import org.springframework.cloud.netflix.eureka.serviceregistry.EurekaRegistration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;
import reactor.core.publisher.Flux;

/** A service in the middle of its move: one instance in Eureka, one in Mooring, one in both. */
@MooringTest
class BesideEurekaIT {
  private static final int ONLY_IN_MOORING = 1;

  @EnableAutoConfiguration
  @EnableEurekaServer
  static class EurekaServer {}

  @EnableAutoConfiguration
  static class Application {}

  private final Deque<ConfigurableApplicationContext> started = new ArrayDeque<>();

  @AfterEach
  void stop() {
    started.forEach(ConfigurableApplicationContext::close);
  }

  @Test
  void anApplicationRegistersInBothAndSeesTheInstancesOfBoth(MooringCluster cluster)
      throws IOException {
    int eurekaPort = freePort();
    String eureka =
        "eureka.client.service-url.defaultZone=http://localhost:" + eurekaPort + "/eureka/";
    run(
        EurekaServer.class,
        eureka,
        "server.port=" + eurekaPort,
        "mooring.enabled=false",
        "eureka.client.register-with-eureka=false",
        "eureka.client.fetch-registry=false",
        "eureka.server.use-read-only-response-cache=false");
    String pay = "spring.application.name=pay";
    ConfigurableApplicationContext old =
        run(
            Application.class,
            pay,
            eureka,
            "eureka.instance.instance-id=old",
            "mooring.enabled=false");
    ConfigurableApplicationContext both =
        run(
            Application.class,
            pay,
            eureka,
            "eureka.instance.instance-id=both",
            "eureka.client.healthcheck.enabled=true",
            "management.endpoints.web.exposure.include=serviceregistry",
            "spring.cloud.loadbalancer.cache.ttl=1s",
            "mooring.endpoints=" + cluster.endpoints());
    DiscoveryClient discovery = both.getBean(DiscoveryClient.class);
    DiscoveryClient inEureka = both.getBean(EurekaDiscoveryClient.class);
    LoadBalancerClient balancer = both.getBean(LoadBalancerClient.class);
    assertInstanceOf(EurekaRegistration.class, both.getBean(Registration.class));

    try (MooringClient mooring =
        MooringClient.builder()
            .endpoints(cluster.endpoints())
            .timeout(Duration.ofMinutes(1))
            .build()) {
      mooring
          .registry()
          .register(
              io.mooring.client.ServiceInstance.builder(
                      "pay", "http://127.0.0.1:" + ONLY_IN_MOORING)
                  .id("new")
                  .build())
          .join();
      soon().until(() -> ports(inEureka, "pay"), sorted(port(old), port(both))::equals);
      soon().until(() -> statuses(mooring), List.of(Status.UP, Status.UP)::equals);
      List<Integer> all = sorted(ONLY_IN_MOORING, port(old), port(both));
      soon().until(() -> ports(discovery, "pay"), all::equals);
      assertEquals(all, ports(discovery, "PAY"));
      Flux<ServiceInstance> reactive =
          both.getBean(ReactiveDiscoveryClient.class).getInstances("pay");
      assertEquals(all, reactive.map(ServiceInstance::getPort).sort().collectList().block());
      assertEquals(
          all, Stream.generate(() -> balancer.choose("pay").getPort()).limit(3).sorted().toList());

      setStatus(both, "OUT_OF_SERVICE");
      soon().until(() -> ports(discovery, "pay"), sorted(ONLY_IN_MOORING, port(old))::equals);
      assertEquals(List.of(Status.DRAINED, Status.UP), statuses(mooring));
      setStatus(both, "UP");
      soon().until(() -> statuses(mooring), List.of(Status.UP, Status.UP)::equals);
      soon().until(() -> ports(inEureka, "pay"), sorted(port(old), port(both))::equals);

      // While Mooring is away, a name that was never asked for is still found in Eureka.
      cluster.member(0).pause();
      try {
        assertEquals(sorted(port(old), port(both)), ports(discovery, "Pay"));
      } finally {
        cluster.member(0).resume();
      }
    }
  }

  private ConfigurableApplicationContext run(Class<?> application, String... properties) {
    ConfigurableApplicationContext context =
        new SpringApplicationBuilder(application)
            .properties(
                "spring.main.banner-mode=off",
                "spring.jmx.enabled=false",
                "logging.level.root=warn",
                "server.address=127.0.0.1",
                "server.port=0",
                "mooring.timeout=1m",
                "eureka.instance.hostname=localhost",
                "eureka.client.jersey.enabled=false",
                "eureka.client.disable-delta=true",
                "eureka.client.initial-instance-info-replication-interval-seconds=1",
                "eureka.client.instance-info-replication-interval-seconds=1",
                "eureka.client.cache-refresh-executor-exponential-back-off-bound=3",
                "eureka.client.registry-fetch-interval-seconds=1")
            .properties(properties)
            .run();
    started.push(context);
    return context;
  }

  private static void setStatus(ConfigurableApplicationContext application, String status) {
    RestClient.create()
        .post()
        .uri(url(application) + "/actuator/serviceregistry")
        .contentType(MediaType.APPLICATION_JSON)
        .body("{\"status\":\"" + status + "\"}")
        .retrieve()
        .toBodilessEntity();
  }

  private static List<Status> statuses(MooringClient mooring) {
    return mooring.registry().instances("pay").join().stream().map(it -> it.status()).toList();
  }

  private static List<Integer> ports(DiscoveryClient discovery, String service) {
    return discovery.getInstances(service).stream().map(ServiceInstance::getPort).sorted().toList();
  }

  private static List<Integer> sorted(Integer... ports) {
    return Stream.of(ports).sorted().toList();
  }

  private static String url(ConfigurableApplicationContext application) {
    return "http://127.0.0.1:" + port(application);
  }

  private static int port(ConfigurableApplicationContext application) {
    return application.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
  }

  /** Eureka's server must know its own URL, or it takes the default one for a peer. */
  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(2));
  }
}
