package io.mooring.it.kubernetes;

import static java.util.Objects.requireNonNull;

import io.mooring.it.ServerProcess;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Plays the kubelet: it binds each pod, runs it as a process on a loopback address of its own,
 * gives each claim and secret a folder, and reports {@code /readyz}. It proves nothing about the
 * image, real volumes or the DNS of a cluster. It acts only in {@link #sync}.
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

  /** The uids of the pods that run the idle shell of a patch, for which no process stands. */
  private final Set<String> idle = new HashSet<>();

  /** The names of the pods whose containers do not start, as on a broken node. */
  private final Set<String> broken = new HashSet<>();

  private final Set<String> ready = new TreeSet<>();
  private final StringBuilder endedOutputs = new StringBuilder();

  Kubelet(ControlPlane kubernetes, Path directory, Path imageSettings) throws IOException {
    this.kubernetes = kubernetes;
    this.directory = Files.createDirectories(directory);
    this.imageSettings = imageSettings;
    int unique = Tools.freePort();
    this.network = "127.%s.%s.".formatted(unique / 256, unique % 256);
    StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
    for (int i = 0; i < MAX_PODS; i++) {
      hosts.append("%s mooring-%s.mooring-members\n".formatted(address("mooring-" + i), i));
    }
    Files.writeString(directory.resolve("hosts"), hosts);
  }

  String address(String pod) {
    return network + (1 + Integer.parseInt(pod.substring(pod.lastIndexOf('-') + 1)));
  }

  /** Brings processes and pods in line once, and returns the names of the ready pods. */
  Set<String> sync() throws InterruptedException {
    ready.clear();
    for (JsonObject pod : kubernetes.list("pods")) {
      JsonObject metadata = pod.getJsonObject("metadata");
      String name = metadata.getString("name");
      String uid = metadata.getString("uid");
      ServerProcess container = containers.get(uid);
      if (metadata.containsKey("deletionTimestamp")) {
        terminate(name, uid);
      } else if (!pod.getJsonObject("spec").containsKey("nodeName")) {
        JsonObject binding =
            JsonObject.of(
                "metadata", JsonObject.of("name", name), "target", JsonObject.of("name", "node"));
        kubernetes.send("POST", "pods/" + name + "/binding", binding);
      } else if (broken.contains(name)) {
        end(uid);
        report(pod, name, false);
      } else if (container != null && container.isAlive()) {
        report(pod, name, page(name, "/readyz").startsWith("200"));
      } else if (!idle.contains(uid) && claim("data-" + name) != null) {
        report(pod, name, false);
        end(uid);
        if (containerOf(pod).containsKey("command")) {
          idle.add(uid);
        } else {
          containers.put(uid, run(pod, List.of()));
        }
      }
    }
    return Set.copyOf(ready);
  }

  /** Keeps a pod and its replacements down until {@link #repair}. */
  void breakDown(String pod) {
    broken.add(pod);
  }

  void repair(String pod) {
    broken.remove(pod);
  }

  /** Stands in for {@code kubectl exec}; null while no container runs in such a pod. */
  @Nullable ServerProcess exec(String name, List<String> arguments) {
    for (JsonObject pod : kubernetes.list("pods")) {
      JsonObject metadata = pod.getJsonObject("metadata");
      String uid = metadata.getString("uid");
      if (metadata.getString("name").equals(name)
          && !metadata.containsKey("deletionTimestamp")
          && (idle.contains(uid) || containers.containsKey(uid))) {
        return run(pod, arguments);
      }
    }
    return null;
  }

  /** Returns the folder of a claim; null if there is no such claim. */
  @Nullable Path claim(String name) {
    JsonObject claim = find("persistentvolumeclaims", name);
    return claim == null ? null : folder(claim);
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

  /** Runs the program with the variables and volumes of a pod, and those of the image. */
  private ServerProcess run(JsonObject pod, List<String> arguments) {
    String name = pod.getJsonObject("metadata").getString("name");
    Map<String, Path> mounts = mounts(pod);
    UnaryOperator<String> localized =
        text -> {
          for (Map.Entry<String, Path> mount : mounts.entrySet()) {
            if (text.startsWith(mount.getKey() + "/")) {
              return mount.getValue() + text.substring(mount.getKey().length());
            }
          }
          return text.replace("$(POD_NAME)", name).replace("0.0.0.0", address(name));
        };
    Map<String, String> environment = new HashMap<>();
    environment.put("ETCD_CONFIG_FILE", imageSettings.toString());
    environment.put("MOORING_DATA_DIR", localized.apply("/var/lib/mooring/data"));
    environment.put("MOORING_HEARTBEAT_INTERVAL", "50");
    environment.put("MOORING_ELECTION_TIMEOUT", "500");
    for (JsonObject variable : objects(containerOf(pod), "env")) {
      if (variable.getString("name").startsWith("MOORING_")) {
        environment.put(variable.getString("name"), localized.apply(variable.getString("value")));
      }
    }
    List<String> command = new ArrayList<>(ServerProcess.javaCommand());
    command.add(1, "-Djdk.net.hosts.file=" + directory.resolve("hosts"));
    arguments.stream().map(localized).forEach(command::add);
    return ServerProcess.run(command, environment, 0);
  }

  /** Returns the folders of a pod's claims and secrets, by the paths at which it mounts them. */
  private Map<String, Path> mounts(JsonObject pod) {
    Map<String, Path> volumes = new HashMap<>();
    for (JsonObject volume : objects(pod.getJsonObject("spec"), "volumes")) {
      if (volume.containsKey("persistentVolumeClaim")) {
        String claim = volume.getJsonObject("persistentVolumeClaim").getString("claimName");
        volumes.put(volume.getString("name"), requireNonNull(claim(claim), claim));
      } else if (volume.containsKey("secret")) {
        String secret = volume.getJsonObject("secret").getString("secretName");
        volumes.put(
            volume.getString("name"), folder(requireNonNull(find("secrets", secret), secret)));
      }
    }
    return objects(containerOf(pod), "volumeMounts").stream()
        .filter(mount -> volumes.containsKey(mount.getString("name")))
        .collect(
            Collectors.toMap(
                mount -> mount.getString("mountPath"),
                mount -> volumes.get(mount.getString("name"))));
  }

  /** Returns the folder of a claim or a secret, which is made at its first use. */
  private Path folder(JsonObject object) {
    Path folder = directory.resolve(object.getJsonObject("metadata").getString("uid"));
    try {
      if (!Files.exists(folder)) {
        Files.createDirectory(folder);
        for (Map.Entry<String, Object> file : object.getJsonObject("data", new JsonObject())) {
          byte[] content = Base64.getDecoder().decode((String) file.getValue());
          Files.write(folder.resolve(file.getKey()), content);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return folder;
  }

  private @Nullable JsonObject find(String kind, String name) {
    return kubernetes.list(kind).stream()
        .filter(object -> object.getJsonObject("metadata").getString("name").equals(name))
        .findAny()
        .orElse(null);
  }

  private static JsonObject containerOf(JsonObject pod) {
    return objects(pod.getJsonObject("spec"), "containers").get(0);
  }

  private static List<JsonObject> objects(JsonObject parent, String array) {
    return parent.getJsonArray(array).stream().map(JsonObject.class::cast).toList();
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
