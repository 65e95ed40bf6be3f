package io.mooring.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.internalpb.ForwardedRequest;
import io.mooring.base.CapturedLog;
import io.mooring.net.tls.TlsSupport;
import io.mooring.peer.PeerCluster.Peer;
import io.mooring.raft.core.Message;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Member 1 reaches member 2, but its own URL in the member table leads nowhere. */
@Tag("gate")
class OneWayPeersTest {

  private static final URI NOWHERE = URI.create("http://127.0.0.1:1");
  private static final URI NOWHERE_WITH_TLS = URI.create("https://one.test:1");

  private final CapturedLog warnings = CapturedLog.of(PeerWarnings.class);
  private final List<String> lines = new ArrayList<>();
  private PeerCluster cluster = new PeerCluster();

  @TempDir Path directory;

  @AfterEach
  void close() {
    cluster.close();
    warnings.close();
  }

  @Test
  void messagesTravelBothWaysThroughAOneWayFirewall() {
    useQuickTimeouts();
    Peer one = cluster.member(1, NOWHERE);
    Peer two = cluster.member(2);
    list(NOWHERE, two, one);
    assertMessagesTravel(one, two);
    awaitWarning("cannot reach member 1 at " + NOWHERE + ": connection refused");

    two.down.clear();
    one.close();
    await().until(() -> two.down.contains(1L));
  }

  @Test
  void aDialedStreamReplacesAReverseOneWithoutLoss() {
    Peer one = cluster.member(1, NOWHERE);
    Peer two = cluster.member(2);
    list(NOWHERE, two, one);
    assertMessagesTravel(one, two);
    two.unreachable.clear();
    List<Message> sent = new ArrayList<>();
    try (CapturedLog log = CapturedLog.of(PeerLink.class)) {
      list(one.url(), two, one);
      await()
          .until(() -> {
            sent.add(new Message.Appended(2, 1, 7, sent.size()));
            two.send(sent.get(sent.size() - 1));
            return log.take().toString().contains("connected to member 1 at " + one.url());
          });
    }
    await().until(() -> one.received.containsAll(sent));
    assertThat(one.received)
        .filteredOn(Message.Appended.class::isInstance)
        .containsExactlyInAnyOrderElementsOf(sent);
    assertThat(two.unreachable).isEmpty();
  }

