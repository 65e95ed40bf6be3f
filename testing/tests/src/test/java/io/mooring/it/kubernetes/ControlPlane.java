package io.mooring.it.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.it.ServerProcess;
import io.mooring.net.tls.CertificateAuthority.Use;
import io.mooring.net.tls.TestAuthority;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A real API server and controller manager on the loopback address, without nodes. A single member
 * of Mooring is their store. The programs are those of conda-forge's kubernetes-server and
 * kubernetes-client; without them the test is skipped.
 */
final class ControlPlane implements AutoCloseable {

  private static final String NAMESPACE = "/api/v1/namespaces/default/";

  private final Path apiServer =
      Tools.need("kube-apiserver", "none; conda-forge's kubernetes-server");
  private final Path controllers =
      Tools.need("kube-controller-manager", "none; conda-forge's kubernetes-server");
  private final Path kubectl = Tools.need("kubectl", "kubernetes-client");

  private final Path directory;
  private final String token = UUID.randomUUID().toString();
  private final int port = Tools.freePort();
  private final HttpClient http;

  /** The newest first. */
  private final Deque<ServerProcess> processes = new ArrayDeque<>();

  /** Writes keys and settings; nothing runs before {@link #start}. */
  ControlPlane(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    TestAuthority authority = new TestAuthority(directory, "kubernetes");
    authority.write("server", authority.issue("apiserver", Use.SERVER));
    http = HttpClient.newBuilder().sslContext(authority.client()).build();
    Files.writeString(directory.resolve("tokens"), token + ",admin,admin,system:masters\n");
    Files.writeString(
        directory.resolve("kubeconfig"),
        """
        apiVersion: v1
        kind: Config
        clusters:
          - {name: test, cluster: {server: "https://127.0.0.1:%s", certificate-authority: "%s"}}
        users: [{name: admin, user: {token: "%s"}}]
        contexts: [{name: test, context: {cluster: test, user: admin}}]
        current-context: test
        """
            .formatted(port, authority.write("ca.crt"), token));
  }

  void start() {
    int storePort = Tools.freePort();
    processes.push(
        ServerProcess.mooring(directory.resolve("store"), storePort, "--unsafe-no-fsync"));
    ServerProcess server =
        run(
            apiServer,
            "--etcd-servers=" + ServerProcess.url(storePort),
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            "--secure-port=" + port,
            "--tls-cert-file=" + directory.resolve("server.crt"),
            "--tls-private-key-file=" + directory.resolve("server.key"),
            "--token-auth-file=" + directory.resolve("tokens"),
            "--service-account-issuer=https://127.0.0.1",
            "--service-account-key-file=" + directory.resolve("server.crt"),
            "--service-account-signing-key-file=" + directory.resolve("server.key"),
            "--service-cluster-ip-range=10.0.0.0/24",
            "--disable-admission-plugins=ServiceAccount,StorageObjectInUseProtection");
    processes.push(server);
    await()
        .atMost(Duration.ofMinutes(5))
        .ignoreException(UncheckedIOException.class)
        .until(() -> {
          assertThat(server.isAlive()).as(server::output).isTrue();
          return request("GET", "/readyz", null).statusCode() == 200
              && request("GET", "/api/v1/namespaces/default", null).statusCode() == 200;
        });
    processes.push(
        run(
            controllers,
            "--kubeconfig=" + directory.resolve("kubeconfig"),
            "--controllers=statefulset,disruption,garbagecollector",
            "--leader-elect=false",
            "--secure-port=0"));
  }

  /** Runs kubectl, which must succeed. */
  void kubectl(String... arguments) {
    try (ServerProcess process = startKubectl(List.of(arguments))) {
      assertThat(process.awaitEnd(300)).as(process::output).isZero();
    }
  }

  /** Starts kubectl, for a command that waits for the kubelet. */
  ServerProcess startKubectl(List<String> arguments) {
    List<String> all = new ArrayList<>(arguments);
    all.add("--kubeconfig=" + directory.resolve("kubeconfig"));
    all.add("--cache-dir=" + directory.resolve("cache"));
    return run(kubectl, all.toArray(String[]::new));
  }

  /** Starts a shell script that passes its arguments on to kubectl. */
  ServerProcess startScript(Path script) {
    return ServerProcess.run(
        List.of(
            "sh",
            script.toString(),
            "--kubeconfig=" + directory.resolve("kubeconfig"),
            "--cache-dir=" + directory.resolve("cache")),
        Map.of("PATH", kubectl.getParent() + File.pathSeparator + System.getenv("PATH")),
        0);
  }

  /** Returns the objects of a kind in the namespace, such as pods. */
  List<JsonObject> list(String kind) {
    return new JsonObject(request("GET", NAMESPACE + kind, null).body())
        .getJsonArray("items").stream().map(JsonObject.class::cast).toList();
  }

  /** Changes an object of the namespace. That fails if it is gone, which the next list shows. */
  void send(String method, String path, JsonObject body) {
    HttpResponse<String> response = request(method, NAMESPACE + path, body);
    assertThat(response.statusCode()).as(response.body()).isIn(200, 201, 404, 409);
  }

  private HttpResponse<String> request(String method, String path, @Nullable JsonObject body) {
    String type = method.equals("PATCH") ? "application/merge-patch+json" : "application/json";
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
            .header("Authorization", "Bearer " + token)
            .header("Content-Type", type)
            .method(method, HttpRequest.BodyPublishers.ofString(body == null ? "" : body.encode()))
            .build();
    try {
      return http.send(request, HttpResponse.BodyHandlers.ofString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  private static ServerProcess run(Path program, String... arguments) {
    List<String> command = new ArrayList<>(List.of(program.toString()));
    command.addAll(List.of(arguments));
    return ServerProcess.run(command, Map.of(), 0);
  }

  @Override
  public void close() {
    for (ServerProcess process : processes) {
      process.kill9();
      process.close();
    }
  }
}
