package io.mooring.testkit;

import static io.mooring.testkit.Jetcd.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.logging.LogManager;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The kit as a guest, in JVMs that have no flags and nothing else on their class path. */
@Tag("gate")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class IsolationIT {

  /** Settings of a host's own libraries. Those of the server would fail with them, or print. */
  private static final List<String> HOST_PROPERTIES =
      List.of(
          "-Dslf4j.provider=com.example.HostProvider",
          "-Dlog4j2.debug=true",
          "-Dvertx.logger-delegate-factory-class-name=com.example.HostFactory",
          "-Dvertx.json.base64=legacy",
          "-Dio.netty.maxDirectMemory=1",
          "-Dio.netty.machineId=wrong",
          "-Dio.prometheus.metrics.exemplarsEnabled=perhaps",
          "-Dlmdbjava.native.lib=/no/such/library");

  @TempDir Path temporary;
  private final List<Process> started = new ArrayList<>();

  @AfterEach
  void endProcesses() {
    started.forEach(process -> process.destroyForcibly().onExit().join());
  }

  /** Runs all engines and TLS several times, and prints whatever has changed in its JVM. */
  public static final class Host {
    public static void main(String[] arguments) throws IOException {
      TimeZone.getDefault(); // the JDK sets a property at the first call
      Map<String, Object> before = globalState();
      useClusters(1);
      Footprint first = Footprint.whenIdle();
      useClusters(3);
      Footprint last = Footprint.whenIdle();
      Map<String, Object> after = globalState();
      Stream.concat(before.keySet().stream(), after.keySet().stream())
          .filter(name -> !Objects.equals(before.get(name), after.get(name)))
          .forEach(name -> System.out.println(name + " has changed to " + after.get(name)));
      if (!last.threads().isEmpty()
          || last.descriptors() > first.descriptors()
          || last.files() > first.files()) {
        System.out.println("first " + first + "; last " + last);
      }
    }

    private static void useClusters(int count) throws IOException {
      for (int i = 0; i < count; i++) {
        try (MooringCluster cluster =
            MooringCluster.builder()
                .members(3)
                .flag(1, "storage-engine", "lmdb")
                .flag(2, "storage-engine", "rocksdb")
                .start()) {
          Gateway.put(cluster.clientUrls().get(0), "key", "value");
          cluster.member(0).pause();
        }
      }
      MooringCluster.builder().mutualTls().user("app", "secret").start().close();
    }

    private static Map<String, Object> globalState() {
      Map<String, Object> state = new TreeMap<>();
      System.getProperties().forEach((name, value) -> state.put("property " + name, value));
      state.put("context class loader", Thread.currentThread().getContextClassLoader());
      state.put("security providers", Arrays.asList(Security.getProviders()));
      state.put("streams", List.of(System.out, System.err));
      state.put("log handlers", List.of(LogManager.getLogManager().getLogger("").getHandlers()));
      return state;
    }
  }

  /** Starts a cluster in a child process, and waits to be killed. */
  public static final class Victim {
    public static void main(String[] arguments) throws IOException {
      MooringCluster.builder().childProcess().start();
      System.out.println("started");
      System.in.read();
    }
  }

  @Test
  void theHostIsNeitherChangedNorHeardAndAKilledOneIsCleanedUp() throws Exception {
    Process victim = start(Victim.class);
    assertThat(victim.inputReader(UTF_8).readLine()).isEqualTo("started");
    List<ProcessHandle> children = victim.children().toList();
    victim.destroyForcibly().waitFor();
    assertThat(children).hasSize(1);
    await().until(() -> children.get(0).info().command().isEmpty()); // gone, or a zombie
    assertThat(temporary).isNotEmptyDirectory();

    Process host = start(Host.class);

    assertThat(new String(host.getInputStream().readAllBytes(), UTF_8)).isEmpty();
    assertThat(host.waitFor()).isZero();
    try (Stream<Path> left = Files.walk(temporary)) {
      assertThat(left).containsExactly(temporary);
    }
  }

  private Process start(Class<?> main) throws IOException, URISyntaxException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + temporary));
    // These only silence the JDK's own warnings about the native engines and about Unsafe.
    command.add("--enable-native-access=ALL-UNNAMED");
    command.add("--sun-misc-unsafe-memory-access=allow");
    command.addAll(HOST_PROPERTIES);
    command.add("-cp");
    command.add(locationOf(MooringCluster.class) + File.pathSeparator + locationOf(main));
    command.add(main.getName());
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().remove("JAVA_TOOL_OPTIONS"); // the JVM would announce them
    Process process = builder.start();
    started.add(process);
    return process;
  }

  private static Path locationOf(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }
}
