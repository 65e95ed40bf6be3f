package io.mooring.it.server;

import static io.mooring.client.BlockingClient.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.sun.net.httpserver.HttpServer;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.Txn;
import io.mooring.testing.Sources;
import io.mooring.testing.Tools;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real clients of DNS follow instances that the Java client registers. */
@Tag("gate")
class DnsIT {

  private static final String HOST = "127.0.0.1";
  private static final String PAY = "pay.service.mooring.";

  private static final Duration WITHOUT_HOLD = Duration.ofSeconds(20);

  private static void eventually(ThrowingRunnable assertion) {
    within(Duration.ofMinutes(1), assertion);
  }

  private static void within(Duration limit, ThrowingRunnable assertion) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(20))
        .atMost(limit)
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(assertion);
  }

  private static Registration register(MooringClient client, String url, int weight) {
    return await(
        client.registry().register(ServiceInstance.builder("pay", url).weight(weight).build()));
  }

  private static String dig(ClusterMember member, String... arguments) throws IOException {
    return dig(member.dnsAddress().getPort(), arguments);
  }

  private static String dig(int port, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(Tools.need("dig", "bind9-dnsutils").toString()));
    command.addAll(List.of("-r", "@" + HOST, "-p", "" + port));
    command.addAll(List.of(arguments));
    Process dig = new ProcessBuilder(command).redirectErrorStream(true).start();
    return new String(dig.getInputStream().readAllBytes(), UTF_8);
  }

  private static List<String> addresses(ClusterMember member) throws IOException {
    return dig(member, "+short", PAY).lines().sorted().toList();
  }

  @Test
  void digFollowsInstancesAndIsAnsweredWithoutAQuorum() throws IOException {
    Tools.need("dig", "bind9-dnsutils");
    try (MooringCluster cluster = MooringCluster.builder().members(3).dns().start()) {
      ClusterMember member = cluster.followers().get(0);
      List<ClusterMember> others = cluster.members().stream().filter(m -> m != member).toList();
      eventually(() -> assertThat(dig(member, PAY)).contains("status: NXDOMAIN", "SOA"));
      try (MooringClient client = MooringClient.builder().endpoints(cluster.endpoints()).build()) {
        Registration first = register(client, "grpc://10.0.0.1:9000", 10);
        register(client, "grpc://10.0.0.2:9001", 20);
        eventually(() -> assertThat(addresses(member)).containsExactly("10.0.0.1", "10.0.0.2"));
        first.close();
        eventually(() -> assertThat(addresses(member)).containsExactly("10.0.0.2"));
        assertThat(dig(member, "+tcp", "SRV", PAY))
            .containsPattern("SRV\\s+0 20 9001 0a000002.addr.mooring.")
            .containsPattern("0a000002.addr.mooring.\\s+1\\s+IN\\s+A\\s+10.0.0.2");
        assertThat(dig(member, "+edns=1", PAY)).contains("BADVERS, retrying", "status: NOERROR");
        assertThat(dig(member, "example.com.")).contains("status: REFUSED");

        for (int i = 3; i <= 81; i++) {
          register(client, "grpc://10.0.0." + i + ":9000", 1);
        }
        eventually(
            () -> assertThat(dig(member, PAY)).contains("retrying in TCP mode", "ANSWER: 80,"));

        int logged = member.logs().length();
        others.forEach(ClusterMember::kill);
        eventually(() -> assertThat(member.logs().substring(logged)).contains("no leader"));
        assertThat(addresses(member)).hasSize(80);
        others.forEach(ClusterMember::restart);
      }
      for (ClusterMember each : cluster.members()) {
        eventually(() -> assertThat(dig(each, PAY)).contains("status: NXDOMAIN"));
      }
    }
  }

  @Test
  void theKitPausesDnsAndLeavesNoPort() throws IOException {
    Tools.need("dig", "bind9-dnsutils");
    InetSocketAddress dns;
    try (MooringCluster cluster = MooringCluster.builder().dns().start()) {
      dns = cluster.member(0).dnsAddress();
      cluster.member(0).pause();
      assertThat(dig(cluster.member(0), "+tries=1", "+timeout=1", PAY)).contains("timed out");
      cluster.reset();
      eventually(() -> assertThat(dig(cluster.member(0), PAY)).contains("status: NXDOMAIN"));
      cluster.member(0).pause();
    }
    new DatagramSocket(dns).close();
    new ServerSocket(dns.getPort(), 1, dns.getAddress()).close();
    try (MooringCluster without = MooringCluster.start()) {
      assertThatIllegalStateException().isThrownBy(without.member(0)::dnsAddress);
    }
  }

  @Test
  void haproxyBalancesBySrvRecords(@TempDir Path directory) throws Exception {
    Path program = Tools.need("haproxy", "haproxy");
    int port = Tools.freePort();
    HttpServer a = backend("a");
    HttpServer b = backend("b");
    try (MooringCluster cluster = MooringCluster.builder().dns().start();
        MooringClient client = MooringClient.builder().endpoints(cluster.endpoints()).build()) {
      Path config = directory.resolve("haproxy.cfg");
      Files.writeString(config, haproxyConfig(cluster.member(0).dnsAddress().getPort(), port));
      Process haproxy =
          new ProcessBuilder(program.toString(), "-db", "-f", config.toString())
              .redirectErrorStream(true)
              .redirectOutput(directory.resolve("haproxy.log").toFile())
              .start();
      try {
        Registration first = register(client, url(a), 256);
        eventually(() -> assertThat(answers(port)).containsOnly("a"));
        Registration second = register(client, url(b), 3 * 256);
        eventually(() -> assertThat(Collections.frequency(answers(port), "b")).isEqualTo(15));
        first.close();
        eventually(() -> assertThat(answers(port)).containsOnly("b"));
        // HAProxy's own holds of 30 s would outlast these waits.
        second.setStatus(ServiceInstance.Status.DRAINED).join();
        within(WITHOUT_HOLD, () -> assertThat(answers(port)).doesNotContain("b"));
        second.setStatus(ServiceInstance.Status.UP).join();
        eventually(() -> assertThat(answers(port)).containsOnly("b"));
        second.close();
        within(WITHOUT_HOLD, () -> assertThat(answers(port)).doesNotContain("b"));
      } finally {
        haproxy.destroyForcibly().waitFor();
      }
    } finally {
      a.stop(0);
      b.stop(0);
    }
  }

  private static String haproxyConfig(int dnsPort, int port) {
    return """
    global
      maxconn 100
      nbthread 1
    defaults
      mode http
      timeout connect 10s
      timeout client 10s
      timeout server 10s
    frontend in
      bind 127.0.0.1:%s
      default_backend pay
    """
            .formatted(port)
        + fromManual("resolvers mooring", dnsPort).replaceFirst(" *nameserver m2 .*\n", "");
  }

  /** Returns a block of settings of the manual, with this test's member as the server. */
  private static String fromManual(String start, int dnsPort) {
    String page = Sources.read(Sources.root().resolve("docs/guides/dns.md"));
    int from = page.indexOf("```\n" + start) + "```\n".length();
    return page.substring(from, page.indexOf("```", from))
        .replace("10.0.0.1", HOST)
        .replace("8600", Integer.toString(dnsPort));
  }

  @Test
  void unboundResolvesAServiceThatIsLargerThanAnyAnswer(@TempDir Path directory) throws Exception {
    Path program = Tools.need("unbound", "unbound");
    int port = Tools.freePort();
    try (MooringCluster cluster = MooringCluster.builder().dns().start()) {
      int dnsPort = cluster.member(0).dnsAddress().getPort();
      // The root, too, goes to the member, so that the resolver asks no other host.
      String config =
          """
          server:
            interface: 127.0.0.1@%s
            outgoing-interface: 127.0.0.1
            do-ip6: no
            do-not-query-localhost: no
            module-config: "iterator"
            username: ""
            chroot: ""
            directory: "."
            pidfile: ""
            use-syslog: no
          forward-zone:
            name: "."
            forward-addr: 127.0.0.1@%s
          """
                  .formatted(port, dnsPort)
              + fromManual("server:", dnsPort);
      Files.writeString(directory.resolve("conf"), config);
      List<String> command = List.of(program.toString(), "-d", "-c", "conf");
      assertResolves(cluster, command, directory, port, 1_597);
    }
  }

  @Test
  void bindResolvesALargeServiceWithinItsLimitOfRecords(@TempDir Path directory) throws Exception {
    Path program = Tools.need("named", "bind9");
    int port = Tools.freePort();
    try (MooringCluster cluster =
        MooringCluster.builder().dns().flag("dns-max-records", "100").start()) {
      int dnsPort = cluster.member(0).dnsAddress().getPort();
      // The root, too, goes to the member, so that the resolver asks no other host.
      String config =
          """
          options {
            directory "."; pid-file none; session-keyfile none;
            listen-on port %s { 127.0.0.1; }; listen-on-v6 { none; };
            query-source address 127.0.0.1;
            dnssec-validation no; validate-except { "mooring"; };
            forward only; forwarders { 127.0.0.1 port %s; };
          };
          controls { };
          server ::/0 { bogus yes; };
          """
                  .formatted(port, dnsPort)
              + fromManual("zone", dnsPort);
      Files.writeString(directory.resolve("conf"), config);
      List<String> command = List.of(program.toString(), "-g", "-4", "-n", "1", "-c", "conf");
      assertResolves(cluster, command, directory, port, 100);
    }
  }

  /** Registers 1,700 instances, and asks a resolver for them. */
  private static void assertResolves(
      MooringCluster cluster, List<String> resolver, Path directory, int port, int records)
      throws Exception {
    Tools.need("dig", "bind9-dnsutils");
    try (MooringClient client = MooringClient.connect(cluster.endpoints())) {
      for (int block = 0; block < 17; block++) {
        List<Put> puts = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
          String address = "10.0." + block + "." + i + ":9000";
          puts.add(Put.of("/services/pay/" + address, "{\"Addr\":\"" + address + "\"}"));
        }
        await(client.execute(Txn.of(puts.toArray(Put[]::new))));
      }
    }
    Process process =
        new ProcessBuilder(resolver)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
    try {
      eventually(() -> assertThat(dig(port, "+short", "SRV", PAY).lines()).hasSize(records));
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  private static HttpServer backend(String name) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, name.length());
          exchange.getResponseBody().write(name.getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    return server;
  }

  private static String url(HttpServer backend) {
    return "http://" + HOST + ":" + backend.getAddress().getPort();
  }

  /** Returns the bodies of 20 responses. */
  private static List<String> answers(int port) throws IOException {
    List<String> bodies = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      try (Socket socket = new Socket(Proxy.NO_PROXY)) {
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(UTF_8));
        String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
        bodies.add(response.substring(response.lastIndexOf('\n') + 1));
      }
    }
    return bodies;
  }
}
