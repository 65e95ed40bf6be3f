package com.example.starter;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.mooring.client.BlockingClient;
import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.support.RestClientAdapter;
import org.springframework.web.service.annotation.GetExchange;
import org.springframework.web.service.annotation.HttpExchange;
import org.springframework.web.service.invoker.HttpServiceProxyFactory;

/** OpenFeign and HTTP interfaces call by name, and follow the instances that come and go. */
@MooringTest
class DeclarativeClientsIT {

  @FeignClient("greeter")
  interface FeignGreeter {
    @GetMapping("/")
    String greet();
  }

  @FeignClient("greeter.service.outlet.ns.mooring")
  interface OutletGreeter {
    @GetMapping("/")
    String greet();
  }

  @HttpExchange("http://greeter")
  interface HttpGreeter {
    @GetExchange("/")
    String greet();
  }

  @EnableAutoConfiguration
  @EnableFeignClients(clients = {FeignGreeter.class, OutletGreeter.class})
  static class Shop {
    @Bean
    @LoadBalanced
    RestClient.Builder services() {
      return RestClient.builder();
    }

    @Bean
    HttpGreeter greeter(@LoadBalanced RestClient.Builder services) {
      return HttpServiceProxyFactory.builderFor(RestClientAdapter.create(services.build()))
          .build()
          .createClient(HttpGreeter.class);
    }
  }

  @EnableAutoConfiguration
  @RestController
  static class Greeter {
    @Value("${greeter.name}")
    private String name;

    @GetMapping("/")
    String greet() {
      return name;
    }
  }

  @Test
  void bothCallEveryInstanceThatIsUp(MooringCluster cluster) {
    try (ConfigurableApplicationContext shop =
            Applications.run(cluster, Shop.class, "spring.application.name=shop");
        ConfigurableApplicationContext ada = greeter(cluster, "Ada")) {
      try (ConfigurableApplicationContext bob = greeter(cluster, "Bob")) {
        assertAnswers(shop, Set.of("Ada", "Bob"));
      }
      assertAnswers(shop, Set.of("Ada"));

      // Another team lists Ada's server too, and ours no longer does.
      try (MooringClient outlet =
          MooringClient.builder().endpoints(cluster.endpoints()).namespace("outlet").build()) {
        BlockingClient ours = shop.getBean(MooringClient.class).blocking();
        ServiceInstance instance = ours.instances("greeter").getFirst();
        outlet.blocking().register(instance);
        ours.put("/mooring/registry/control/greeter/" + instance.id(), "{\"drain\":true}");
        Applications.soon()
            .until(() -> shop.getBean(DiscoveryClient.class).getInstances("greeter").isEmpty());
        assertEquals("Ada", shop.getBean(OutletGreeter.class).greet());
      }
    }
  }

  private static ConfigurableApplicationContext greeter(MooringCluster cluster, String name) {
    return Applications.run(
        cluster, Greeter.class, "spring.application.name=greeter", "greeter.name=" + name);
  }

  private static void assertAnswers(ConfigurableApplicationContext shop, Set<String> names) {
    DiscoveryClient discovery = shop.getBean(DiscoveryClient.class);
    Applications.soon().until(() -> discovery.getInstances("greeter").size() == names.size());
    assertEquals(names, answers(shop.getBean(FeignGreeter.class)::greet));
    assertEquals(names, answers(shop.getBean(HttpGreeter.class)::greet));
  }

  private static Set<String> answers(Supplier<String> call) {
    return Stream.generate(call).limit(4).collect(Collectors.toSet());
  }
}
