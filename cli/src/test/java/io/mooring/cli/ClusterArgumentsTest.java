package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterArgumentsTest {

  private static final PrintStream OUT =
      new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
  private static final Set<String> ENGINES = Set.of("lmdb", "memory", "rocksdb");

  @TempDir Path directory;

  private static ClusterArguments parse(String word, String... words) {
    return ClusterArguments.parse(word, List.of(words), ENGINES);
  }

  private static void assertRefused(String why, String word, String... words) {
    assertThatThrownBy(() -> parse(word, words).engineOfEachMember("lmdb"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(why);
  }

  @Test
  void theDefaultIsThreeMembersOnTheDefaultEngine() {
    assertThat(parse("start").engineOfEachMember("lmdb")).containsExactly("lmdb", "lmdb", "lmdb");
    assertThat(parse("start", "--nodes", "1").engineOfEachMember("lmdb")).containsExactly("lmdb");
    assertThat(parse("start", "-storage-engine=memory", "--nodes=2").engineOfEachMember("lmdb"))
        .containsExactly("memory", "memory");
    assertThat(parse("start", "--storage-engine", "rocksdb,lmdb").engineOfEachMember("lmdb"))
        .containsExactly("rocksdb", "lmdb");
  }

  @Test
  void invalidArgumentsAreReported() {
    assertRefused("nodes: \"0\": must be a number from 1 to 6", "start", "--nodes=0");
    assertRefused("nodes: \"x\"", "start", "--nodes", "x");
    assertRefused("flag --nodes needs a value", "start", "--nodes");
    assertRefused("unknown flag --node", "start", "--node=3");
    assertRefused("storage-engine: \"lmbd\"", "start", "--storage-engine", "lmdb,lmbd");
    assertRefused("2 engines for 3 members", "start", "--storage-engine=lmdb,lmdb", "--nodes=3");
    assertRefused("unexpected argument 2", "stop", "2");
    assertRefused("cluster kill needs the number of a member", "kill");
    assertRefused("member: \"7\"", "kill", "7");
  }

  @Test
  void anExistingClusterIsNotStartedWithOtherArguments() {
    new LocalCluster(directory, List.of("lmdb"), 100, List.of("--log-level=debug")).save();
    assertDiffers("with --port-offset 100, not 200", "--port-offset=200");
    assertDiffers("with --port-offset 100, not 0", "--port-offset=0");
    assertDiffers("of 1 members (lmdb)", "--nodes=3");
    assertDiffers(
        "whose members have the flags (--log-level=debug), not (--pre-vote=false)",
        "--",
        "--pre-vote=false");
  }

  private void assertDiffers(String what, String... arguments) {
    List<String> words = new ArrayList<>(List.of("start", "--dir=" + directory));
    words.addAll(List.of(arguments));
    assertThatThrownBy(() -> ClusterCommand.run(words, ENGINES, "lmdb", List.of("/bin/false"), OUT))
        .isInstanceOf(StartException.class)
        .hasMessageContaining(directory + " holds one " + what);
  }

  @Test
  void anExtraWordHasAnotherExitCodeThanAnUnknownFlag() {
    assertThatThrownBy(() -> parse("start", "now"))
        .isInstanceOfSatisfying(
            ConfigException.class, refused -> assertThat(refused.exitCode()).isEqualTo(1));
    assertThatThrownBy(() -> parse("start", "--now"))
        .isInstanceOfSatisfying(
            ConfigException.class, refused -> assertThat(refused.exitCode()).isEqualTo(2));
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
    ClusterArguments arguments = parse("start", "--port-offset", "7", "--", "--log-level", "debug");
    LocalCluster cluster =
        new LocalCluster(
            directory.resolve("new"),
            arguments.engineOfEachMember("lmdb"),
            arguments.portOffsetOrDefault(),
            arguments.flags());
    cluster.save();
    assertThat(LocalCluster.load(cluster.directory())).isEqualTo(cluster);
    assertThat(cluster.arguments(cluster.member(1)))
        .startsWith("start")
        .endsWith("--log-level", "debug")
        .contains("--listen-client-urls=http://127.0.0.1:2386");
  }

  /** Runs the shell lines, because etcdctl refuses the flag while its variable is set. */
  @Test
  void etcdctlUsesAllMembersUnlessACommandHasEndpoints() throws Exception {
    Path etcdctl = Files.writeString(directory.resolve("etcdctl"), "#!/bin/sh\nenv; echo \"$*\"\n");
    assertThat(etcdctl.toFile().setExecutable(true)).isTrue();
    String lines = new LocalCluster(directory, List.of("lmdb", "lmdb"), 7, List.of()).shellLines();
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

  @Test
  void eachCommandHasItsOwnHelp() {
    for (String flag : List.of("--nodes", "--storage-engine", "--port-offset", "0 to 3000")) {
      assertThat(ClusterHelp.cluster("lmdb")).contains(flag);
      assertThat(ClusterHelp.demo("lmdb")).contains(flag);
    }
    assertThat(ClusterHelp.cluster("lmdb")).contains("--dir", "restart N").doesNotContain("%");
    assertThat(ClusterHelp.demo("lmdb")).doesNotContain("--dir", "restart", "%");
    assertRefused(
        "port-offset: \"3001\": must be a number from 0 to 3000", "start", "--port-offset=3001");
    assertRefused("see mooring demo --help", "demo", "--port=1");
  }
}
