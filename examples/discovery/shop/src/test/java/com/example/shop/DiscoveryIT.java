package com.example.shop;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the jars of the services. Their output is in {@code target/*.log}. */
@MooringTest(members = 3)
class DiscoveryIT {
  private static final String GREETER = "../greeter/target/greeter.jar";
  private static final String ADA = "Hello from Ada";
  private static final String BOB = "Hello from Bob";
  private static final Executor CALLERS = new ForkJoinPool(8);

  private final List<Process> processes = new ArrayList<>();

  /** The readiness probes of the Spring applications fail while this directory is missing. */
  private Path disk;

  private String endpoints;

  @AfterEach
  void stop() {
    processes.forEach(Process::destroyForcibly);
  }

  @Test
  void theShopAndTheGatewayFollowTheGreeters(MooringCluster cluster, @TempDir Path temp)
      throws Exception {
    endpoints = cluster.endpoints();
    disk = Files.createDirectory(temp.resolve("disk"));
    Process shop = spring("shop", "target/shop.jar");
    spring("gateway", "../gateway/target/gateway.jar");

    try (MooringClient mooring =
            MooringClient.builder().endpoints(endpoints).timeout(Duration.ofMinutes(1)).build();
        Discovery shops = mooring.registry().discover("shop");
        Discovery gateways = mooring.registry().discover("gateway")) {
      // Both have registered themselves, which is how the test learns their ports.
      soon().until(() -> shops.instances().size() == 1 && gateways.instances().size() == 1);
      List<URI> callers =
          List.of(
              shops.instances().get(0).endpoints().get(0).resolve("/greeting"),
              gateways.instances().get(0).endpoints().get(0).resolve("/greeter/"));

      // The gateway gets a route for a service that did not exist at its start.
      Process ada = java("ada", GREETER, "Ada", endpoints);
      awaitGreetings(callers, ADA);

      cluster.leader().kill();
      Process bob = java("bob", GREETER, "Bob", endpoints);
      awaitGreetings(callers, ADA, BOB);

      // No call fails after kill -9, although the registry still lists the dead instance.
      bob.destroyForcibly().waitFor();
      for (URI caller : callers) {
        assertEquals(Set.of(ADA), greetings(caller, 100));
      }
      cluster.advance(Duration.ofMinutes(1));
      soon().until(() -> mooring.registry().instances("greeter").join().size() == 1);

      Files.delete(disk);
      soon().until(() -> shops.instances().isEmpty() && gateways.instances().isEmpty());
      Files.createDirectory(disk);
      soon().until(() -> shops.instances().size() == 1 && gateways.instances().size() == 1);

      // Without Mooring both stay healthy, and their calls work.
      List<ClusterMember> members =
          cluster.members().stream().filter(ClusterMember::isRunning).toList();
      members.forEach(ClusterMember::kill);
      for (URI caller : callers) {
        assertTrue(get(caller.resolve("/actuator/health")).contains("\"status\":\"UP\""));
        assertEquals(Set.of(ADA), greetings(caller, 4));
      }
      members.forEach(ClusterMember::restart);

      java("eve", GREETER, "Eve", endpoints);
      awaitGreetings(callers, ADA, "Hello from Eve");
      ada.destroy();
      awaitGreetings(callers, "Hello from Eve");

      shop.destroy();
      shop.waitFor();
      assertEquals(List.of(), mooring.registry().instances("shop").join());
    }
  }

  private static ConditionFactory soon() {
    return await()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptions();
  }

  private static void awaitGreetings(List<URI> callers, String... expected) {
    for (URI caller : callers) {
      soon().until(() -> greetings(caller, 4), Set.of(expected)::equals);
    }
  }

  /** Makes calls, several at a time, and returns the distinct answers. Throws if one fails. */
  private static Set<String> greetings(URI caller, int calls) {
    return Stream.generate(() -> CompletableFuture.supplyAsync(() -> get(caller), CALLERS))
        .limit(calls)
        .toList()
        .stream()
        .map(CompletableFuture::join)
        .collect(Collectors.toSet());
  }

  private static String get(URI url) {
    try {
      URLConnection connection = url.toURL().openConnection();
      connection.setReadTimeout(60_000);
      try (InputStream body = connection.getInputStream()) {
        return new String(body.readAllBytes(), StandardCharsets.UTF_8).strip();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Process spring(String name, String jar) throws IOException {
    return java(
        name,
        jar,
        "--server.port=0",
        "--mooring.timeout=1m",
        "--mooring.endpoints=" + endpoints,
        "--management.endpoint.health.probes.enabled=true",
        "--management.endpoint.health.group.readiness.include=readinessState,diskSpace",
        "--management.health.diskspace.path=" + disk);
  }

  private Process java(String name, String... jarAndArguments) throws IOException {
    assertTrue(Files.exists(Path.of(jarAndArguments[0])), jarAndArguments[0] + " is not built");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-jar"));
    command.addAll(List.of(jarAndArguments));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(Path.of("target", name + ".log").toFile())
            .start();
    processes.add(process);
    return process;
  }
}
