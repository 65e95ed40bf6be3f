package io.mooring.it.compat;

import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.it.ServerProcess;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.Etcdctl;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The watches of etcd's Go client, with a password, survive whatever invalidates its token. */
@Tag("gate")
class GoWatchResumeIT {

  private static final String FAST_LOGINS = "--bcrypt-cost=4";

  @TempDir Path temp;

  private final List<Etcdctl.Running> watches = new ArrayList<>();

  @AfterEach
  void stopWatches() {
    watches.forEach(Etcdctl.Running::close);
  }

  @Test
  void restartOfASingleMember() {
    int port = Tools.freePort();
    Etcdctl root = asRoot(List.of(port));
    try (ServerProcess first = ServerProcess.mooring(temp, port, FAST_LOGINS)) {
      enableAuthentication(port);
      for (int i = 0; i < 5; i++) {
        watches.add(root.start(List.of("watch", "--rev=1", "key")));
      }
      assertDelivered(root, "key", "before");
      first.sigterm();
      assertThat(first.awaitEnd()).isZero();
    }
    try (ServerProcess second = ServerProcess.mooring(temp, port, FAST_LOGINS)) {
      assertDelivered(asRoot(List.of(second.clientPort())), "key", "after");
    }
  }

  @Test
  void rollingRestartDirectlyAndBehindALoadBalancer() throws IOException {
    Path haproxy = Tools.need("haproxy", "haproxy");
    int tcp = Tools.freePort();
    int http2 = Tools.freePort();
    List<Program> programs = Collections.nCopies(3, Program.mooring("memory", FAST_LOGINS));
    try (ServerCluster cluster = ServerCluster.startDirect(temp, programs);
        ServerProcess proxy = startProxy(haproxy, tcp, http2, cluster.clientPorts())) {
      List<Integer> ports = cluster.clientPorts();
      cluster.awaitLeader();
      enableAuthentication(ports.get(0));
      for (List<Integer> endpoints :
          List.of(ports, ports.subList(0, 1), List.of(tcp), List.of(http2))) {
        watches.add(asRoot(endpoints).start(List.of("watch", "--rev=1", "key")));
      }
      assertDelivered(asRoot(ports), "key", "before");

      for (int member = 0; member < ports.size(); member++) {
        cluster.sigterm(member);
        cluster.restart(member);
        cluster.process(member).awaitOutput("ready to serve client requests");
        assertDelivered(asRoot(ports), "key", "after-" + member);
      }
      assertThat(proxy.isAlive()).isTrue();
    }
  }

  /** The token is that of the stream, which may be much older than a watcher on it. */
  @Test
  void newWatcherOnAStreamWhoseTokenIsInvalid() {
    try (TestNode node = TestNode.start(temp, "memory", FAST_LOGINS)) {
      enableAuthentication(node.clientPort());
      Etcdctl root = asRoot(List.of(node.clientPort()));
      Etcdctl.Running watch = root.start(List.of("watch", "--interactive"));
      watches.add(watch);
      watch.type("watch --rev=1 old\n");
      assertDelivered(root, "old", "before");
      // Setting a password invalidates its user's tokens, without waiting for their expiry.
      assertThat(root.run("pw\n", List.of("user", "passwd", "root", "--interactive=false")).text())
          .isEqualTo("Password updated");

      watch.type("watch --rev=1 new\n");

      assertDelivered(root, "new", "to-new-watcher");
      assertDelivered(root, "old", "to-old-watcher");
    }
  }

  private void assertDelivered(Etcdctl writer, String key, String value) {
    until(() -> writer.run("put", key, value).exitCode() == 0);
    for (Etcdctl.Running watch : watches) {
      until(() -> watch.lines().stream().anyMatch(line -> line.equals(value) || isEnd(line)));
      assertThat(watch.lines()).contains(value).noneMatch(GoWatchResumeIT::isEnd);
    }
  }

  private static boolean isEnd(String line) {
    return line.contains("canceled") || line.startsWith("Error");
  }

  private static void enableAuthentication(int port) {
    Etcdctl anonymous = new Etcdctl(port);
    for (String command : List.of("user add root:pw", "user grant-role root root", "auth enable")) {
      Etcdctl.Printed printed = anonymous.run(command.split(" ", -1));
      assertThat(printed.exitCode()).as(printed.text()).isZero();
    }
  }

  private static Etcdctl asRoot(List<Integer> ports) {
    String endpoints = ports.stream().map(ServerProcess::url).collect(Collectors.joining(","));
    return new Etcdctl("--endpoints=" + endpoints, "--user=root:pw", "--dial-timeout=30s");
  }

  private ServerProcess startProxy(Path haproxy, int tcp, int http2, List<Integer> members)
      throws IOException {
    String config =
        """
        global
          maxconn 200
        defaults
          option redispatch 1
          timeout connect 5s
          timeout client 5m
          timeout server 5m
        """
            + listener("tcp", tcp, "", members)
            + listener("http", http2, "proto h2", members);
    Path file = Files.writeString(temp.resolve("haproxy.cfg"), config);
    return ServerProcess.run(
        List.of(haproxy.toString(), "-db", "-f", file.toString()), Map.of(), tcp);
  }

  private static String listener(String mode, int port, String protocol, List<Integer> members) {
    return "listen %1$s\n  mode %1$s\n  bind 127.0.0.1:%2$s %3$s\n".formatted(mode, port, protocol)
        + members.stream()
            .map(member ->
                "  server m%1$s 127.0.0.1:%1$s %2$s check inter 500ms rise 1\n"
                    .formatted(member, protocol))
            .collect(Collectors.joining());
  }
}
