package com.example.moving;

import static com.example.moving.Programs.freePort;
import static com.example.moving.Programs.get;
import static com.example.moving.Programs.send;
import static com.example.moving.Programs.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/guides/moving-from-eureka.md with its own commands and settings: half of the move,
 * the way back, and then the whole move. All the while, no application may lose the instances of a
 * service.
 *
 * <p>Eureka is a single server, which forgets all when it restarts. Two services are Spring
 * applications. A third registers once and never renews, as those of Stork do.
 */
class MovingFromEurekaIT {

  private static final String JSON = "application/json";
  private static final List<String> SERVICES = List.of("orders", "stock", "batch");

  private static final String BATCH =
      """
      {"instance":{"instanceId":"%d","app":"BATCH","hostName":"127.0.0.1","ipAddr":"127.0.0.1",
       "vipAddress":"batch","port":{"$":%1$d,"@enabled":"true"},"leaseInfo":{"durationInSecs":10000},
       "dataCenterInfo":{"@class":"com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo","name":"MyOwn"}}}\
      """;

  private record Application(int port, Process process) {
    String get(String path) throws IOException, InterruptedException {
      return Programs.get("http://127.0.0.1:" + port + path);
    }
  }

  private final Programs programs = new Programs();
  private final Map<String, Application> applications = new ConcurrentHashMap<>();
  private final ScheduledExecutorService observer = Executors.newSingleThreadScheduledExecutor();
  private final Set<String> losses = ConcurrentHashMap.newKeySet();
  private volatile String step = "";

  @TempDir Path folder;
  private Guide guide;
  private int eurekaPort;
  private String eurekaUrl;
  private String mooringUrl;
  private String clientUrl;
  private String peerUrl;
  private int batchPort = 1;

  @BeforeEach
  void readGuide() throws IOException {
    eurekaPort = freePort();
    String eureka = "localhost:" + eurekaPort;
    String mooring = "127.0.0.1:" + freePort();
    eurekaUrl = "http://" + eureka + "/eureka/";
    mooringUrl = "http://" + mooring + "/eureka/";
    clientUrl = "http://127.0.0.1:" + freePort();
    peerUrl = "http://127.0.0.1:" + freePort();
    guide = Guide.read("guides/moving-from-eureka.md", Map.of("eureka:8761", eureka, "mooring:8761", mooring, "0.0.0.0:8761", mooring));
    // The test kit carries the program.
    try (InputStream jar = MooringCluster.class.getResourceAsStream("/META-INF/mooring/server.jar")) {
      Files.copy(jar, folder.resolve("mooring.jar"));
    }
  }

  @AfterEach
  void stopAll() {
    observer.shutdownNow();
    programs.close();
  }

  @Test
  void noStepCostsAnApplicationItsInstances() throws Exception {
    List<String> atEureka = guide.code("Rolling back");
    List<String> atMooring = guide.code("3.");
    Process eureka = startEureka(atEureka);
    assertEquals(204, registerBatch(eurekaUrl));
    deploy(atEureka, "orders", "stock");
    observer.scheduleWithFixedDelay(this::lookForLosses, 0, 300, TimeUnit.MILLISECONDS);

    begin("step 1");
    Process mooring = startMooring("1.");
    String listed = programs.outputOf("services", mooring("services", guide.arguments("1.", 1), "--endpoints=" + clientUrl));
    SERVICES.forEach(service -> assertTrue(listed.contains(service), listed));

    begin("step 2");
    stop(eureka);
    eureka = startEureka(guide.code("2."));
    awaitFreshLists(eurekaUrl);

    begin("step 3");
    deploy(atMooring, "orders");

    begin("the way back");
    deploy(atEureka, "orders");
    stop(mooring);
    awaitFreshLists(eurekaUrl);

    begin("steps 1 and 3 again");
    mooring = startMooring("1.");
    deploy(atMooring, "orders", "stock");

    begin("step 4");
    stop(eureka);
    stop(mooring);
    startMooring("4.");
    awaitFreshLists(mooringUrl);
    assertEquals(Set.of(), losses);
  }

