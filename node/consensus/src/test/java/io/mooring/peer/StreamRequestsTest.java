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
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests travel on the Raft stream unless it is down or congested. */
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
    Future<Optional<ByteString>> first = call(PATIENCE_NS);
    Promise<ByteString> firstAtLeader = nextAtLeader();
    Future<Optional<ByteString>> second = call(PATIENCE_NS);

    nextAtLeader().complete(text("second"));
    assertThat(await(second)).contains(text("second"));
    assertThat(first.isComplete()).isFalse();
    firstAtLeader.complete(text("first"));
    assertThat(await(first)).contains(text("first"));
  }

  @Test
  void aLateResponseIsIgnored() throws InterruptedException {
    connect();
    assertThatThrownBy(() -> await(call(1))).hasMessageContaining("request timed out");
    Promise<ByteString> late = nextAtLeader();
    Future<Optional<ByteString>> retried = call(PATIENCE_NS);

    late.complete(text("first"));
    nextAtLeader().complete(text("second"));
    assertThat(await(retried)).contains(text("second"));
  }

  @Test
  void aFailureAtTheLeaderFailsTheRequest() throws InterruptedException {
    connect();
    Future<Optional<ByteString>> request = call(PATIENCE_NS);
    nextAtLeader().fail("no luck");
    assertThatThrownBy(() -> await(request)).hasMessageContaining("could not handle");
  }

  @Test
  void aBrokenStreamFailsItsRequestsBeforeTheirTimeout() throws InterruptedException {
    connect();
    Future<Optional<ByteString>> request = call(PATIENCE_NS);
    nextAtLeader();
    leader.close();
    assertThatThrownBy(() -> await(request)).hasMessageContaining("connection was closed");
  }

  @Test
  void aRemovedMemberCannotSendRequests() {
    connect();
    leader.network.update(new PeerAddresses(Map.of(), Set.of(follower.id)));
    // The request fails, or is not sent if a retried message has already ended the stream.
    assertThat(await(call(PATIENCE_NS).otherwise(Optional.empty()))).isEmpty();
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
    Future<Optional<ByteString>> request = call(hidden, PATIENCE_NS);
    nextAtLeader().complete(text("first"));
    assertThat(await(request)).contains(text("first"));
  }

  @Test
  void withoutAStreamNothingIsSent() {
    follower.network.restrictToRepair(); // it then has no streams
    cluster.connect(follower, leader);
    assertThat(await(call(PATIENCE_NS))).isEmpty();
    assertThat(cluster.answers.onStream).isEmpty();
  }

  @Test
  void nothingIsSentWhileLargeWritesMayBeAhead() {
    connect();
    CompletableFuture<Void> resume = new CompletableFuture<>();
    leader.loop.execute(resume::join);
    try {
      follower.send(largeProposal(leader));
      assertThat(await(call(PATIENCE_NS))).isEmpty();
    } finally {
      resume.complete(null);
    }

    Awaitility.await("a request on the stream, after the leader has received the write")
        .until(() -> call(PATIENCE_NS) != null && !cluster.answers.onStream.isEmpty());
  }

  private Message largeProposal(Peer to) {
    ProposedEntry entry = new ProposedEntry(Entry.Kind.COMMAND, new byte[200_000]);
    return new Message.Propose(follower.id, to.id, 1, 1, List.of(entry));
  }

  private void connect() {
    cluster.connect(follower, leader);
    follower.deliver(new Message.Appended(follower.id, leader.id, 1, 1), leader);
  }

  private Future<Optional<ByteString>> call(long timeoutNs) {
    return call(leader, timeoutNs);
  }

  private Future<Optional<ByteString>> call(Peer at, long timeoutNs) {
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
