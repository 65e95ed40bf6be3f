package com.example.starter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.web.client.RestClient;

/**
 * Does what Boot's {@code process-aot} does, and runs the result with {@code spring.aot.enabled}.
 */
@MooringTest
class AotIT {
  private static final Path LOG = Path.of("target", "aot-shop.log");
  private static final String SHOP = AotShop.class.getName();
  private static final String PROPERTIES =
      """
      spring.application.name=shop
      spring.config.import=mooring:
      spring.cloud.refresh.enabled=false
      spring.cloud.loadbalancer.eager-load.clients=pay,ledger.service.pay.ns.mooring
      server.address=127.0.0.1
      server.port=0
      mooring.registration.health-check=/actuator/health/readiness
      """;

  @TempDir Path classes;
  @TempDir Path sources;

  @Test
  void anApplicationIsBuiltWithoutAClusterAndRunsAgainstOne(MooringCluster cluster)
      throws Exception {
    Files.writeString(classes.resolve("application.properties"), PROPERTIES);
    processAot();

    try (MooringClient mooring =
        MooringClient.builder()
            .endpoints(cluster.endpoints())
            .timeout(Duration.ofMinutes(1))
            .build()) {
      mooring.put("/config/shop/shop.greeting", "hello").join();
      mooring.registry().register(pay("heavy", 300)).join();
      mooring.registry().register(pay("light", 100)).join();
      mooring.put("/namespaces/pay/services/ledger/a", "{\"Addr\":\"theirs:1\"}").join();
      Process shop =
          java(
              "-Dspring.aot.enabled=true",
              SHOP,
              "--mooring.timeout=1m",
              "--mooring.endpoints=" + cluster.endpoints());
      try {
        ServiceInstance registered = awaitUp(shop, mooring);
        String url = registered.endpoints().get(0).toString();
        assertTrue(Files.readString(LOG).contains("Starting AOT-processed"));
        assertEquals("{\"status\":\"UP\"}", get(registered.healthCheck().orElseThrow()));
        assertEquals(75, Integer.parseInt(get(url + "/share")), 3);
        assertEquals("theirs", get(url + "/ledger"));
        assertEquals("hello", get(url + "/greeting"));

        mooring.put("/config/shop/shop.greeting", "goodbye").join();
        Applications.soon().until(() -> get(url + "/greeting"), "goodbye"::equals);
      } finally {
        shop.destroyForcibly().waitFor();
      }
    }
  }

  private void processAot() throws Exception {
    Process processor =
        java(
            "org.springframework.boot.SpringApplicationAotProcessor",
            SHOP,
            sources.toString(),
            sources.resolve("resources").toString(),
            sources.resolve("classes").toString(),
            "com.example",
            "shop",
            "--mooring.timeout=100ms",
            "--mooring.endpoints=unix://" + sources.resolve("absent"));
    try {
      assertTrue(processor.waitFor(5, TimeUnit.MINUTES), "processing has hung; see " + LOG);
      assertEquals(0, processor.exitValue(), "processing has failed; see " + LOG);
    } finally {
      processor.destroyForcibly();
    }
    List<String> arguments =
        new ArrayList<>(List.of("-proc:none", "-cp", classPath(), "-d", classes.toString()));
    try (Stream<Path> files = Files.walk(sources)) {
      files.map(Path::toString).filter(name -> name.endsWith(".java")).forEach(arguments::add);
    }
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, arguments.toArray(String[]::new)));
  }

  private String classPath() {
    return String.join(
        File.pathSeparator,
        classes.toString(),
        sources.resolve("classes").toString(),
        System.getProperty("java.class.path"));
  }

  private Process java(String... arguments) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    ProcessBuilder builder = new ProcessBuilder(java, "-XX:TieredStopAtLevel=1");
    builder.command().addAll(List.of(arguments));
    builder.environment().put("CLASSPATH", classPath());
    return builder.redirectErrorStream(true).redirectOutput(LOG.toFile()).start();
  }

  private static ServiceInstance awaitUp(Process shop, MooringClient mooring) {
    return Applications.soon()
        .until(
            () -> {
              assertTrue(shop.isAlive(), "the shop has exited; see " + LOG);
              return mooring.registry().instances("shop").join();
            },
            all -> !all.isEmpty() && all.get(0).status() == ServiceInstance.Status.UP)
        .get(0);
  }

  private static ServiceInstance pay(String host, int weight) {
    return ServiceInstance.builder("pay", "http://" + host + ":1").weight(weight).build();
  }

  private static String get(String url) {
    return RestClient.create().get().uri(url).retrieve().body(String.class);
  }
}
