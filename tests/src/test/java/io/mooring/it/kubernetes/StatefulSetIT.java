package io.mooring.it.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.it.ServerProcess;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What docs/kubernetes.md says, with the manifests, a real API server and its controllers. */
@Tag("long")
@SuppressWarnings("NullAway.Init") // set before the test
class StatefulSetIT {

  private static final Path CONF = Path.of("").toAbsolutePath().resolveSibling("conf");

  /** "key" in base64. */
  private static final JsonObject KEY = JsonObject.of("key", "a2V5");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private ControlPlane kubernetes;
  private Kubelet kubelet;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    kubernetes = new ControlPlane(directory.resolve("control"));
    Path imageSettings = CONF.resolve("packages/image/mooring.yml");
    kubelet = new Kubelet(kubernetes, directory.resolve("node"), imageSettings);
    kubernetes.start();
  }

  @AfterEach
  void stop() {
    if (kubelet != null) {
      kubelet.close();
      kubernetes.close();
    }
  }

  @Test
  void theClusterIsFoundedGrownRepairedAndShrunk() throws Exception {
    kubernetes.kubectl("apply", "--dry-run=server", "-k", CONF + "/kubernetes/tls");
    kubernetes.kubectl("apply", "-k", CONF + "/kubernetes/base");
    until(() -> kubelet.sync().size() == 3);
    call("mooring-0", "kv/put", KEY);

    kubernetes.kubectl("scale", "statefulset/mooring", "--replicas=5");
    until(() -> kubelet.sync().size() == 5);
    Map<String, String> before = voterIds("mooring-4");
    assertThat(before).hasSize(5);

    kubernetes.kubectl("delete", "pvc/data-mooring-0", "pod/mooring-0", "--wait=false");
    until(() -> kubelet.sync().size() == 4);
    until(() -> kubelet.sync().size() == 5);
    Map<String, String> after = voterIds("mooring-0");
    assertThat(after).hasSize(5).doesNotContainValue(before.get("mooring-0"));
    assertThat(call("mooring-0", "kv/range", KEY).getString("count")).isEqualTo("1");

    String endpoint = "--endpoints=" + kubelet.address("mooring-1") + ":2379";
    until(() -> exitCode("member", "remove", "mooring-4", endpoint) == 0);
    kubernetes.kubectl("scale", "statefulset/mooring", "--replicas=4");
    until(() -> kubelet.sync().size() == 4 && kubernetes.list("pods").size() == 4);
    assertThat(kubernetes.list("persistentvolumeclaims")).as("no data is deleted").hasSize(5);
    assertThat(voterIds("mooring-1")).hasSize(4);
  }

  private static int exitCode(String... arguments) {
    try (ServerProcess command = ServerProcess.bare(Map.of(), List.of(arguments))) {
      return command.awaitEnd();
    }
  }

  /** Returns the ids of the voters by their names. */
  private Map<String, String> voterIds(String pod) {
    return call(pod, "cluster/member/list", JsonObject.of("linearizable", true))
        .getJsonArray("members")
        .stream()
        .map(JsonObject.class::cast)
        .filter(member -> !member.getBoolean("isLearner", false))
        .collect(Collectors.toMap(it -> it.getString("name"), it -> it.getString("ID")));
  }

  /** Calls the JSON gateway of a pod, again while leaders change. */
  private JsonObject call(String pod, String path, JsonObject body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + kubelet.address(pod) + ":2379/v3/" + path))
            .POST(HttpRequest.BodyPublishers.ofString(body.encode()))
            .build();
    HttpResponse<String> response =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () -> http.send(request, HttpResponse.BodyHandlers.ofString()),
                answer -> answer.statusCode() == 200);
    return new JsonObject(response.body());
  }

  private void until(Callable<Boolean> condition) {
    try {
      await()
          .atMost(Duration.ofMinutes(3))
          .pollInSameThread()
          .pollInterval(Duration.ofMillis(250))
          .until(condition);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("not in time; the pods have printed:\n" + kubelet.outputs(), e);
    }
  }
}
