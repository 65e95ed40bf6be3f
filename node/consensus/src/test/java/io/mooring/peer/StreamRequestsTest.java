package io.mooring.peer;

import static io.mooring.peer.PeerCluster.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mooring.peer.PeerCluster.Peer;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.ProposedEntry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests travel on the Raft stream whenever it is up. */
@Tag("gate")
class StreamRequestsTest {

  private static final long PATIENCE_NS = SECONDS.toNanos(600);

  private final PeerCluster cluster = new PeerCluster();
  private final Peer follower = cluster.member(1);
  private final Peer leader = cluster.member(2);

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void responsesMayArriveInAnyOrder() throws InterruptedException {
    connect();
    Future<ByteString> first = call(PATIENCE_NS);
    Promise<ByteString> firstAtLeader = nextAtLeader();
    Future<ByteString> second = call(PATIENCE_NS);

    nextAtLeader().complete(text("second"));
    assertThat(await(second)).isEqualTo(text("second"));
    assertThat(first.isComplete()).isFalse();
    firstAtLeader.complete(text("first"));
    assertThat(await(first)).isEqualTo(text("first"));
  }

  @Test
  void aLateResponseIsIgnored() throws InterruptedException {
    connect();
    assertThatThrownBy(() -> await(call(1))).hasMessageContaining("request timed out");
    Promise<ByteString> late = nextAtLeader();
    Future<ByteString> retried = call(PATIENCE_NS);

    late.complete(text("first"));
    nextAtLeader().complete(text("second"));
    assertThat(await(retried)).isEqualTo(text("second"));
  }

  @Test
  void aFailureAtTheLeaderFailsTheRequest() throws InterruptedException {
    connect();
    Future<ByteString> request = call(PATIENCE_NS);
    nextAtLeader().fail("no luck");
    assertThatThrownBy(() -> await(request)).hasMessageContaining("could not handle");
  }

  @Test
  void aBrokenStreamFailsItsRequestsBeforeTheirTimeout() throws InterruptedException {
    connect();
    Future<ByteString> request = call(PATIENCE_NS);
    nextAtLeader();
    leader.close();
    assertThatThrownBy(() -> await(request)).hasMessageContaining("connection was closed");
  }

  @Test
  void aRemovedMemberCannotSendRequests() {
    connect();
    leader.network.update(new PeerAddresses(Map.of(), Set.of(follower.id)));
    assertThatThrownBy(() -> await(call(PATIENCE_NS))).hasMessageMatching(".*(closed|down).*");
    assertThat(cluster.answers.onStream).isEmpty();
  }

  @Test
  void aFollowerThatCannotConnectSendsOverTheLeadersConnection() throws InterruptedException {
    URI nowhere = URI.create("http://127.0.0.1:1");
    Peer hidden = cluster.member(3, nowhere);
    PeerAddresses table =
        new PeerAddresses(
            Map.of(follower.id, List.of(follower.url()), hidden.id, List.of(nowhere)), Set.of());
    follower.network.update(table);
    hidden.network.update(table);
    follower.deliver(new Message.Appended(follower.id, hidden.id, 1, 1), hidden);

    follower.send(largeProposal(hidden));
    Future<ByteString> request = call(hidden, PATIENCE_NS);
    nextAtLeader().complete(text("first"));
    assertThat(await(request)).isEqualTo(text("first"));
  }

  @Test
  void withoutAStreamNothingIsSent() {
    follower.network.restrictToRepair(); // it then has no streams
    cluster.connect(follower, leader);
    assertThatThrownBy(() -> await(call(PATIENCE_NS))).hasMessageContaining("stream is down");
    assertThat(cluster.answers.onStream).isEmpty();
  }

  @Test
  void aFullStreamStillCarriesRequests() throws InterruptedException {
    connect();
    CompletableFuture<Void> resume = new CompletableFuture<>();
    leader.loop.execute(resume::join);
    Future<ByteString> request;
    try {
      // The outbox overflows only after the connection has become full.
      follower.unreachable.clear();
      Awaitility.await("a full outbox")
          .until(() -> {
            for (int i = 0; i < 10; i++) {
              follower.send(largeProposal(leader));
            }
            return !follower.unreachable.isEmpty();
          });
      request = call(PATIENCE_NS);
      await(Future.<Void>future(turn -> follower.loop.execute(turn::complete)));
    } finally {
      resume.complete(null);
    }

    nextAtLeader().complete(text("first"));
    assertThat(await(request)).isEqualTo(text("first"));
  }

  private Message largeProposal(Peer to) {
    ProposedEntry entry = new ProposedEntry(Entry.Kind.COMMAND, new byte[200_000]);
    return new Message.Propose(follower.id, to.id, 1, 1, List.of(entry));
  }

  private void connect() {
    cluster.connect(follower, leader);
    follower.deliver(new Message.Appended(follower.id, leader.id, 1, 1), leader);
  }

  private Future<ByteString> call(long timeoutNs) {
    return call(leader, timeoutNs);
  }

  private Future<ByteString> call(Peer at, long timeoutNs) {
    return follower.network.callOnStream(follower.peerLoop, at.id, text("request"), timeoutNs);
  }

  private Promise<ByteString> nextAtLeader() throws InterruptedException {
    Promise<ByteString> request = cluster.answers.onStream.poll(60, SECONDS);
    assertThat(request).isNotNull();
    return request;
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
