package io.mooring.peer;

import static io.mooring.peer.PeerCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.internalpb.PasswordsAnswer;
import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.net.tls.Tls;
import io.mooring.net.tls.TlsConfig;
import io.mooring.peer.PeerCluster.Peer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.grpc.client.InvalidStatusException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verified passwords travel only over mutual TLS, and each end checks that by itself. */
@Tag("gate")
class PeerPasswordsTest {

  private static final String HOST = "127.0.0.1";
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
    assertThat(ask(a, b).getVersion()).isOne();
    assertThat(askUnchecked(a, b, b.url()).getVersion()).isOne();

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
  void aMemberIsNotPolledWhileItsPingsShowTheKnownVersion() {
    PeerCertificates ca = new PeerCertificates(directory);
    Peer a = cluster.member(1, ca.verifying(HOST), null);
    Peer b = cluster.member(2, ca.verifying(HOST), null);
    cluster.connect(a, b);
    Awaitility.await().until(() -> a.network.sessions().passwordsVersion(b.id) == 1);
    PasswordsRequest known = PasswordsRequest.newBuilder().setKnownVersion(1).build();
    Supplier<Long> poll =
        () -> await(a.network.passwords(a.peerLoop, b.id, known, TIMEOUT_NS)).getVersion();

    assertThat(poll.get()).isOne();
    assertThat(cluster.answers.passwordRequests).hasValue(0);

    cluster.answers.passwordsVersion = 2;
    Awaitility.await().until(() -> poll.get() == 2);
    assertThat(cluster.answers.passwordRequests).hasValue(1);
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
    Tls tls = new Tls(new TlsConfig(null, own, null, none.trust(), none.protocols()), Instant::now);
    Peer a = cluster.member(1, tls, null);
    Peer b = cluster.member(2, tls, null);
    cluster.connect(a, b);
    assertThatThrownBy(() -> ask(a, b)).hasMessageContaining("no mutual TLS");
    assertNotAnswered(a, b, b.url());
  }

  /** It is asked each second, on a connection that has 100 streams for all kinds of calls. */
  @Test
  void aReleaseWithoutTheMethodUsesUpNoStreams() {
    Tls tls = new PeerCertificates(directory).verifying(HOST);
    Peer a = cluster.member(1, tls, null);
    Peer b = cluster.member(2, tls, null);
    HttpServer older = cluster.vertx.createHttpServer(tls.secure(new HttpServerOptions()));
    on(b, () -> older.requestHandler(b.network.newServer()).listen(0, HOST));
    URI url = URI.create("https://" + HOST + ":" + older.actualPort());
    a.network.update(new PeerAddresses(Map.of(b.id, List.of(url)), Set.of()));
    for (int i = 0; i < 120; i++) {
      assertThatThrownBy(() -> ask(a, b)).hasMessageContaining("UNIMPLEMENTED");
    }
  }

  private static void assertNotAnswered(Peer from, Peer to, URI url) {
    assertThatThrownBy(() -> askUnchecked(from, to, url))
        .hasRootCauseInstanceOf(InvalidStatusException.class);
  }

  private static PasswordsAnswer ask(Peer from, Peer to) {
    PasswordsRequest request = PasswordsRequest.getDefaultInstance();
    return await(from.network.passwords(from.peerLoop, to.id, request, TIMEOUT_NS));
  }

  /** Asks without the caller's own check of the link. */
  private static PasswordsAnswer askUnchecked(Peer from, Peer to, URI url) {
    PeerIdentity self = from.network.self();
    PasswordsRequest request =
        PasswordsRequest.newBuilder().setGreeting(self.greeting(to.id)).build();
    PeerClient client = from.network.newClient(new PeerWarnings(from.peerLoop));
    PeerCalls calls = new PeerCalls(from.peerLoop, self, client);
    return on(
        from,
        () ->
            calls
                .request(to.id, List.of(url), PeerGrpc.passwordsClient(), request, TIMEOUT_NS)
                .onComplete(done -> calls.close()));
  }

  private static <T> T on(Peer member, Supplier<Future<T>> work) {
    Promise<T> result = Promise.promise();
    member.peerLoop.execute(() -> work.get().onComplete(result));
    return await(result.future());
  }
}
