package io.mooring.it.server;

import static io.mooring.client.BlockingClient.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.sun.net.httpserver.HttpServer;
import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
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
@Tag("long")
class DnsIT {

  private static final String HOST = "127.0.0.1";
  private static final String PAY = "pay.service.mooring.";

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(20))
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(assertion);
  }

  private static Registration register(MooringClient client, String url, int weight) {
    return await(
        client.registry().register(ServiceInstance.builder("pay", url).weight(weight).build()));
  }

  private static String dig(ClusterMember member, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(Tools.need("dig", "bind9-dnsutils").toString()));
    command.addAll(List.of("-r", "@" + HOST, "-p", "" + member.dnsAddress().getPort()));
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
        register(client, url(b), 3 * 256);
        eventually(() -> assertThat(Collections.frequency(answers(port), "b")).isEqualTo(15));
        first.close();
        eventually(() -> assertThat(answers(port)).containsOnly("b"));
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
        resolvers mooring
          nameserver m0 127.0.0.1:%d
          accepted_payload_size 8192
          timeout resolve 100ms
          hold obsolete 100ms
        listen pay
          bind 127.0.0.1:%d
          balance roundrobin
          default-server init-addr none resolve-opts allow-dup-ip
          server-template pay 4 _pay._tcp.service.mooring resolvers mooring
        """
        .formatted(dnsPort, port);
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
