package io.mooring.client.spring;

import static org.awaitility.Awaitility.await;

import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.StandardEnvironment;

/**
 * Runs applications with the starter against one member. They have no web server, which takes
 * seconds to start; the example {@code discovery} has one, and a gateway, and Eureka.
 */
@MooringTest
@Timeout(300)
abstract class StarterFixture {
  @EnableAutoConfiguration
  static class Application {}

  private final List<ConfigurableApplicationContext> started = new ArrayList<>();
  String endpoint;
  MooringClient mooring;

  @BeforeEach
  void connect(MooringCluster cluster) {
    endpoint = cluster.clientUrls().get(0).toString();
    mooring = MooringClient.builder().endpoints(endpoint).timeout(Duration.ofMinutes(1)).build();
  }

  @AfterEach
  void close() {
    started.forEach(ConfigurableApplicationContext::close);
    mooring.close();
  }

  SpringApplicationBuilder shop() {
    return application(
        "spring.application.name=shop",
        "mooring.registration.host=shop.example",
        "mooring.registration.port=80");
  }

  SpringApplicationBuilder application(String... properties) {
    return new SpringApplicationBuilder(Application.class)
        .environment(withoutVariables())
        .web(WebApplicationType.NONE)
        .properties(
            "spring.main.banner-mode=off",
            "logging.level.root=warn",
            "mooring.timeout=1m",
            "mooring.failover-timeout=1m",
            "mooring.endpoints=" + endpoint)
        .properties(properties);
  }

  /** A variable of the shell, such as {@code C}, would override the property of that name. */
  private static StandardEnvironment withoutVariables() {
    return new StandardEnvironment() {
      @Override
      public Map<String, Object> getSystemEnvironment() {
        return Map.of();
      }
    };
  }

  static <T> ApplicationContextInitializer<GenericApplicationContext> bean(
      String name, Class<T> type, T bean) {
    return context -> context.registerBean(name, type, () -> bean);
  }

  ConfigurableApplicationContext run(SpringApplicationBuilder application) {
    ConfigurableApplicationContext context = application.run();
    started.add(context);
    return context;
  }

  static Set<String> chosen(LoadBalancerClient balancer) {
    return Stream.generate(() -> balancer.choose("pay").getUri().toString())
        .limit(4)
        .collect(Collectors.toSet());
  }

  Registration register(ServiceInstance.Builder instance) {
    return mooring.registry().register(instance.build()).join();
  }

  void awaitStatuses(Status... expected) {
    soon().until(this::statuses, List.of(expected)::equals);
  }

  List<Status> statuses() {
    return mooring.registry().instances("shop").join().stream()
        .map(ServiceInstance::status)
        .toList();
  }

  static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(10));
  }
}
