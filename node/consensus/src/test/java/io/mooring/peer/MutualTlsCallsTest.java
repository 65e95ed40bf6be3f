package io.mooring.peer;

import static io.mooring.peer.PeerCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.StringValue;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.net.tls.TlsConfig;
import io.mooring.net.tls.TlsSupport;
import io.mooring.peer.PeerCluster.Peer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpServer;
import io.vertx.grpc.client.InvalidStatusException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Both ends of a call check that it uses mutual TLS if its method requires that. */
@Tag("gate")
class MutualTlsCallsTest {

  private static final String HOST = "127.0.0.1";
  private static final StringValue TEXT = StringValue.of("secret");
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(50);

  @TempDir Path directory;
  private final PeerCluster cluster = new PeerCluster();

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void onlyAListedMemberIsAnsweredAndOnlyAtTheSecureListener() {
    PeerCertificates ca = new PeerCertificates(directory);
    Peer a = cluster.member(1, ca.verifying(HOST), null);
    Peer b = cluster.member(2, ca.verifying(HOST), null);
    assertNotAnswered(a, b, b.url());

    cluster.connect(a, b);
    assertThat(ask(a, b)).isEqualTo(TEXT);
    assertThat(askUnchecked(a, b, b.url())).isEqualTo(TEXT);

    HttpServer plain =
        on(
            b,
            () ->
                cluster
                    .vertx
                    .createHttpServer()
                    .requestHandler(b.network.endpoint())
                    .listen(0, HOST));
    assertNotAnswered(a, b, URI.create("http://" + HOST + ":" + plain.actualPort()));
  }

  @Test
  void aMemberWithCertificatesDoesNotAskAtAPlainUrl() {
    Peer a = cluster.member(1, new PeerCertificates(directory).verifying(HOST), null);
    Peer b = cluster.member(2);
    a.network.update(new PeerAddresses(Map.of(b.id, List.of(b.url())), Set.of()));
    assertThatThrownBy(() -> ask(a, b)).hasMessageContaining("no mutual TLS");
  }

  @Test
  void selfSignedCertificatesAreNotEnough() {
    TlsConfig.SelfSigned own = new TlsConfig.SelfSigned(directory, List.of(HOST), 1);
    TlsConfig none = TlsConfig.NONE;
    TlsSupport tls =
        new TlsSupport(
            new TlsConfig(null, own, null, none.trust(), none.protocols()), Instant::now);
    Peer a = cluster.member(1, tls, null);
    Peer b = cluster.member(2, tls, null);
    cluster.connect(a, b);
    assertThatThrownBy(() -> ask(a, b)).hasMessageContaining("no mutual TLS");
    assertNotAnswered(a, b, b.url());
  }

  private static void assertNotAnswered(Peer from, Peer to, URI url) {
    assertThatThrownBy(() -> askUnchecked(from, to, url))
        .hasRootCauseInstanceOf(InvalidStatusException.class);
  }

  private static StringValue ask(Peer from, Peer to) {
    return await(from.network.call(from.peerLoop, to.id, PeerCluster.SECRET, TEXT, TIMEOUT_NS));
  }

  /** Asks without the caller's own check of the link. */
  private static StringValue askUnchecked(Peer from, Peer to, URI url) {
    PeerGreeting greeting = from.network.self().greeting(to.id);
    PeerClient client = from.network.newClient(new PeerWarnings(from.peerLoop));
    PeerCalls calls = new PeerCalls(from.peerLoop, client);
    return on(
        from,
        () ->
            calls
                .call(to.id, List.of(url), PeerCluster.SECRET, greeting, TEXT, TIMEOUT_NS)
                .onComplete(done -> calls.close()));
  }

  private static <T> T on(Peer member, Supplier<Future<T>> work) {
    Promise<T> result = Promise.promise();
    member.peerLoop.execute(() -> work.get().onComplete(result));
    return await(result.future());
  }
}
