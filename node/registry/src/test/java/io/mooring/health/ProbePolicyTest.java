package io.mooring.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.catalogue.Endpoint;
import io.mooring.config.IpNetwork;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.net.dial.HostResolver;
import io.netty.util.NetUtil;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Only decisions: nothing here connects, and names resolve from a table. */
class ProbePolicyTest {

  private static final Map<String, String> HOSTS =
      Map.of(
          "db",
          "10.0.0.7",
          "rebound",
          "169.254.169.254",
          "peer",
          "10.0.0.2",
          "both",
          "192.168.0.1 10.0.0.8");
  private static final MemberTable MEMBERS =
      MemberTable.EMPTY.with(
          Member.newBuilder()
              .setID(2)
              .addPeerURLs("http://peer:2380")
              .addClientURLs("https://10.0.0.3:2379")
              .build());

  private static Vertx vertx;

  @BeforeAll
  static void start() {
    vertx = Vertx.vertx();
  }

  @AfterAll
  static void stop() {
    vertx.close().await();
  }

  private static String decide(String networks, String target) {
    HostResolver resolver =
        new HostResolver(name ->
            Stream.of(HOSTS.get(name).split(" "))
                .map(NetUtil::createInetAddressFromIpAddressString)
                .toList());
    List<IpNetwork> allowed =
        Stream.of(networks.split(" ")).map(IpNetwork::parse).filter(Objects::nonNull).toList();
    return new ProbePolicy(allowed, Set.of(8600), () -> MEMBERS, resolver)
        .resolveAllowed(vertx.getOrCreateContext(), Endpoint.parse(target))
        .map(addresses -> addresses.stream().map(NetUtil::toAddressString).toList().toString())
        .otherwise(Throwable::getMessage)
        .await();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          none           | db:80                       | probes are disabled
          10.0.0.0/8     | db:80                       | [10.0.0.7]
          10.0.0.0/29    | 10.0.0.8:80                 | outside
          10.0.0.0/8     | both:80                     | [10.0.0.8]
          10.0.0.0/8     | 127.0.0.1:80                | outside
          10.0.0.0/8     | [::ffff:10.0.0.7]:80        | [10.0.0.7]
          fd00::/8       | [fd12::1]:80                | [fd12::1]
          ::/0           | 10.0.0.7:80                 | outside
          0.0.0.0/0      | rebound:80                  | link-local
          0.0.0.0/0 ::/0 | [::ffff:169.254.169.254]:80 | link-local
          ::/0           | [fe80::1]:80                | link-local
          ::/0           | [fd00:ec2::254]:80          | reserved
          0.0.0.0/0      | 0.0.0.0:80                  | reserved
          0.0.0.0/0      | 224.0.0.1:80                | reserved
          0.0.0.0/0      | 10.0.0.2:2380               | belongs to a cluster member
          0.0.0.0/0      | peer:2379                   | belongs to a cluster member
          0.0.0.0/0      | 10.0.0.3:8600               | belongs to a cluster member
          0.0.0.0/0      | 127.0.0.9:8600              | belongs to a cluster member
          0.0.0.0/0      | db:2379                     | [10.0.0.7]
          0.0.0.0/0      | peer:80                     | [10.0.0.2]
          """)
  void theResolvedAddressDecides(String networks, String target, String decision) {
    assertThat(decide(networks, target)).contains(decision);
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.0.0.0/33", "10.0.0.0/", "db/8", "10.0.0/8", "::/129", "10.0.0.0/-1"})
  void aMalformedNetworkIsNone(String text) {
    assertThat(IpNetwork.parse(text)).isNull();
  }
}