  /** A member without reverse streams has moved, so only its greeting says where it is. */
  @Test
  void aMovedMemberIsReachedAtTheUrlOfItsGreeting() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    two.acceptsReverseStreams = false;
    list(NOWHERE, two, one);
    assertMessagesTravel(one, two);
    ForwardedRequest ask =
        ForwardedRequest.newBuilder()
            .setLeaseTtlQuery(ForwardedRequest.LeaseTtlQuery.newBuilder().setId(77))
            .build();
    assertThat(
            PeerCluster.await(two.network.call(two.loop, 1, PeerCluster.ASK, ask, 20_000_000_000L))
                .getRemainingTtl()
                .getRemainingNs())
        .isEqualTo(77);
  }

  @Test
  void aMemberThatCannotAnswerIsNotCountedAsReachable() {
    useQuickTimeouts();
    Peer one = cluster.member(1, NOWHERE);
    Peer two = cluster.member(2);
    two.acceptsReverseStreams = false;
    list(NOWHERE, two, one);
    awaitWarning(
        "member 2 cannot reach this member at [" + NOWHERE + "]: the reverse connection failed");
    assertThat(one.network.connectedForNs(2)).isNegative();
    assertThat(one.network.meters().get(2L).isActive()).isFalse();
    one.deliver(new Message.TimeoutNow(1, 2, 3), two);
  }

  @Test
  void aRemovedMemberLosesItsReverseStream() {
    Peer one = cluster.member(1, NOWHERE);
    Peer two = cluster.member(2);
    list(NOWHERE, two, one);
    assertMessagesTravel(one, two);
    two.network.update(new PeerAddresses(Map.of(2L, List.of(two.url())), Set.of(1L)));
    awaitWarning("rejected a reverse connection from member 1: member 1 was removed");
    assertThat(one.network.connectedForNs(2)).isNegative();
  }

  @Test
  void aCopyGetsNoMessagesOnceTheOriginalIsBack() {
    useQuickTimeouts();
    Peer original = cluster.member(1, NOWHERE);
    Peer copy = cluster.member(1);
    Peer two = cluster.member(2);
    list(NOWHERE, two, copy);
    assertMessagesTravel(copy, two);
    list(NOWHERE, two, original);
    await().until(() -> original.network.connectedForNs(2) >= 0);
    Message later = new Message.TimeoutNow(2, 1, 4);
    original.deliver(new Message.TimeoutNow(1, 2, 4), two);
    two.deliver(later, original);
    assertThat(copy.received).doesNotContain(later);
  }

  @Test
  void aReverseStreamNeedsACertificateForTheHostOfTheMember() {
    useQuickTimeouts();
    PeerCertificates certificates = new PeerCertificates(directory);
    Peer two = cluster.member(2, certificates.verifying("127.0.0.1"), null);
    Peer otherHost = cluster.member(1, certificates.verifying("127.0.0.1"), null);
    list(NOWHERE_WITH_TLS, two, otherHost);
    assertRefusedForItsCertificate(otherHost, two);
    otherHost.close();

    Peer one = cluster.member(1, certificates.verifying("one.test"), NOWHERE_WITH_TLS);
    list(NOWHERE_WITH_TLS, two, one);
    assertMessagesTravel(one, two);
  }

  @Test
  void messagesForAMemberWithTlsNeverTravelWithoutIt() {
    useQuickTimeouts();
    TlsSupport tls = new PeerCertificates(directory).verifying("one.test");
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    two.network.update(new PeerAddresses(Map.of(1L, List.of(NOWHERE_WITH_TLS)), Set.of()));
    one.network.update(new PeerAddresses(Map.of(2L, List.of(two.url())), Set.of()));
    assertRefusedForItsCertificate(one, two);
    one.close();

    Peer secure = cluster.member(1, tls, NOWHERE_WITH_TLS);
    list(NOWHERE_WITH_TLS, two, secure);
    awaitWarning("this member requires TLS");
    assertThat(secure.network.connectedForNs(2)).isNegative();
  }

  /** The URL of its greeting works, and must not be used either. */
  private void assertRefusedForItsCertificate(Peer one, Peer two) {
    awaitWarning("from member 1: it presented no certificate for a host in its peer URLs");
    awaitWarning("member 2 cannot reach this member");
    long dropped = two.network.meters().get(1L).sendFailures.sum();
    await()
        .until(() -> {
          two.send(new Message.TimeoutNow(2, 1, 3));
          return two.network.meters().get(1L).sendFailures.sum() > dropped;
        });
    assertThat(two.network.connectedForNs(1)).isNegative();
    assertThat(one.received).isEmpty();
  }

  /** A member warns of an obstacle only after a link timeout. */
  private void useQuickTimeouts() {
    cluster.close();
    cluster = new PeerCluster(PeerCluster.QUICK);
  }

  private static void list(URI urlOfOne, Peer two, Peer one) {
    PeerAddresses table =
        new PeerAddresses(Map.of(1L, List.of(urlOfOne), 2L, List.of(two.url())), Set.of());
    two.network.update(table);
    one.network.update(table);
  }

  private static void assertMessagesTravel(Peer one, Peer two) {
    await().until(() -> one.network.connectedForNs(2) >= 0 && two.network.connectedForNs(1) >= 0);
    two.received.clear();
    one.deliver(new Message.TimeoutNow(1, 2, 3), two);
    two.deliver(new Message.TimeoutNow(2, 1, 3), one);
  }

  private void awaitWarning(String text) {
    await()
        .untilAsserted(() -> {
          lines.addAll(warnings.take());
          assertThat(lines).anyMatch(line -> line.contains(text));
        });
  }
}
