package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.ordered.OrderedEngine;
import io.mooring.cli.plugin.PluginBuild;
import io.mooring.it.Release;
import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.Puts;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.member.datadir.Engines;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The program with an engine from another jar, in all commands that take an engine. */
class PluginIT {

  private static final long TIMEOUT_MS = 30_000;

  /** Stores as the engine {@code memory} does, and prints the option with which it is opened. */
  private static final String WITH_OPTION =
      PluginBuild.provider(
          "Acme",
          "acme",
          """
          System.out.println("acme opens with " + config.option(SHELVES).orElse(0L) + " shelves");
          ClassLoader program = MvccEngine.class.getClassLoader();
          return java.util.ServiceLoader.load(EngineProvider.class, program)
              .stream().map(found -> found.get()).filter(found -> found.name().equals("memory"))
              .findAny().get().open(config);
          """,
          """
          static final Object LOG = org.slf4j.LoggerFactory.getLogger("acme");
          static final EngineOption<Long> SHELVES =
              EngineOption.number("shelves", "how many", 1, 9);
          public java.util.List<EngineOption<?>> supportedOptions() {
            return java.util.List.of(SHELVES);
          }
          """);

  /** Uses the constructor that {@code EngineConfig} was released with, and the ordered engine. */
  private static final String FOR_FIRST_SPI =
      PluginBuild.provider(
          "Old",
          "old",
          """
          EngineConfig own = new EngineConfig(config.directory(), config.listener(), config.pins(),
              config.cacheBytes(), config.maxBacklogBytes(), config.maxBacklogEntries());
          HeapStore store = new HeapStore(new HeapStore.Disk(), false);
          return OrderedEngine.open(name(), own, OrderedProfile.eager(1 << 20), store);
          """,
          "");

  private static Path acme;

  @TempDir Path temp;

  @BeforeAll
  static void build(@TempDir Path directory) throws IOException {
    String spi =
        Engines.origin(EngineProvider.class)
            + File.pathSeparator
            + Engines.origin(OrderedEngine.class)
            + File.pathSeparator
            + Engines.origin(LoggerFactory.class);
    PluginBuild build = PluginBuild.compile(directory, spi, Map.of("Acme", WITH_OPTION));
    acme = PluginBuild.pack(directory.resolve("plugins/acme.jar"), build.engine("Acme"));
  }

  @Test
  @Tag("gate")
  void aBadOptionIsOneLineAndLeavesNoDataDirectory() {
    Path data = temp.resolve("data");
    String anyPort = ServerProcess.url(0);
    assertThat(
            run(
                1,
                "--data-dir=" + data,
                "--storage-engine=acme",
                "--engine-option=shelves=10",
                "--listen-client-urls=" + anyPort,
                "--advertise-client-urls=" + anyPort,
                "--listen-peer-urls=" + anyPort))
        .isEqualTo(
            "mooring: engine-option: \"shelves=...\": must be from 1 to 9"
                + " (flag --engine-option)\n");
    assertThat(data).doesNotExist();
  }

  /** The first logger makes Log4j configure itself, and a plug-in is loaded before the settings. */
  @Test
  @Tag("gate")
  void theLoggerOfAPlugInDoesNotSilenceTheMember() {
    String anyPort = ServerProcess.url(0);
    List<String> flags =
        List.of(
            "--data-dir=" + temp.resolve("data"),
            "--storage-engine=acme",
            "--log-format=json",
            "--listen-client-urls=" + anyPort,
            "--advertise-client-urls=" + anyPort,
            "--listen-peer-urls=" + anyPort);
    try (ServerProcess member =
        ServerProcess.bare(Map.of("MOORING_CLASSPATH", acme.toString()), flags)) {
      member.awaitOutput("ready to serve client requests");
      member.sigterm();
      assertThat(member.awaitEnd()).isZero();
      assertThat(member.output()).contains("\"msg\":\"ready to serve", "\"msg\":\"stopped");
    }
  }

  @Test
  @Tag("gate")
  void aBrokenJarIsOneLine() throws IOException {
    Path broken = Files.writeString(temp.resolve("broken.jar"), "<html>").toRealPath();
    try (ServerProcess process =
        ServerProcess.bare(Map.of("MOORING_CLASSPATH", broken.toString()), List.of("--version"))) {
      assertThat(process.awaitEnd()).isOne();
      assertThat(process.output()).startsWith("mooring: plug-in " + broken).hasLineCount(1);
    }
  }

