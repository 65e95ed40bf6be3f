package io.mooring.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.internalpb.ForwardedRequest;
import io.mooring.api.internalpb.ForwardedResponse;
import io.mooring.base.CapturedLog;
import io.mooring.peer.PeerCluster.Peer;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.testing.Link;
import io.mooring.testing.TcpProxy;
import io.vertx.core.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Member 1 knows member 2 by a host name. */
@Tag("gate")
class PeerNamesTest {

  private static final long SECOND_NS = 1_000_000_000;
  private static final URI NOWHERE = URI.create("http://127.0.0.1:1");

  private final CapturedLog warnings = CapturedLog.of(PeerWarnings.class);
  private final List<String> lines = new ArrayList<>();
  private PeerCluster cluster = new PeerCluster(PeerCluster.QUICK);

  @AfterEach
  void close() {
    cluster.close();
    warnings.close();
  }

  @Test
  void aNameThatDoesNotResolveIsLoggedAndAskedForAgain() {
    Peer one = cluster.member(1, NOWHERE);
    URI url = list(one, "http://two.test", cluster.member(2).url());
    awaitWarning("cannot reach member 2 at " + url + ": cannot resolve two.test: no such host");
    cluster.hosts.set("two.test", "127.0.0.1");
    await().until(() -> one.network.connectedForNs(2) >= 0);
  }

  @Test
  void everyAddressOfANameIsTried() {
    Peer one = cluster.member(1, NOWHERE);
    cluster.hosts.set("two.test", "::1", "127.0.0.1");
    list(one, "http://two.test", cluster.member(2).url());
    await().until(() -> one.network.connectedForNs(2) >= 0);
    PeerCluster.await(ask(one, 20 * SECOND_NS));
  }

  @Test
  void aSlowLookupDelaysNoOtherMemberAndStillCounts() {
    useShortConnectTimeout();
    Peer one = cluster.member(1, NOWHERE);
    cluster.hosts.hold("two.test");
    cluster.hosts.set("three.test", "127.0.0.1");
    one.network.update(
        new PeerAddresses(
            Map.of(
                2L, List.of(named("http://two.test", cluster.member(2).url())),
                3L, List.of(named("http://three.test", cluster.member(3).url()))),
            Set.of()));
    try {
      await().until(() -> one.network.connectedForNs(3) >= 0);
      awaitWarning("the DNS lookup of two.test is still pending");
      await().until(() -> one.unreachable.contains(2L));
    } finally {
      cluster.hosts.set("two.test", "127.0.0.1");
    }
    await().until(() -> one.network.connectedForNs(2) >= 0);
  }

  /** There are more of them than the streams that a connection may have open. */
  @Test
  void requestsThatGaveUpDuringALookupHoldNoStreams() {
    Peer one = cluster.member(1, NOWHERE);
    cluster.hosts.hold("two.test");
    list(one, "http://two.test", cluster.member(2).url());
    try {
      Future<?> late = Future.join(Stream.generate(() -> ask(one, 1)).limit(300).toList());
      await().until(late::failed);
    } finally {
      cluster.hosts.set("two.test", "127.0.0.1");
    }
    PeerCluster.await(
        Future.all(Stream.generate(() -> ask(one, 20 * SECOND_NS)).limit(300).toList()));
  }

  /** The old machine of the member has vanished without closing the connection. */
  @Test
  void requestsLeaveAConnectionThatIsSilent() {
    useShortConnectTimeout();
    Peer one = cluster.member(1, NOWHERE);
    AtomicReference<Link> link = new AtomicReference<>(new Link());
    try (TcpProxy proxy =
        new TcpProxy(
            cluster.member(2).url().getPort(),
            accepted -> new TcpProxy.Route(link.get(), link.get()))) {
      cluster.hosts.set("two.test", "127.0.0.1");
      list(one, "http://two.test", proxy.url());
      await().untilAsserted(() -> PeerCluster.await(ask(one, 20 * SECOND_NS)));
      link.getAndSet(new Link()).drop(); // new connections work
      await().untilAsserted(() -> PeerCluster.await(ask(one, SECOND_NS / 2)));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"kv_2", "stack_kv.2nd", "kv.2nd"})
  void aCertificateMustBeForTheName(String name, @TempDir Path directory) {
    PeerCertificates certificates = new PeerCertificates(directory);
    Peer one = cluster.member(1, certificates.verifying("127.0.0.1"), null);
    cluster.hosts.set(name, "127.0.0.1");
    for (PeerCertificates issuer : List.of(certificates, new PeerCertificates(directory))) {
      Peer wrong =
          cluster.member(2, issuer.verifying(issuer == certificates ? "kv_3" : name), null);
      URI url = list(one, "https://" + name, wrong.url());
      awaitWarning("TLS connection to " + url);
      Future<ForwardedResponse> answer = ask(one, 20 * SECOND_NS);
      await().until(answer::isComplete);
      assertThat(answer.cause()).isInstanceOf(SSLException.class);
      assertThat(one.network.connectedForNs(2)).isNegative();
    }

    list(one, "https://" + name, cluster.member(2, certificates.verifying(name), null).url());
    await().until(() -> one.network.connectedForNs(2) >= 0);
    PeerCluster.await(ask(one, 20 * SECOND_NS));
  }

  /**
   * A member closes its listeners when it has found its cluster, and opens them anew.
   *
   * @param alerts none; close_notify; user_canceled and close_notify
   */
  @ParameterizedTest
  @ValueSource(strings = {"", "15030300020100", "1503030002015a15030300020100"})
  void aHandshakeThatIsCutOffIsNoFaultOfTls(String alerts, @TempDir Path directory)
      throws IOException {
    Peer one = cluster.member(1, new PeerCertificates(directory).verifying("127.0.0.1"), null);
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      listener.setSoTimeout(60_000);
      list(one, "https://127.0.0.1", URI.create("https://127.0.0.1:" + listener.getLocalPort()));
      for (int attempt = 0; attempt < 3; attempt++) {
        try (Socket connection = listener.accept()) {
          assertThat(connection.getInputStream().read(new byte[1 << 16])).isPositive();
          connection.getOutputStream().write(HexFormat.of().parseHex(alerts));
        }
      }
    }
    assertThat(warnings.take()).noneMatch(line -> line.contains("TLS connection"));
  }

  private void useShortConnectTimeout() {
    cluster.close();
    cluster =
        new PeerCluster(
            ConfigBuilder.from(PeerCluster.QUICK)
                .with(PeerConfig::connectTimeoutNs, SECOND_NS / 2)
                .build());
  }

  private static Future<ForwardedResponse> ask(Peer one, long timeoutNs) {
    return one.network.call(
        one.loop, 2, PeerCluster.ASK, ForwardedRequest.getDefaultInstance(), timeoutNs);
  }

  private static URI list(Peer one, String schemeAndHost, URI listener) {
    URI url = named(schemeAndHost, listener);
    one.network.update(new PeerAddresses(Map.of(2L, List.of(url)), Set.of()));
    return url;
  }

  private static URI named(String schemeAndHost, URI listener) {
    return URI.create(schemeAndHost + ":" + listener.getPort());
  }

  private void awaitWarning(String text) {
    await()
        .untilAsserted(() -> {
          lines.addAll(warnings.take());
          assertThat(lines).anyMatch(line -> line.contains(text));
        });
  }
}
