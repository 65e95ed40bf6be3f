package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mooring.it.ServerProcess;
import io.mooring.testing.Sources;
import io.mooring.testing.Tools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The launcher works with the user's options for the JVM, and with the user's locale. */
@Tag("gate")
class LauncherIT {

  @TempDir Path temp;

  @Test
  void theMemoryEngineAcceptsAnyHeapFreeRatio() {
    int port = Tools.freePort();
    List<String> command =
        List.of(
            Sources.root().resolve("mooring").toString(),
            "--storage-engine=memory",
            "--data-dir=" + temp.resolve("data"),
            "--listen-client-urls=" + ServerProcess.url(port),
            "--advertise-client-urls=" + ServerProcess.url(port),
            "--listen-peer-urls=" + ServerProcess.url(Tools.freePort()));
    Map<String, String> environment =
        Map.of(
            "JAVA_HOME", System.getProperty("java.home"),
            "MOORING_TRAINING", "off",
            "MOORING_WARM_UP", "off",
            "MOORING_JAVA_OPTS", "-XX:MinHeapFreeRatio=60 -XX:TieredStopAtLevel=1");
    try (ServerProcess member = ServerProcess.run(command, environment, port)) {
      member.awaitOutput("ready to serve client requests");
      // The member adjusts the heap in the background, right after it becomes ready.
      await().during(Duration.ofSeconds(2)).until(member::isAlive);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "MOORING_JAVA_OPTS, -Xmx512m",
    "MOORING_JAVA_OPTS, -Xms16m",
    "MOORING_JAVA_OPTS, -XX:+UseLargePages",
    "JDK_JAVA_OPTIONS, -XX:+UseG1GC",
    "JAVA_TOOL_OPTIONS, -XX:+UseSerialGC"
  })
  void standardOutputHasOnlyWhatTheProgramPrints(String variable, String options) throws Exception {
    Path out = temp.resolve("out");
    Path err = temp.resolve("err");
    Path launcher = Sources.root().resolve("mooring");
    ProcessBuilder builder =
        new ProcessBuilder(launcher.toString(), "--version")
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put(variable, options);
    Process process = builder.start();
    try {
      assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
    } finally {
      process.destroy();
    }
    assertThat(process.exitValue()).as(Files.readString(out) + Files.readString(err)).isZero();
    assertThat(Files.readString(out)).startsWith("Mooring Version: ").doesNotContain("warning");
  }

  /** The classes of either library would delay every start. */
  @Test
  void aPlainMemberLoadsNeitherPicocliNorJwt() throws Exception {
    Path classes = temp.resolve("classes");
    int port = Tools.freePort();
    // Without the class archive, because an AOT cache loads all of its classes in advance.
    List<String> command = new ArrayList<>(ServerProcess.jvm());
    command.addAll(
        List.of("-Xlog:class+load:file=" + classes, "-jar", ServerProcess.jar().toString()));
    command.addAll(
        List.of(
            "--data-dir=" + temp.resolve("data"),
            "--listen-client-urls=" + ServerProcess.url(port),
            "--advertise-client-urls=" + ServerProcess.url(port),
            "--listen-peer-urls=" + ServerProcess.url(0)));
    try (ServerProcess server = ServerProcess.run(command, Map.of(), port)) {
      server.awaitOutput("ready to serve client requests");
    }
    assertThat(Files.readAllLines(classes))
        .anyMatch(line -> line.contains(" io.mooring.server.Main "))
        .noneMatch(line -> line.contains(" picocli."))
        .noneMatch(line -> line.contains(" io.vertx.ext.auth.jwt."))
        .noneMatch(line -> line.contains(".jose."));
  }

  @Test
  void aClientCommandInitializesNeitherNettysResolverNorANativeLibrary() {
    Path log = temp.resolve("jvm.log");
    List<String> command = new ArrayList<>(ServerProcess.jvm());
    command.addAll(
        List.of("-Xlog:class+load,library:file=" + log, "-jar", ServerProcess.jar().toString()));
    int port = Tools.freePort();
    command.addAll(List.of("get", "a", "--endpoints=" + ServerProcess.url(port)));
    try (ServerProcess get = ServerProcess.run(command, Map.of(), port)) {
      assertThat(get.awaitEnd(TimeUnit.MINUTES.toSeconds(3))).as(get.output()).isOne();
    }
    assertThat(log)
        .content()
        .contains(" io.netty.channel.socket.nio.NioSocketChannel ")
        .doesNotContain(" io.netty.resolver.dns.DnsNameResolverBuilder ", "libnetty");
  }

  @ParameterizedTest
  @CsvSource({"LANG, ''", "LC_ALL, C"})
  void aPathBeyondAsciiWorksWithoutALocale(String variable, String value) throws Exception {
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/locale/C.utf8")), "needs the locale C.UTF-8");
    Path out = temp.resolve("out");
    Path file = Files.writeString(temp.resolve("c.yml"), "data-dir: /srv/donn\u00e9es\n");
    Path launcher = Sources.root().resolve("mooring");
    ProcessBuilder builder =
        new ProcessBuilder(launcher.toString(), "config", "show", "--config-file=" + file)
            .redirectOutput(out.toFile())
            .redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.matches("LANG|LC_.*"));
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put(variable, value);
    Process process = builder.start();
    try {
      assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
    } finally {
      process.destroy();
    }
    assertThat(process.exitValue()).as(Files.readString(out)).isZero();
    assertThat(Files.readString(out)).contains("/srv/donn\u00e9es");
  }
}
