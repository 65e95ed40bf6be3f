package io.mooring.it.kubernetes;

import io.mooring.it.ServerProcess;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Plays the kubelet: it binds each pod, runs it as a process on a loopback address of its own,
 * gives each claim a folder, and reports {@code /readyz}. It proves nothing about the image, real
 * volumes or the DNS of a cluster. It acts only in {@link #sync}.
 */
final class Kubelet implements AutoCloseable {

  private static final int MAX_PODS = 9;

  private final ControlPlane kubernetes;
  private final Path directory;
  private final Path imageSettings;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** The pods have the ports of the manifest, so each test has other addresses. */
  private final String network;

  /** By the uid of their pod. */
  private final Map<String, ServerProcess> containers = new HashMap<>();

  private final Set<String> ready = new TreeSet<>();
  private final StringBuilder endedOutputs = new StringBuilder();

  Kubelet(ControlPlane kubernetes, Path directory, Path imageSettings) throws IOException {
    this.kubernetes = kubernetes;
    this.directory = Files.createDirectories(directory);
    this.imageSettings = imageSettings;
    int unique = Tools.freePort();
    this.network = "127.%d.%d.".formatted(unique / 256, unique % 256);
    StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
    for (int i = 0; i < MAX_PODS; i++) {
      hosts.append("%s mooring-%d.mooring-members\n".formatted(address("mooring-" + i), i));
    }
    Files.writeString(directory.resolve("hosts"), hosts);
  }

  String address(String pod) {
    return network + (1 + Integer.parseInt(pod.substring(pod.lastIndexOf('-') + 1)));
  }

  /** Brings processes and pods in line once, and returns the names of the ready pods. */
  Set<String> sync() throws InterruptedException {
    Map<String, String> claims =
        kubernetes.list("persistentvolumeclaims").stream()
            .map(claim -> claim.getJsonObject("metadata"))
            .collect(Collectors.toMap(it -> it.getString("name"), it -> it.getString("uid")));
    ready.clear();
    for (JsonObject pod : kubernetes.list("pods")) {
      JsonObject metadata = pod.getJsonObject("metadata");
      String name = metadata.getString("name");
      String uid = metadata.getString("uid");
      ServerProcess container = containers.get(uid);
      String claim = claims.get("data-" + name);
      if (metadata.containsKey("deletionTimestamp")) {
        terminate(name, uid);
      } else if (!pod.getJsonObject("spec").containsKey("nodeName")) {
        JsonObject binding =
            JsonObject.of(
                "metadata", JsonObject.of("name", name), "target", JsonObject.of("name", "node"));
        kubernetes.send("POST", "pods/" + name + "/binding", binding);
      } else if (container != null && container.isAlive()) {
        report(pod, name, page(name, "/readyz").startsWith("200"));
      } else if (claim != null) {
        report(pod, name, false);
        end(uid);
        containers.put(uid, run(pod, name, directory.resolve(claim)));
      }
    }
    return Set.copyOf(ready);
  }

  /** Returns status and text of a page of a pod's metrics port; empty without an answer. */
  String page(String pod, String path) throws InterruptedException {
    URI url = URI.create("http://" + address(pod) + ":2381" + path);
    HttpRequest request = HttpRequest.newBuilder(url).timeout(Duration.ofSeconds(10)).build();
    try {
      HttpResponse<String> page = http.send(request, HttpResponse.BodyHandlers.ofString());
      return page.statusCode() + " " + page.body();
    } catch (IOException e) {
      return "";
    }
  }

  /** What all containers have printed. */
  String outputs() {
    return endedOutputs
        + containers.values().stream().map(ServerProcess::output).collect(Collectors.joining());
  }

  private ServerProcess run(JsonObject pod, String name, Path volume) {
    Map<String, String> environment = new HashMap<>();
    JsonObject container = pod.getJsonObject("spec").getJsonArray("containers").getJsonObject(0);
    for (Object each : container.getJsonArray("env")) {
      JsonObject variable = (JsonObject) each;
      if (variable.getString("name").startsWith("MOORING_")) {
        String value = variable.getString("value").replace("$(POD_NAME)", name);
        environment.put(variable.getString("name"), value.replace("0.0.0.0", address(name)));
      }
    }
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.add(1, "-Djdk.net.hosts.file=" + directory.resolve("hosts"));
    command.addAll(
        List.of(
            "--config-file=" + imageSettings,
            "--data-dir=" + volume.resolve("data"),
            "--heartbeat-interval=50",
            "--election-timeout=500"));
    return ServerProcess.run(command, environment, 0);
  }

  private void report(JsonObject pod, String name, boolean isReady) {
    if (isReady) {
      ready.add(name);
    }
    JsonObject condition = JsonObject.of("type", "Ready", "status", isReady ? "True" : "False");
    boolean reported =
        pod.getJsonObject("status").getJsonArray("conditions", new JsonArray()).stream()
            .map(JsonObject.class::cast)
            .anyMatch(it -> it.getMap().entrySet().containsAll(condition.getMap().entrySet()));
    if (!reported) {
      JsonObject status = JsonObject.of("phase", "Running", "conditions", JsonArray.of(condition));
      kubernetes.send("PATCH", "pods/" + name + "/status", JsonObject.of("status", status));
    }
  }

  private void terminate(String name, String uid) {
    ServerProcess container = containers.get(uid);
    if (container != null && container.isAlive()) {
      container.sigterm();
      container.awaitEnd();
    }
    end(uid);
    JsonObject options =
        JsonObject.of("gracePeriodSeconds", 0, "preconditions", JsonObject.of("uid", uid));
    kubernetes.send("DELETE", "pods/" + name, options);
  }

  private void end(String uid) {
    ServerProcess container = containers.remove(uid);
    if (container != null) {
      endedOutputs.append(container.output());
      container.close();
    }
  }

  @Override
  public void close() {
    containers.values().forEach(ServerProcess::close);
  }
}
