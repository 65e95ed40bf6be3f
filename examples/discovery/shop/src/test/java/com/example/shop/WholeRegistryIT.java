package com.example.shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.mooring.client.BlockingClient;
import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;

/** Two namespaces, a checked database, a configuration that changes, and a gateway that follows. */
class WholeRegistryIT extends Applications {

  private static final String ROUTE =
      """
      spring.cloud.gateway.server.webflux.routes:
        - id: today
          uri: lb://shop
          predicates: [Path=/today]
          filters: [SetPath=/offer]
      """;

  @Test
  void aNamespaceHasItsOwnServicesAndConfiguration() throws Exception {
    try (MooringCluster cluster = MooringCluster.builder().members(3).healthChecks().start();
        MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      BlockingClient store = client.blocking();
      endpoints = cluster.endpoints();
      store.put("/config/shop/application.yml", "shop.offer: apples");
      store.put("/namespaces/test/config/shop/shop/offer", "pears");
      URI shop = start("shop", "target/shop.jar", "default").resolve("/offer");
      URI gateway = start("gateway", "../gateway/target/gateway.jar", "default");
      URI testShop = start("shop", "target/shop.jar", "test").resolve("/offer");

      try (ServerSocket database = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress())) {
        register(cluster.member(0).clientUrl(), database.getLocalPort());
        soon().until(() -> get(gateway.resolve("/shop/offer")), "apples"::equals);
        assertEquals("closed", get(testShop), "the database is not in its namespace");

        store.put("/config/shop/application.yml", "shop.offer: plums");
        store.put("/config/gateway/routes.yml", ROUTE);
        soon().until(() -> get(gateway.resolve("/today")), "plums"::equals);
      }
      soon().until(() -> get(shop), "closed"::equals);
    }
  }

  /** Returns the URL that the application has registered. */
  private URI start(String name, String jar, String namespace) throws IOException {
    spring(name + "-" + namespace, jar, "--mooring.namespace=" + namespace);
    try (MooringClient client =
        MooringClient.builder().endpoints(endpoints).namespace(namespace).build()) {
      Discovery found = client.registry().discover(name);
      return soon().until(found::instances, all -> !all.isEmpty()).get(0).endpoints().get(0);
    }
  }

  private static void register(URI member, int port) throws Exception {
    String body =
        """
        {"service": "orders-db", "endpoints": ["postgres://127.0.0.1:%1$d"],
         "checks": [{"url": "tcp://127.0.0.1:%1$d", "interval": "1s"}]}
        """
            .formatted(port);
    HttpRequest request =
        HttpRequest.newBuilder(member.resolve("/catalogue/v1/register"))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> response =
        HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), response.body());
  }
}
