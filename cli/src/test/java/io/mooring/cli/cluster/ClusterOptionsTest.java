package io.mooring.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.StartupException;
import io.mooring.cli.Terminal;
import io.mooring.cli.command.UsageException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class ClusterOptionsTest {

  @TempDir Path directory;

  private LocalCluster parse(String... words) {
    ClusterOptions options = new ClusterOptions();
    new CommandLine(options)
        .parseArgs(options.takeServerFlags(List.of(words)).toArray(String[]::new));
    return options.cluster(directory.resolve("new"));
  }

  private void assertRefused(String why, String... words) {
    assertThatThrownBy(() -> new Terminal().run("cluster start --dir " + directory, words))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(why);
  }

  @Test
  void theDefaultIsThreeMembersOnTheDefaultEngine() {
    assertThat(parse().engines()).containsExactly("lmdb", "lmdb", "lmdb");
    assertThat(parse("--members", "2").engines()).containsExactly("lmdb", "lmdb");
    assertThat(parse("--nodes", "1").engines()).containsExactly("lmdb");
    assertThat(parse("--storage-engine=memory", "--nodes=2").engines())
        .containsExactly("memory", "memory");
    assertThat(parse("--storage-engine", "rocksdb,lmdb").engines())
        .containsExactly("rocksdb", "lmdb");
  }

  @Test
  void invalidArgumentsAreReported() {
    assertRefused("members: \"x\"", "--nodes", "x");
    assertRefused("storage-engine: \"lmbd\"", "--storage-engine", "lmdb,lmbd");
    assertRefused("2 engines for 3 members", "--storage-engine=lmdb,lmdb", "--nodes=3");
    assertRefused("port-offset: \"3001\": must be a number from 0 to 3000", "--port-offset=3001");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void otherCommandsAcceptTheOptionsOfAStart() {
    new LocalCluster(directory, List.of("lmdb"), 100, List.of()).save();
    assertThat(
            new Terminal()
                .output(
                    "cluster stop --nodes 1 --port-offset 100 --dir",
                    "" + directory,
                    "--",
                    "--name=a"))
        .isEqualTo("stopped 0 of 1 members\n");
  }

  @Test
  void optionsThatDoNotDescribeTheClusterAreNamed() {
    new LocalCluster(directory, List.of("lmdb"), 100, List.of()).save();
    Terminal same = new Terminal();
    same.run("cluster stop --nodes 1 --storage-engine lmdb --port-offset 100 --dir " + directory);
    assertThat(same.err()).isEmpty();
    Terminal other = new Terminal();
    other.run(
        "cluster stop --nodes 2 --storage-engine memory --dir " + directory, "--", "--name=a");
    assertThat(other.err())
        .contains("this is a cluster of 1 members")
        .contains("--storage-engine has no effect", "the text after -- has no effect");
  }

  @Test
  void aRestartRefusesWhatItCannotChange() {
    LocalCluster cluster =
        new LocalCluster(directory, List.of("lmdb"), 100, List.of("--storage-engine=memory"));
    cluster.save();
    String restart = "cluster restart infra1 --dir " + directory;
    assertThatThrownBy(() -> new Terminal().run(restart, "--port-offset=7"))
        .hasMessageContaining("contains a cluster with --port-offset 100, not 7");
    assertThatThrownBy(() -> new Terminal().run(restart, "--", "--name=a"))
        .hasMessageContaining("all members share the same flags");
    assertThatThrownBy(() -> new Terminal().run(restart, "--storage-engine=rocksdb"))
        .hasMessageContaining("all members have the flag --storage-engine memory");
    assertThat(LocalCluster.load(directory)).isEqualTo(cluster);
  }

  @Test
  void anExistingClusterIsNotStartedWithOtherArguments() {
    new LocalCluster(directory, List.of("lmdb"), 100, List.of("--log-level=debug")).save();
    assertDiffers("with --port-offset 100, not 200", "--port-offset=200");
    assertDiffers("with --port-offset 100, not 0", "--port-offset=0");
    assertDiffers("of 1 members (lmdb)", "--nodes=3");
  }

  @Test
  void flagsThatNoMemberCouldStartWithAreRefusedBeforeAnythingIsWritten() {
    assertRefused("data-dir: cannot be the same for all members", "--", "--data-dir", "d");
    assertThatThrownBy(() -> new Terminal().run("cluster start --dir " + directory, "--", "--nmae"))
        .hasMessageContaining("unknown flag");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void eachMemberGetsItsOwnPortsAndLogDirectory() {
    LocalCluster cluster =
        parse(
            "--",
            "--listen-dns",
            "[::1]:8600",
            "-listen-metrics-urls=http://127.0.0.1:9100,http://[::1]:9200,http://127.0.0.1:0",
            "--wal-dir=/wal");
    assertThat(cluster.arguments(cluster.member(3)))
        .endsWith(
            "--listen-dns=[::1]:8602",
            "--listen-metrics-urls=http://127.0.0.1:9102,http://[::1]:9202,http://127.0.0.1:0",
            "--wal-dir=/wal/infra3");
    LocalCluster single = parse("--nodes=1", "--", "--name=a", "--wal-dir=/wal");
    assertThat(single.arguments(single.member(1))).endsWith("--name=a", "--wal-dir=/wal");
  }

  @Test
  void eachMemberGetsItsOwnPortForEveryDialect() {
    LocalCluster cluster =
        parse("--", "--listen-eureka", "127.0.0.1:8761", "--listen-consul=https://[::1]:8500");
    assertThat(cluster.arguments(cluster.member(3)))
        .endsWith("--listen-consul=https://[::1]:8502", "--listen-eureka=127.0.0.1:8763");
  }

  @Test
  void eachMemberWritesItsOwnLogFiles() {
    LocalCluster cluster =
        parse("--", "--audit-log=audit.log", "--log-outputs=stderr,/dev/stdout,file:///a/b.log");
    assertThat(cluster.arguments(cluster.member(1)))
        .endsWith(
            "--audit-log=infra1-audit.log",
            "--log-outputs=stderr,/dev/stdout,file:///a/infra1-b.log");
    assertThat(cluster.arguments(cluster.member(2))).contains("--audit-log=infra2-audit.log");
  }

  @Test
  void commandsUseAllMembersOfARunningClusterOnTheDefaultPorts() throws IOException {
    assertThat(LocalCluster.defaultEndpoints(directory)).isEmpty();
    Path home = directory.resolve("default.cluster");
    LocalCluster cluster = new LocalCluster(home, List.of("lmdb", "lmdb"), 0, List.of());
    cluster.save();
    assertThat(LocalCluster.defaultEndpoints(directory)).as("while it is stopped").isEmpty();

    ProcessHandle self = ProcessHandle.current();
    Files.writeString(
        cluster.member(2).pidFile(),
        self.pid() + " " + self.info().startInstant().orElse(Instant.EPOCH));
    assertThat(LocalCluster.defaultEndpoints(directory))
        .hasValue("http://127.0.0.1:2379,http://127.0.0.1:22379");

    new LocalCluster(home, cluster.engines(), 100, List.of()).save();
    assertThat(LocalCluster.defaultEndpoints(directory)).as("on other ports").isEmpty();
    Files.writeString(cluster.file(), "damaged");
    assertThat(LocalCluster.defaultEndpoints(directory)).isEmpty();
  }

  @Test
  void suggestedCommandsNameAllMembersAndTheDirectory() {
    LocalCluster cluster =
        new LocalCluster(Path.of("/ann's data"), List.of("lmdb", "lmdb"), 7, List.of());
    assertThat(cluster.clientCommand("status"))
        .isEqualTo("mooring status --endpoints http://127.0.0.1:2386,http://127.0.0.1:22386");
    assertThat(cluster.clusterCommand("stop"))
        .isEqualTo("mooring cluster stop --dir '/ann'\\''s data'");
  }

  private void assertDiffers(String what, String... arguments) {
    List<String> words = new ArrayList<>(List.of("start", "--dir=" + directory));
    words.addAll(List.of(arguments));
    assertThatThrownBy(() -> new Terminal().run("cluster", words))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(directory + " contains a cluster " + what);
  }

  @Test
  void membersHaveTheNamesAndPortsOfEtcdsProcfile() {
    LocalCluster cluster =
        new LocalCluster(directory, List.of("lmdb", "memory", "rocksdb"), 0, List.of());
    assertThat(cluster.members()).extracting(LocalMember::name).contains("infra1", "infra3");
    assertThat(cluster.members())
        .extracting(LocalMember::clientPort)
        .containsExactly(2379, 22379, 32379);
    assertThat(cluster.members())
        .extracting(LocalMember::peerPort)
        .containsExactly(12380, 22380, 32380);
  }

  @Test
  void aCommandLoadsTheClusterThatAnotherHasSaved() {
    LocalCluster cluster = parse("--port-offset", "7", "--", "--log-level", "debug");
    cluster.save();
    assertThat(LocalCluster.load(cluster.directory())).isEqualTo(cluster);
    assertThat(cluster.arguments(cluster.member(1)))
        .startsWith("start")
        .endsWith("--log-level", "debug")
        .contains("--listen-client-urls=http://127.0.0.1:2386");
  }

  /** Runs the shell lines, because etcdctl refuses the flag while its variable is set. */
  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs sh")
  void etcdctlUsesAllMembersUnlessACommandHasEndpoints() throws Exception {
    Path etcdctl = Files.writeString(directory.resolve("etcdctl"), "#!/bin/sh\nenv; echo \"$*\"\n");
    assertThat(etcdctl.toFile().setExecutable(true)).isTrue();
    String lines =
        new LocalCluster(directory, List.of("lmdb", "lmdb"), 7, List.of()).etcdctlShellSetup();
    String all = "--endpoints=http://127.0.0.1:2386,http://127.0.0.1:22386 ";
    assertThat(shell(lines + "etcdctl put 'a b' c")).endsWith(all + "put a b c\n");
    assertThat(shell(lines + "etcdctl --endpoints=x get a")).endsWith("\n--endpoints=x get a\n");
    assertThat(shell(lines + "etcdctl get a --endpoints x")).endsWith("\nget a --endpoints x\n");
    assertThat(shell("export ETCDCTL_ENDPOINTS=y\n" + lines + "etcdctl get a"))
        .contains("ETCDCTL_API=3")
        .doesNotContain("ETCDCTL_ENDPOINTS");
  }

  private String shell(String script) throws Exception {
    ProcessBuilder shell = new ProcessBuilder("sh", "-eu", "-c", script).redirectErrorStream(true);
    shell.environment().merge("PATH", directory + ":", (path, first) -> first + path);
    Process process = shell.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
