package com.example.shop;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.mooring.client.Discovery;
import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs the jars of both services. Their output is in {@code target/*.log}. */
@MooringTest(members = 3)
class DiscoveryIT {
  private static final String GREETER = "../greeter/target/greeter.jar";

  private final List<Process> processes = new ArrayList<>();

  @AfterEach
  void stop() {
    processes.forEach(Process::destroyForcibly);
  }

  @Test
  void theShopFollowsTheGreeters(MooringCluster cluster) throws Exception {
    String endpoints =
        cluster.clientUrls().stream().map(URI::toString).collect(Collectors.joining(","));
    Process shop =
        java(
            "shop",
            "target/shop.jar",
            "--server.port=0",
            "--mooring.timeout=1m",
            "--mooring.endpoints=" + endpoints);
    Process ada = java("ada", GREETER, "Ada", endpoints);

    try (MooringClient mooring = MooringClient.connect(endpoints);
        Discovery shops = mooring.registry().discover("shop")) {
      // The shop has registered itself, which is how the test learns its port.
      soon().until(() -> shops.instances().size() == 1);
      URI url = shops.instances().get(0).endpoints().get(0);
      soon().until(() -> greetings(url), Set.of("Hello from Ada")::equals);

      cluster.leader().kill();
      Process bob = java("bob", GREETER, "Bob", endpoints);
      soon().until(() -> greetings(url), Set.of("Hello from Ada", "Hello from Bob")::equals);

      ada.destroy();
      soon().until(() -> greetings(url), Set.of("Hello from Bob")::equals);

      shop.destroy();
      shop.waitFor();
      assertEquals(List.of(), mooring.registry().instances("shop").join());

      bob.destroyForcibly().waitFor();
      cluster.advance(Duration.ofMinutes(1));
      assertEquals(List.of(), mooring.registry().instances("greeter").join());
    }
  }

  private static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(3)).ignoreExceptions();
  }

  private static Set<String> greetings(URI shop) throws IOException {
    Set<String> answers = new HashSet<>();
    for (int i = 0; i < 4; i++) {
      try (InputStream body = shop.resolve("/greeting").toURL().openStream()) {
        answers.add(new String(body.readAllBytes(), StandardCharsets.UTF_8).strip());
      }
    }
    return answers;
  }

  private Process java(String name, String... jarAndArguments) throws IOException {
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
