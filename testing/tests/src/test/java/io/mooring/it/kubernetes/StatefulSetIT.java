package io.mooring.it.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.it.ServerProcess;
import io.mooring.testing.Sources;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What docs/operate/kubernetes.md says, with the manifests, a real API server and its controllers.
 */
@SuppressWarnings("NullAway.Init") // set before the test
class StatefulSetIT {

  private static final Path CONF = Sources.root().resolve("conf");

  /** "key" in base64. */
  private static final JsonObject KEY = JsonObject.of("key", "a2V5");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private Path directory;
  private ControlPlane kubernetes;
  private Kubelet kubelet;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    this.directory = directory;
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
  @Tag("gate")
  void theClusterIsFoundedGrownRepairedAndShrunk() throws Exception {
    kubernetes.kubectl("apply", "-k", CONF + "/kubernetes/base");
    until(() ->
        kubelet.sync().isEmpty() && kubelet.page("mooring-0", "/readyz").contains("mooring init"));
    run("kubectl exec mooring-0 -- mooring init");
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

    kubelet.breakDown("mooring-0");
    until(() -> kubelet.sync().size() == 3);
    assertStopsNoPod("kubectl set image statefulset/mooring mooring=mooring:next");

    // No Deployment controller is running, so this only validates the read replicas' manifests.
    run("kubectl apply -k conf/kubernetes/replicas");
    run("kubectl scale deployment/mooring-replicas --replicas=4");
    run("kubectl apply -k conf/kubernetes/replicas-tls");
    assertThat(run("kubectl get deployment/mooring-replicas -o yaml"))
        .contains("  replicas: 4\n", "preStop:", "secretName: mooring-tls");
  }

  @Test
  @Tag("deployments")
  void anUpdateWaitsWhileAMemberIsDown() throws Exception {
    applyWithDefaultUpdateStrategy();
    run("kubectl exec mooring-0 -- mooring init --command-timeout 3m");
    until(() -> kubelet.sync().size() == 3);
    kubelet.breakDown("mooring-0");
    until(() -> kubelet.sync().size() == 2);
    Map<String, String> before = podUids();

    assertStopsNoPod("kubectl apply -k conf/kubernetes/base");

    try (ServerProcess rollout = kubernetes.startScript(CONF.resolve("kubernetes/rollout"))) {
      until(() -> {
        kubelet.sync();
        assertThat(podUids().values()).contains(before.get("mooring-1"), before.get("mooring-2"));
        assertThat(rollout.isAlive()).as(rollout::output).isTrue();
        return rollout.output().split("mooring-2: waiting", -1).length > 2;
      });
      call("mooring-2", "kv/put", KEY);

      kubelet.repair("mooring-0");
      // A probe can fail during an election, so count the pods that have ever been ready.
      Set<String> served = new HashSet<>(before.values());
      until(() -> {
        Set<String> ready = kubelet.sync();
        Map<String, String> pods = podUids();
        ready.forEach(pod -> served.add(pods.get(pod)));
        assertThat(pods.values())
            .filteredOn(served::contains)
            .as(rollout::output)
            .hasSizeGreaterThanOrEqualTo(2);
        return !rollout.isAlive();
      });
      assertThat(rollout.awaitEnd()).as(rollout::output).isZero();
    }
    assertThat(podUids().values()).hasSize(3).doesNotContainAnyElementsOf(before.values());
    assertThat(call("mooring-0", "kv/range", KEY).getString("count")).isEqualTo("1");
  }

  @Test
  @Tag("deployments")
  void aClusterWithTlsAndUsersIsRecovered() {
    foundWithTlsAndUsers();
    run(
        "kubectl delete pvc/data-mooring-0 pvc/data-mooring-1 pod/mooring-0 pod/mooring-1"
            + " --wait=false");
    until(() ->
        kubelet.sync().isEmpty()
            && kubelet.page("mooring-0", "/readyz").contains("to have a leader"));
    follow("docs/operate/kubernetes.md", "Recover from a loss of quorum");
    assertOneClusterWithUsersServes("apples");
  }

  @Test
  @Tag("deployments")
  void aClusterWithTlsAndUsersIsRestored() {
    foundWithTlsAndUsers();
    run("kubectl apply -k conf/kubernetes/backup");
    Path backups = Objects.requireNonNull(kubelet.claim("mooring-backups"));
    run(as("root", "mooring-2", "snapshot save " + backups.resolve("BACKUP.db")));
    run(as("root", "mooring-2", "put offer pears"));

    follow("docs/operate/backup.md", "Restore on Kubernetes");
    assertOneClusterWithUsersServes("apples");
  }

  /** Applies the manifests with another image and, as in release 0.2.0, no update strategy. */
  private void applyWithDefaultUpdateStrategy() throws IOException {
    String manifests =
        run("kubectl kustomize conf/kubernetes/base")
            .replaceAll("(?m)^  updateStrategy:\n(    .*\n)+", "")
            .replaceAll("image: mooring.*", "image: mooring:previous");
    run("kubectl apply -f " + Files.writeString(directory.resolve("previous.yaml"), manifests));
  }