  @Test
  @Tag("gate")
  void itJoinsAMixedClusterKeepsItsDataAndTakesABackup() throws IOException {
    String shared = "--engine-option=acme.shelves=3,lmdb.cache-bytes=2MiB";
    List<Program> members =
        List.of("acme", "lmdb").stream()
            .map(engine -> Program.mooring(engine, shared))
            .map(program -> program.withEnvironment("MOORING_PLUGIN_DIR=" + acme.getParent()))
            .toList();
    Path backup = temp.resolve("backup.db");
    try (ServerCluster cluster = ServerCluster.start(temp, members);
        Puts puts = new Puts(cluster, TIMEOUT_MS)) {
      cluster.awaitLeader();
      assertThat(puts.put(1, "key", "value").ok()).isTrue();
      cluster.kill9(0);
      cluster.restart(0);
      cluster.awaitLeader();
      assertThat(puts.value(0, "key")).isEqualTo("value");
      assertThat(cluster.output(0)).contains("with 3 shelves").doesNotContain("unknown environ");
      String endpoint = "--endpoints=" + ServerProcess.url(cluster.clientPorts().get(0));
      run(0, "snapshot", "save", backup.toString(), endpoint);
    }
    String data = "--data-dir=" + temp.resolve("restored");
    assertThat(
            run(
                0,
                "snapshot",
                "restore",
                backup.toString(),
                data,
                "--storage-engine=acme",
                "--engine-option=shelves=4"))
        .contains("with 4 shelves", ": 1 keys at revision 2");
    // The directory names the engine whose options count.
    assertThat(run(0, "config", "show", data, "--engine-option=shelves=5"))
        .containsPattern("acme.shelves +how many");
    try (ServerProcess without = ServerProcess.launch(temp.resolve("restored"), 0)) {
      assertThat(without.awaitEnd()).isOne();
      assertThat(without.output()).contains("acme: no such engine is installed").hasLineCount(1);
    }
  }

  @Test
  @Tag("releases")
  void anEngineThatWasCompiledAgainstTheFirstReleaseServes() throws IOException {
    String spi = Release.FIRST_PROTOCOL.jar().toString();
    PluginBuild build = PluginBuild.compile(temp, spi, Map.of("Old", FOR_FIRST_SPI));
    Path jar = PluginBuild.pack(temp.resolve("old.jar"), build.engine("Old"));
    Program program = Program.mooring("old").withEnvironment("MOORING_CLASSPATH=" + jar);
    try (ServerCluster cluster = ServerCluster.start(temp, program, 1);
        Puts puts = new Puts(cluster, TIMEOUT_MS)) {
      cluster.awaitLeader();
      assertThat(puts.put(0, "key", "value").ok()).isTrue();
      assertThat(puts.value(0, "key")).isEqualTo("value");
    }
  }

  @Test
  @Tag("gate")
  void theMembersOfALocalClusterFindIt() {
    String directory = "--dir=" + temp.resolve("cluster");
    String offset = "--port-offset=" + LocalClusterIT.freeOffset();
    try {
      assertThat(
              run(
                  0,
                  "cluster",
                  "start",
                  directory,
                  offset,
                  "--nodes=1",
                  "--storage-engine=acme",
                  "--",
                  "--engine-option=shelves=6"))
          .containsPattern("acme .*leader");
    } finally {
      run(0, "cluster", "stop", directory);
    }
  }

  @Test
  @Tag("gate")
  void theBenchmarkMeasuresIt() {
    Path page = temp.resolve("page.html");
    assertThat(run(1, "bench", "--engine-option=shelves=2"))
        .contains("lmdb supports only the options");
    try (ServerProcess bench =
        start(
            "bench",
            "put",
            "--engines=acme",
            "--engine-option=acme.shelves=2",
            "--keys=100",
            "--clients=4",
            "--rounds=1",
            "--seconds=1",
            "--warm-up=1",
            "--data-dir=" + temp,
            "--output=" + page)) {
      bench.awaitOutput("acme: starting");
      bench.awaitOutput("Report: ");
      assertThat(bench.awaitEnd()).as(bench.output()).isZero();
      assertThat(bench.output()).containsPattern("Throughput +[1-9]");
    }
    assertThat(page).content().contains("--storage-engine acme --engine-option=acme.shelves=2");
  }

  private static ServerProcess start(String... arguments) {
    return ServerProcess.bare(Map.of("MOORING_CLASSPATH", acme.toString()), List.of(arguments));
  }

  private static String run(int exitCode, String... arguments) {
    try (ServerProcess process = start(arguments)) {
      int ended = process.awaitEnd();
      assertThat(ended).as(process.output()).isEqualTo(exitCode);
      return process.output();
    }
  }
}
