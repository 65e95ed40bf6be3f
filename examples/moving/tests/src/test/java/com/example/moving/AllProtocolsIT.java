package com.example.moving;

import static com.example.moving.Programs.freePort;
import static com.example.moving.Programs.get;
import static com.example.moving.Programs.send;
import static com.example.moving.Programs.soon;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.json.JSONArray;
import org.json.JSONObject;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * One program with three starters, and a registry that serves all of them. Each application has
 * only its role from {@code mooring auth service}.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class AllProtocolsIT {

  private static final List<String> APPS = List.of("eureka-app", "consul-app", "mooring-app");
  private static final Programs PROGRAMS = new Programs();
  private static MooringCluster cluster;
  private static ClusterMember agent;
  private static Map<String, Integer> ports;
  private static Process eurekaApp;
  private static Process consulApp;

  @BeforeAll
  static void start(@TempDir Path folder) throws IOException {
    MooringCluster.Builder builder =
        MooringCluster.builder().members(3).eureka().consul().healthChecks().user("root", "pw");
    APPS.forEach(app -> builder.user(app, "pw", "/unused/")); // a test kit user needs a prefix
    cluster = builder.start();
    grantServiceRoles(folder);
    agent = cluster.followers().get(0);
    ports = Map.of("eureka-app", freePort(), "consul-app", freePort(), "mooring-app", freePort());
    eurekaApp =
        PROGRAMS.spring(
            "eureka-app",
            ports.get("eureka-app"),
            "eureka.client.service-url.defaultZone="
                + cluster.members().stream()
                    .map(member -> member.eurekaUrl().toString().replace("://", "://eureka-app:pw@"))
                    .collect(Collectors.joining(",")),
            "eureka.client.registry-fetch-interval-seconds=1",
            "eureka.instance.hostname=127.0.0.1");
    consulApp =
        PROGRAMS.spring(
            "consul-app",
            ports.get("consul-app"),
            "spring.config.import=consul:127.0.0.1:" + agent.consulUrl().getPort(),
            "spring.cloud.consul.host=127.0.0.1",
            "spring.cloud.consul.port=" + agent.consulUrl().getPort(),
            "spring.cloud.consul.config.acl-token=consul-app:pw",
            "spring.cloud.consul.discovery.acl-token=consul-app:pw",
            "spring.cloud.consul.health-indicator.include-services-query=false",
            "spring.cloud.consul.config.watch.wait-time=1",
            "spring.cloud.consul.discovery.hostname=127.0.0.1",
            "spring.cloud.consul.discovery.health-check-interval=1s",
            "spring.cloud.consul.discovery.query-passing=true");
    PROGRAMS.spring(
        "mooring-app",
        ports.get("mooring-app"),
        "spring.config.import=mooring:",
        "spring.profiles.active=eu",
        "mooring.username=mooring-app",
        "mooring.password=pw",
        "mooring.timeout=1m",
        "mooring.endpoints=" + cluster.endpoints());
    everyoneCallsEveryone();
  }

  private static void grantServiceRoles(Path folder) throws IOException {
    Path jar = folder.resolve("mooring.jar");
    try (InputStream in = MooringCluster.class.getResourceAsStream("/META-INF/mooring/server.jar")) {
      Files.copy(in, jar);
    }
    for (String app : APPS) {
      String command =
          "auth service %s --calls %s --grant %s --user root:pw --endpoints %s"
              .formatted(app, String.join(",", APPS), app, cluster.endpoints());
      Process process = PROGRAMS.java("auth", jar, List.of(command.split(" ")));
      String output = PROGRAMS.outputOf("auth", process);
      assertEquals(0, process.exitValue(), output);
    }
  }

  @AfterAll
  static void stop() {
    PROGRAMS.close();
    cluster.close();
  }

  private static String call(String from, String to) throws Exception {
    return get("http://127.0.0.1:" + ports.get(from) + "/call/" + to);
  }

  private static void everyoneCallsEveryone() {
    for (String from : ports.keySet()) {
      for (String to : ports.keySet()) {
        soon().until(() -> call(from, to), reply -> reply.endsWith(" from " + to));
      }
    }
  }

  @Test
  @Order(1)
  void consulsConfigurationFollowsItsKeys() throws Exception {
    for (String greeting : List.of("hi", "hey")) {
      String key = "/v1/kv/config/consul-app/greeting?token=root:pw";
      send("PUT", agent.consulUrl() + key, greeting, "*/*");
      soon().until(() -> call("eureka-app", "consul-app"), (greeting + " from consul-app")::equals);
    }
  }

  @Test
  @Order(2)
  void prometheusSeesAllThree(@TempDir Path folder) throws Exception {
    assumeTrue(
        Stream.of(System.getenv("PATH").split(File.pathSeparator))
            .anyMatch(directory -> Files.isExecutable(Path.of(directory, "prometheus"))),
        "prometheus is not installed");
    Map<String, String> jobs = new TreeMap<>();
    jobs.put("eureka", agent.eurekaUrl().resolve("/eureka").toString());
    jobs.put("consul", agent.consulUrl().getAuthority());
    Path settings = folder.resolve("prometheus.yml");
    List<String> check = List.of("promtool", "check", "config", write(settings, jobs).toString());
    if (PROGRAMS.run("promtool", check).waitFor() != 0) {
      jobs.remove("consul"); // Debian builds Prometheus without it
    }
    String address = "127.0.0.1:" + freePort();
    PROGRAMS.run(
        "prometheus",
        List.of(
            "prometheus",
            "--config.file=" + write(settings, jobs),
            "--storage.tsdb.path=target/prometheus",
            "--web.listen-address=" + address));
    List<String> expected =
        jobs.keySet().stream()
            .flatMap(job -> ports.values().stream().map(port -> job + " " + port))
            .sorted()
            .toList();
    soon().until(() -> targets(address), expected::equals);
  }

  private static Path write(Path file, Map<String, String> servers) throws IOException {
    Map<String, String> credentials =
        Map.of("eureka", "basic_auth: {username: root, password: pw}", "consul", "token: 'root:pw'");
    StringBuilder yaml = new StringBuilder("scrape_configs:\n");
    servers.forEach(
        (job, server) ->
            yaml.append(
                "- {job_name: %s, %s_sd_configs: [{server: '%s', %s}]}\n"
                    .formatted(job, job, server, credentials.get(job))));
    return Files.writeString(file, yaml);
  }

  private static List<String> targets(String prometheus) throws Exception {
    JSONArray active =
        new JSONObject(get("http://" + prometheus + "/api/v1/targets"))
            .getJSONObject("data")
            .getJSONArray("activeTargets");
    List<String> targets = new ArrayList<>();
    for (int i = 0; i < active.length(); i++) {
      JSONObject target = active.getJSONObject(i);
      String address = target.getJSONObject("discoveredLabels").getString("__address__");
      targets.add(target.getString("scrapePool") + " " + address.replaceFirst(".*:", ""));
    }
    return targets.stream().sorted().toList();
  }

  @Test
  @Order(3)
  void theyOutlastTheLeaderAndLeaveByAStopOrByTheirCheck() {
    cluster.leader().kill();
    everyoneCallsEveryone();

    String health = agent.consulUrl() + "/v1/health/service/";
    cluster.members().stream()
        .filter(member -> !member.isRunning())
        .forEach(ClusterMember::restart);
    consulApp.destroyForcibly();
    soon().until(() -> get(health + "consul-app?passing&token=root:pw"), "[]"::equals);
    eurekaApp.destroy();
    soon().until(() -> get(health + "eureka-app?token=root:pw"), "[]"::equals);
  }
}
