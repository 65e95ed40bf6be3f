package com.example.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.mooring.client.MooringClient;
import io.mooring.client.Registry;
import io.mooring.client.ServiceInstance;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.loadbalancer.reactive.LoadBalancedExchangeFilterFunction;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.netty.DisposableServer;
import reactor.netty.http.server.HttpServer;

/** The manual's recipe for {@code WebClient}: no call fails while a dead instance is listed. */
@MooringTest
class WebClientRetryTest {
  @EnableAutoConfiguration
  static class Application {}

  @Test
  void callsToADeadInstanceAreRepeatedOnAnother(MooringCluster cluster) {
    DisposableServer alive = server();
    DisposableServer dead = server();
    try (ConfigurableApplicationContext context =
            new SpringApplicationBuilder(Application.class)
                .run(
                    "--server.port=0",
                    "--logging.level.root=warn",
                    "--mooring.timeout=1m",
                    "--mooring.endpoints=" + cluster.endpoints(),
                    "--spring.cloud.loadbalancer.retry.enabled=true");
        MooringClient outlet =
            MooringClient.builder().endpoints(cluster.endpoints()).namespace("outlet").build()) {
      Registry registry = context.getBean(MooringClient.class).registry();
      for (DisposableServer server : List.of(alive, dead)) {
        String url = "http://127.0.0.1:" + server.port();
        registry.register(ServiceInstance.builder("pay", url).build()).join();
        outlet.registry().register(ServiceInstance.builder("ledger", url).build()).join();
      }
      dead.disposeNow();

      WebClient http =
          WebClient.builder()
              .filter(context.getBean(LoadBalancedExchangeFilterFunction.class))
              .build();
      for (String url : List.of("http://pay/", "http://ledger.service.outlet.ns.mooring/")) {
        Mono<String> call = http.get().uri(url).retrieve().bodyToMono(String.class);
        assertEquals(
            Collections.nCopies(100, "paid"),
            Flux.range(0, 100).flatMap(i -> call, 8).collectList().block());
      }
    } finally {
      alive.disposeNow();
      dead.disposeNow();
    }
  }

  private static DisposableServer server() {
    return HttpServer.create()
        .host("127.0.0.1")
        .handle((request, response) -> response.sendString(Mono.just("paid")))
        .bindNow();
  }
}
