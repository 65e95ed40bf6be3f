package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.it.ServerProcess;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.Sources;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.mooring.testkit.MooringCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Go and Python programs of docs/guides/other-languages.md. */
class LanguageExamplesIT {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final long BUILD_LIMIT_SECONDS = 600;

  @Test
  @Tag("gate")
  void thePythonExampleRegistersAndWatches(@TempDir Path directory) {
    Path python = Tools.need("python3", "python3");
    List<String> program = List.of(python.toString(), example("python/registry.py"));

    registersAndWatches(program, directory);
    connectsWithTlsAndAPassword(program);
  }

  /** Compiling etcd's client takes too long for the gate. {@code .ci/long full} installs it. */
  @Test
  @Tag("full")
  void theGoExampleRegistersAndWatches(@TempDir Path directory) {
    Tools.need("go", "golang-go");
    Path go = Tools.needFromInstallScript("go-offline");
    String program = directory.resolve("registry").toString();
    // These options save CPU time: no optimizer, no debug information, and fewer collections.
    List<String> build =
        List.of(
            go.toString(),
            "build",
            "-gcflags=all=-N -l -dwarf=false",
            "-ldflags=-s -w",
            "-o",
            program,
            example("go/main.go"));
    try (ServerProcess compiler =
        ServerProcess.run(build, Map.of("CGO_ENABLED", "0", "GOGC", "400"), 0)) {
      int exitCode = compiler.awaitEnd(BUILD_LIMIT_SECONDS);
      assertThat(exitCode).as("%s", compiler.output()).isZero();
    }

    registersAndWatches(List.of(program), directory);
    connectsWithTlsAndAPassword(List.of(program));
  }

  /** Two copies see each other, and one sees the other leave. */
  private static void registersAndWatches(List<String> program, Path directory) {
    try (TestNode member = TestNode.start(directory.resolve("data"), "memory");
        ServerProcess first = start(program, member, "pay-1", "http://a:8080")) {
      CatalogueClient catalog = new CatalogueClient(member.clientPort());
      first.awaitOutput("up: [http://a:8080]");

      try (ServerProcess second = start(program, member, "pay-2", "http://b:8080")) {
        first.awaitOutput("up: [http://a:8080 http://b:8080]");
        second.awaitOutput("up: [http://a:8080 http://b:8080]");
        awaitInstances(catalog, "pay-1", "pay-2");

        second.sigterm();
        assertThat(second.awaitEnd()).isZero();
      }

      awaitInstances(catalog, "pay-1");
      await().atMost(PATIENCE).until(() -> first.output().endsWith("up: [http://a:8080]\n"));
    }
  }

  private static void connectsWithTlsAndAPassword(List<String> program) {
    try (MooringCluster cluster = MooringCluster.builder().tls().user("shop", "secret").start()) {
      List<String> command = new ArrayList<>(program);
      command.addAll(
          List.of(cluster.member(0).clientUrl().toString(), "pay", "pay-1", "http://a:8080"));
      Map<String, String> environment =
          Map.of(
              "no_proxy", "*",
              "MOORING_TLS_CA_FILE", cluster.certificates().caFile().toString(),
              "MOORING_USERNAME", "shop",
              "MOORING_PASSWORD", "secret");
      try (ServerProcess process = ServerProcess.run(command, environment, 0)) {
        process.awaitOutput("up: [http://a:8080]");
      }
    }
  }

  private static void awaitInstances(CatalogueClient catalog, String... ids) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> assertThat(catalog.each("instances?service=pay", "id")).isEqualTo(List.of(ids)));
  }

  private static ServerProcess start(
      List<String> program, TestNode member, String id, String endpoint) {
    List<String> command = new ArrayList<>(program);
    command.addAll(List.of(ServerProcess.url(member.clientPort()), "pay", id, endpoint));
    return ServerProcess.run(command, Map.of("no_proxy", "*"), 0);
  }

  private static String example(String file) {
    return Sources.root().resolve("examples").resolve(file).toString();
  }
}
