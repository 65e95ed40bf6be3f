package io.mooring.member.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.StartupException;
import io.mooring.config.CommandLineParser;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.net.dial.SrvResolver;
import io.netty.resolver.dns.SingletonDnsServerAddressStreamProvider;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SrvDiscoveryTest {

  private static final int SERVER_FAILURE = 2;
  private static final int NO_SUCH_NAME = 3;

  private final Map<String, List<String>> records =
      Map.of(
          "_etcd-server-ssl._tcp.cluster.test", List.of("b.invalid:2382"),
          "_etcd-server._tcp.cluster.test", List.of("localhost:2390", "a.invalid:2381"),
          "_etcd-server-x._tcp.cluster.test", List.of("localhost:2390"),
          "_etcd-server._tcp.members.svc.test", List.of("kv_1:2380", "kv.3rd:2381"),
          "_etcd-server._tcp.both.test", List.of("localhost:2390", "localhost:2391"),
          "_etcd-server-ssl._tcp.both.test", List.of("localhost:2390", "localhost:2391"),
          "_etcd-server._tcp.broken.test", List.of("localhost:2390"));

  private DatagramSocket dns;

  @BeforeEach
  void startDns() throws IOException {
    dns = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    Thread thread = new Thread(this::answer, "dns");
    thread.setDaemon(true);
    thread.start();
  }

  @AfterEach
  void stopDns() {
    dns.close();
  }

  private void answer() {
    try {
      while (true) {
        DatagramPacket packet = new DatagramPacket(new byte[512], 512);
        dns.receive(packet);
        byte[] reply = reply(Arrays.copyOf(packet.getData(), packet.getLength()));
        dns.send(new DatagramPacket(reply, reply.length, packet.getSocketAddress()));
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  private byte[] reply(byte[] query) throws IOException {
    StringBuilder name = new StringBuilder();
    int at = 12;
    while (query[at] != 0) {
      name.append(name.isEmpty() ? "" : ".");
      name.append(new String(query, at + 1, query[at], StandardCharsets.US_ASCII));
      at += 1 + query[at];
    }
    int questionEnd = at + 5;
    List<String> found = records.getOrDefault(name.toString(), List.of());
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.write(query, 0, 2);
    int error = name.toString().endsWith("broken.test") ? SERVER_FAILURE : NO_SUCH_NAME;
    out.writeShort(0x8180 | (found.isEmpty() ? error : 0));
    out.writeShort(1);
    out.writeShort(found.size());
    out.writeInt(0);
    out.write(query, 12, questionEnd - 12);
    for (String record : found) {
      String[] parts = record.split(":");
      byte[] host = encode(parts[0]);
      out.writeShort(0xc00c); // the name of the question
      out.writeShort(33);
      out.writeShort(1);
      out.writeInt(60);
      out.writeShort(6 + host.length);
      out.writeInt(0);
      out.writeShort(Integer.parseInt(parts[1]));
      out.write(host);
    }
    return bytes.toByteArray();
  }

  private static byte[] encode(String name) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (String label : name.split("\\.")) {
      out.write(label.length());
      out.write(label.getBytes(StandardCharsets.US_ASCII));
    }
    out.write(0);
    return out.toByteArray();
  }

  private NodeConfig discover(String... flags) {
    Settings settings = Settings.resolve(CommandLineParser.parse(flags).flags(), Map.of());
    return new SrvDiscovery(
            new SrvResolver(builder ->
                builder
                    .nameServerProvider(
                        new SingletonDnsServerAddressStreamProvider(
                            (InetSocketAddress) dns.getLocalSocketAddress()))
                    .searchDomains(List.of("svc.test"))
                    .ndots(5)))
        .resolve(NodeConfig.read(settings, Set.of("lmdb")));
  }

  @Test
  void dnsNamesTheMembers() {
    NodeConfig config =
        discover(
            "--name=m1",
            "--discovery-srv=cluster.test",
            "--initial-advertise-peer-urls=http://127.0.0.1:2390");
    assertThat(config.cluster().members())
        .isEqualTo(
            Map.of(
                "m1", List.of(URI.create("http://localhost:2390")),
                "0", List.of(URI.create("https://b.invalid:2382")),
                "1", List.of(URI.create("http://a.invalid:2381"))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void aMemberListedUnderBothSchemesCountsOnce(String scheme) {
    NodeConfig config =
        discover(
            "--discovery-srv=both.test",
            "--initial-advertise-peer-urls=" + scheme + "://127.0.0.1:2390");
    assertThat(config.cluster().members())
        .isEqualTo(
            Map.of(
                "default", List.of(URI.create(scheme + "://localhost:2390")),
                "0", List.of(URI.create(scheme + "://localhost:2391"))));
  }

  @Test
  void aNameSelectsOneOfSeveralClusters() {
    assertThat(
            discover(
                    "--discovery-srv=cluster.test",
                    "--discovery-srv-name=x",
                    "--initial-advertise-peer-urls=http://localhost:2390")
                .cluster()
                .members())
        .containsOnlyKeys("default");
  }

  @Test
  void aShortDomainIsCompletedByTheSearchDomains() {
    NodeConfig config =
        discover("--discovery-srv=members", "--initial-advertise-peer-urls=http://kv_1:2380");
    assertThat(config.cluster().members())
        .isEqualTo(
            Map.of(
                "default", List.of(URI.create("http://kv_1:2380")),
                "0", List.of(URI.create("http://kv.3rd:2381"))));
  }

  @Test
  void aMemberMayHaveANumberAsItsName() {
    NodeConfig config =
        discover(
            "--name=0",
            "--discovery-srv=members",
            "--initial-advertise-peer-urls=http://kv_1:2380");
    assertThat(config.cluster().members()).containsOnlyKeys("0", "1");
  }

  @Test
  void aFailedLookupCountsOnlyWhenNoServiceIsFound() {
    String own = "--initial-advertise-peer-urls=http://localhost:2390";
    assertThat(discover("--discovery-srv=broken.test", own).cluster().members())
        .containsOnlyKeys("default");
    assertThatThrownBy(() -> discover("--discovery-srv=all.broken.test", own))
        .hasMessageContaining("cannot look up _etcd-server._tcp.all.broken.test");
  }

  @Test
  void missingRecordsAreRefused() {
    assertThatThrownBy(() -> discover("--discovery-srv=other.test"))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(
            "discovery-srv: \"other.test\": no DNS SRV records found for _etcd-server");
    assertThatThrownBy(() -> discover("--discovery-srv=cluster.test"))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("matches initial-advertise-peer-urls");
    assertThatThrownBy(
            () -> discover("--discovery-srv=cluster.test", "--initial-cluster=default=http://a:1"))
        .hasMessageContaining("cannot be set together with initial-cluster");
  }
}