  private void begin(String next) {
    assertEquals(Set.of(), losses);
    step = next;
  }

  // The registries.

  private Process startEureka(List<String> settings) throws IOException {
    List<String> all = new ArrayList<>(settings);
    all.add("eureka.instance.hostname=localhost");
    all.add("eureka.server.response-cache-update-interval-ms=500"); // only to save time
    Process process = programs.spring("eureka-server", "eureka", eurekaPort, all);
    soon().until(() -> get(eurekaUrl + "apps").contains("applications"));
    return process;
  }

  private Process startMooring(String heading) throws IOException {
    Process process =
        mooring(
            "mooring",
            guide.arguments(heading, 0),
            "--data-dir=" + folder.resolve("data"),
            "--listen-client-urls=" + clientUrl,
            "--advertise-client-urls=" + clientUrl,
            "--listen-peer-urls=" + peerUrl,
            "--initial-advertise-peer-urls=" + peerUrl);
    soon().until(() -> get(mooringUrl.replace("/eureka/", "/actuator/health")).contains("UP"));
    return process;
  }

  private Process mooring(String name, List<String> ofGuide, String... ofTest) throws IOException {
    List<String> arguments = new ArrayList<>(ofGuide);
    arguments.addAll(List.of(ofTest));
    return programs.java(name, folder.resolve("mooring.jar"), arguments);
  }

  private static void stop(Process process) {
    process.destroy();
    soon().until(() -> !process.isAlive());
  }

  // The applications.

  /** Starts a new instance of each service, and stops the old one when all know the new one. */
  private void deploy(List<String> settings, String... services) throws IOException {
    List<String> all = new ArrayList<>(settings);
    all.add("eureka.instance.hostname=127.0.0.1");
    all.add("eureka.client.registry-fetch-interval-seconds=2"); // so that a short loss shows
    all.add("eureka.client.cache-refresh-executor-exponential-back-off-bound=2");
    Map<String, Application> started = new ConcurrentHashMap<>();
    for (String service : services) {
      int port = freePort();
      started.put(service, new Application(port, programs.spring("eureka-app", service, port, all)));
    }
    List<Application> callers = new ArrayList<>(applications.values());
    callers.addAll(started.values());
    for (Application caller : callers) {
      started.forEach((service, fresh) -> awaitPort(caller, service, fresh.port));
    }
    started.forEach(
        (service, fresh) -> {
          Application old = applications.put(service, fresh);
          if (old != null) {
            stop(old.process);
          }
        });
    for (Application caller : applications.values()) {
      applications.forEach((service, only) -> {
            soon().until(() -> caller.get("/ports/" + service), ("[" + only.port + "]")::equals);
            soon().until(() -> caller.get("/call/" + service), ("hello from " + service)::equals);
          });
    }
  }

  private static void awaitPort(Application caller, String service, int port) {
    soon().until(() -> List.of(caller.get("/ports/" + service).split("\\D")), ports -> ports.contains("" + port));
  }

  private int registerBatch(String registry) throws IOException, InterruptedException {
    return send("POST", registry + "apps/BATCH", BATCH.formatted(batchPort), JSON).statusCode();
  }

  /** A new instance shows that each application has fetched from a registry since its start. */
  private void awaitFreshLists(String registry) throws IOException, InterruptedException {
    batchPort++;
    assertEquals(204, registerBatch(registry));
    for (Application caller : applications.values()) {
      awaitPort(caller, "batch", batchPort);
      awaitPort(caller, "batch", 1);
    }
    lookForLosses();
  }

  private void lookForLosses() {
    applications.forEach(
        (name, caller) -> {
          for (String service : SERVICES) {
            try {
              if (caller.get("/ports/" + service).equals("[]")) {
                losses.add("in %s, %s had no instance of %s".formatted(step, name, service));
              }
            } catch (IOException replaced) {
              // A deployment has just stopped this caller.
            } catch (InterruptedException testEnded) {
              Thread.currentThread().interrupt();
            }
          }
        });
  }
}