  /** The controller deletes a pod before it reports that it has seen the change. */
  private void assertStopsNoPod(String change) {
    Map<String, String> before = podUids();
    run(change);
    String generation = run("kubectl get statefulset/mooring -o jsonpath={.metadata.generation}");
    kubernetes.kubectl(
        "wait",
        "statefulset/mooring",
        "--for=jsonpath={.status.observedGeneration}=" + generation.strip(),
        "--timeout=3m");
    assertThat(kubernetes.list("pods"))
        .noneMatch(pod -> pod.getJsonObject("metadata").containsKey("deletionTimestamp"));
    assertThat(podUids()).isEqualTo(before);
  }

  private Map<String, String> podUids() {
    return kubernetes.list("pods").stream()
        .map(pod -> pod.getJsonObject("metadata"))
        .collect(Collectors.toMap(it -> it.getString("name"), it -> it.getString("uid")));
  }

  private void foundWithTlsAndUsers() {
    String certs = "--dir=" + directory.resolve("certs");
    assertThat(exitCode("cert", "member", certificateSubjectInGuide(), certs)).isZero();
    List.of("mooring", "mooring-0.mooring-members", "mooring-4.mooring-members")
        .forEach(this::assertOpenSslAccepts);
    assertThat(exitCode("cert", "client", "root", certs)).isZero();
    assertThat(exitCode("cert", "client", "stranger", certs)).isZero();
    run("kubectl create secret generic mooring-tls --from-file=" + directory + "/certs/mooring");
    run("kubectl apply -k conf/kubernetes/tls");
    run("kubectl exec mooring-0 -- mooring init --command-timeout 3m");
    until(() -> kubelet.sync().size() == 3);
    run(as("root", "mooring-2", "user add root --no-password"));
    run(as("root", "mooring-2", "auth enable"));
    run(as("root", "mooring-2", "put offer apples"));
  }

  /** Returns the argument of the guide's {@code mooring cert member}, as a shell expands it. */
  private static String certificateSubjectInGuide() {
    String guide = Sources.read(Sources.root().resolve("docs/operate/kubernetes.md"));
    String argument = guide.split("    mooring cert member ", -1)[1].split("\n", -1)[0];
    return output("sh", "-c", "printf %s " + argument);
  }

  private static String output(String... command) {
    try (ServerProcess process = ServerProcess.run(List.of(command), Map.of(), 0)) {
      assertThat(process.awaitEnd()).as(process::output).isZero();
      return process.output();
    }
  }

  /** OpenSSL ignores a wildcard that is followed by only one label. */
  private void assertOpenSslAccepts(String host) {
    Path files = directory.resolve("certs/mooring");
    output(
        Tools.need("openssl", "openssl").toString(),
        "verify",
        "-verify_hostname=" + host,
        "-CAfile=" + files.resolve("client-ca.crt"),
        files.resolve("server.crt").toString());
  }

  private void assertOneClusterWithUsersServes(String offer) {
    until(() -> kubelet.sync().size() == 3);
    assertThat(run(as("root", "mooring-1", "get offer"))).contains(offer);
    assertThat(run(as("root", "mooring-1", "member list")))
        .contains("https://mooring-0", "https://mooring-1", "https://mooring-2");
    try (ServerProcess refused = finish(as("stranger", "mooring-1", "get offer"))) {
      assertThat(refused.output()).contains("permission denied");
    }
  }

  /** Returns the line that runs a command against a pod, with the certificate of a user. */
  private String as(String user, String pod, String command) {
    return "kubectl exec %1$s -- mooring %2$s --endpoints=https://%1$s.mooring-members:2379"
            .formatted(pod, command)
        + (command.startsWith("snapshot") ? "" : " --command-timeout=60s")
        + " --certs-dir="
        + directory.resolve("certs/clients").resolve(user);
  }

  /** Runs the commands of a section of a page, as they stand there. */
  private void follow(String path, String heading) {
    String page = Sources.read(Sources.root().resolve(path));
    String section = page.split("(?m)^## " + heading + "\n", -1)[1].split("(?m)^## ", -1)[0];
    List<String> commands = section.lines().filter(line -> line.startsWith("    ")).toList();
    assertThat(commands).isNotEmpty();
    commands.forEach(command -> run(command.strip()));
  }

  /** Runs a line of kubectl, which must succeed, and returns its output. */
  private String run(String line) {
    try (ServerProcess command = finish(line)) {
      assertThat(command.awaitEnd()).as("%s%n%s", line, command.output()).isZero();
      return command.output();
    }
  }

  /** Runs a line of kubectl to its end, while the kubelet works. */
  private ServerProcess finish(String line) {
    List<String> words = List.of(line.replace(" conf/", " " + CONF + "/").split(" "));
    AtomicReference<ServerProcess> command = new AtomicReference<>();
    until(() -> {
      kubelet.sync();
      if (command.get() == null) {
        command.set(
            words.get(1).equals("exec")
                ? kubelet.exec(words.get(2), words.subList(5, words.size()))
                : kubernetes.startKubectl(words.subList(1, words.size())));
      }
      return command.get() != null && !command.get().isAlive();
    });
    return command.get();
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
