package io.mooring.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.cli.Terminal;
import io.mooring.cli.command.Hints;
import io.mooring.it.ServerProcess;
import io.mooring.testing.Etcdctl;
import io.mooring.testing.Etcdctl.Printed;
import io.mooring.testing.Tools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@code mooring cert}, a member with its certificates, and the real {@code etcdctl}. */
@Tag("gate")
class TlsIT {

  @TempDir Path temp;

  private final int clientPort = Tools.freePort();
  private final int peerPort = Tools.freePort();

  /** Runs the command inside this process, which is faster. */
  private String cert(String... words) {
    List<String> arguments = new ArrayList<>(List.of(words));
    arguments.add("--dir=" + temp.resolve("certs"));
    return new Terminal().output("cert", arguments);
  }

  private Etcdctl etcdctl(String user) {
    cert("client", user);
    Path files = temp.resolve("certs/clients").resolve(user);
    return new Etcdctl(
        "--cacert=" + files.resolve("client-ca.crt"),
        "--cert=" + files.resolve("client.crt"),
        "--key=" + files.resolve("client.key"),
        "--endpoints=https://127.0.0.1:" + clientPort);
  }

  @Test
  @Covers({"X8", "X10"})
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void etcdctlLogsInWithACertificate() throws Exception {
    String made;
    try (ServerProcess command =
        ServerProcess.bare(
            Map.of(), List.of("cert", "member", "m1=127.0.0.1", "--dir", temp + "/certs"))) {
      assertThat(command.awaitEnd()).as(command.output()).isZero();
      made = command.output();
    }
    assertThatThrownBy(() -> cert("member", "m2=a", "m1=127.0.0.1"))
        .hasMessageContaining("m1 already exists");
    assertThat(temp.resolve("certs/m2")).doesNotExist();
    try (Stream<Path> files = Files.walk(temp.resolve("certs"))) {
      for (Path file : files.toList()) {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
            .endsWith("------");
      }
    }
    assertThat(made).contains("--certs-dir " + Hints.quote(temp + "/certs/m1"));
    List<String> flags = new ArrayList<>(List.of("--certs-dir=" + temp.resolve("certs/m1")));
    String peerUrl = "https://127.0.0.1:" + peerPort;
    String clientUrl = "https://127.0.0.1:" + clientPort;
    flags.addAll(
        List.of(
            "--data-dir=" + temp.resolve("data"),
            "--storage-engine=memory",
            "--listen-client-urls=" + clientUrl,
            "--advertise-client-urls=" + clientUrl,
            "--listen-peer-urls=" + peerUrl,
            "--initial-advertise-peer-urls=" + peerUrl));
    try (ServerProcess server = ServerProcess.bare(Map.of(), flags)) {
      server.whenReady("ready to serve client requests");
      Etcdctl root = etcdctl("root");
      assertThat(root.run("put", "k", "v").text()).isEqualTo("OK");
      assertThat(root.run("member", "list").text()).contains(clientUrl, peerUrl);
      assertThat(root.run("user", "add", "root", "--no-password").exitCode()).isZero();
      assertThat(root.run("auth", "enable").text()).contains("Authentication Enabled");
      assertThat(root.run("get", "k").lines()).containsExactly("k", "v");
      Printed stranger = etcdctl("stranger").run("get", "k");
      assertThat(stranger.exitCode()).isNotZero();
      assertThat(stranger.text()).contains("permission denied");
      Etcdctl plain = new Etcdctl("--endpoints=127.0.0.1:" + clientPort, "--command-timeout=1s");
      assertThat(plain.run("get", "k").exitCode()).isNotZero();
    }
  }
}
