package com.example.shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.mooring.client.BlockingClient;
import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two teams with least-privilege roles, a checked database, a configuration that changes, and a
 * gateway that follows.
 */
class WholeRegistryIT extends Applications {

  private static final String PASSWORD = "secret";

  private static final List<String> ROLES =
      List.of(
          "auth service shop --calls greeter,orders-db,outlet/shop --grant shop",
          "auth service gateway --calls shop,outlet/shop --grant gateway",
          "auth namespace default --read-only --grant gateway",
          "auth service shop -n outlet --calls orders-db --grant outlet-shop");

  private static final String ROUTES =
      """
      spring.cloud.gateway.server.webflux.routes:
        - id: today
          uri: lb://shop
          predicates: [Path=/today]
          filters: [SetPath=/offer]
        - id: outlet
          uri: lb://shop.service.outlet.ns.mooring
          predicates: [Path=/outlet]
          filters: [SetPath=/offer]
      """;

  @Test
  void eachTeamHasItsOwnNamespaceAndOneCallsTheOther(@TempDir Path temp) throws Exception {
    try (MooringCluster cluster =
            MooringCluster.builder().members(3).healthChecks().user("root", PASSWORD).start();
        MooringClient client =
            MooringClient.builder().endpoints(cluster.endpoints()).user("root", PASSWORD).build()) {
      BlockingClient store = client.blocking();
      endpoints = cluster.endpoints();
      createUsers(client, temp);
      store.put("/config/shop/application.yml", "shop.offer: apples");
      store.put("/namespaces/outlet/config/shop/shop/offer", "pears");
      URI shop = start(store, "shop", "default", "shop");
      URI gateway = start(store, "gateway", "default", "gateway");

      // The first call fails, because the other team has not started yet.
      assertThrows(UncheckedIOException.class, () -> get(shop.resolve("/outlet-offer")));
      assertTrue(
          Files.readString(Path.of("target", "shop-default.log"))
              .contains("cannot find service shop in namespace outlet"));
      URI outlet = start(store, "shop", "outlet", "outlet-shop");

      try (ServerSocket database = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress())) {
        register(cluster.member(0).clientUrl(), "default", database.getLocalPort());
        soon().until(() -> get(gateway.resolve("/shop/offer")), "apples"::equals);
        assertEquals(
            "closed", get(outlet.resolve("/offer")), "the database is not in its namespace");

        register(cluster.member(0).clientUrl(), "outlet", database.getLocalPort());
        soon().until(() -> get(shop.resolve("/outlet-offer")), "pears"::equals);

        store.put("/config/shop/application.yml", "shop.offer: plums");
        store.put("/config/gateway/routes.yml", ROUTES);
        soon().until(() -> get(gateway.resolve("/today")), "plums"::equals);
        assertEquals("pears", get(gateway.resolve("/outlet")));
      }
      soon().until(() -> get(shop.resolve("/offer")), "closed"::equals);
    }
  }

  /** Creates the roles with the real commands, which the test kit's server jar includes. */
  private void createUsers(MooringClient root, Path temp) throws Exception {
    for (String user : List.of("shop", "gateway", "outlet-shop")) {
      root.auth().addUser(user, PASSWORD).join();
    }
    Path jar = temp.resolve("mooring.jar");
    try (InputStream in =
        MooringCluster.class.getResourceAsStream("/META-INF/mooring/server.jar")) {
      Files.copy(in, jar);
    }
    for (String command : ROLES) {
      List<String> words = new ArrayList<>(List.of(jar.toString()));
      words.addAll(List.of(command.split(" ")));
      words.addAll(List.of("--user=root:" + PASSWORD, "--endpoints=" + endpoints));
      int exitCode = java("auth", words.toArray(String[]::new)).waitFor();
      assertEquals(0, exitCode, Files.readString(Path.of("target", "auth.log")));
    }
  }

  /** Returns the URL that the application has registered. */
  private URI start(BlockingClient root, String name, String namespace, String user)
      throws IOException {
    spring(
        name + "-" + namespace,
        "../%1$s/target/%1$s.jar".formatted(name),
        "--mooring.namespace=" + namespace,
        "--mooring.username=" + user,
        "--mooring.password=" + PASSWORD);
    try (Discovery found = root.discover(name + ".service." + namespace + ".ns.mooring")) {
      return soon().until(found::instances, all -> !all.isEmpty()).get(0).endpoints().get(0);
    }
  }

  private static void register(URI member, String namespace, int port) throws Exception {
    String body =
        """
        {"namespace": "%2$s", "service": "orders-db",
         "endpoints": ["postgres://127.0.0.1:%1$d"],
         "checks": [{"url": "tcp://127.0.0.1:%1$d", "interval": "1s"}]}
        """
            .formatted(port, namespace);
    String credentials = Base64.getEncoder().encodeToString(("root:" + PASSWORD).getBytes(UTF_8));
    HttpRequest request =
        HttpRequest.newBuilder(member.resolve("/catalogue/v1/register"))
            .header("Content-Type", "application/json")
            .header("Authorization", "Basic " + credentials)
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> response =
        HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), response.body());
  }
}
