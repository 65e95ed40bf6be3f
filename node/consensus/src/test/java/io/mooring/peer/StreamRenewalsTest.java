package io.mooring.peer;

import static io.mooring.peer.PeerCluster.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.internalpb.LeaderAnswer;
import io.mooring.api.internalpb.LeaderAsk;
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

/** Followers forward lease renewals on their Raft stream, and fall back to gRPC. */
@Tag("gate")
class StreamRenewalsTest {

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
    Future<LeaderAnswer> first = renew(PATIENCE_NS);
    Promise<LeaderAnswer> firstAtLeader = nextAtLeader();
    Future<LeaderAnswer> second = renew(PATIENCE_NS);

    nextAtLeader().complete(renewed(20));
    assertThat(await(second)).isEqualTo(renewed(20));
    assertThat(first.isComplete()).isFalse();
    firstAtLeader.complete(renewed(10));
    assertThat(await(first)).isEqualTo(renewed(10));
  }

  @Test
  void aLateResponseIsIgnored() throws InterruptedException {
    connect();
    assertThatThrownBy(() -> await(renew(1))).hasMessageContaining("request timed out");
    Promise<LeaderAnswer> late = nextAtLeader();
    Future<LeaderAnswer> retried = renew(PATIENCE_NS);

    late.complete(renewed(10));
    nextAtLeader().complete(renewed(20));
    assertThat(await(retried)).isEqualTo(renewed(20));
  }

  @Test
  void aFailureAtTheLeaderFailsTheRequest() throws InterruptedException {
    connect();
    Future<LeaderAnswer> renewal = renew(PATIENCE_NS);
    nextAtLeader().fail("no luck");
    assertThatThrownBy(() -> await(renewal)).hasMessageContaining("could not renew");
  }

  @Test
  void aBrokenStreamFailsItsRequestsBeforeTheirTimeout() throws InterruptedException {
    connect();
    Future<LeaderAnswer> renewal = renew(PATIENCE_NS);
    nextAtLeader();
    leader.close();
    assertThatThrownBy(() -> await(renewal)).hasMessageContaining("connection was closed");
  }

  @Test
  void aRemovedMemberCannotRenew() {
    connect();
    leader.network.update(new PeerAddresses(Map.of(), Set.of(follower.id)));
    assertThatThrownBy(() -> await(renew(PATIENCE_NS))).isInstanceOf(AssertionError.class);
    assertThat(cluster.answers.renewals).isEmpty();
  }

  @Test
  void aFollowerThatCannotConnectRenewsOverTheLeadersConnection() throws InterruptedException {
    URI nowhere = URI.create("http://127.0.0.1:1");
    Peer hidden = cluster.member(3, nowhere);
    PeerAddresses table =
        new PeerAddresses(
            Map.of(follower.id, List.of(follower.url()), hidden.id, List.of(nowhere)), Set.of());
    follower.network.update(table);
    hidden.network.update(table);
    follower.deliver(new Message.Appended(follower.id, hidden.id, 1, 1), hidden);

    follower.send(largeProposal(hidden));
    Future<LeaderAnswer> renewal = renew(hidden, PATIENCE_NS);
    nextAtLeader().complete(renewed(10));
    assertThat(await(renewal)).isEqualTo(renewed(10));
  }

  @Test
  void withoutAStreamRenewalsUseGrpc() {
    follower.network.restrictToRepair(); // it then has no streams
    cluster.connect(follower, leader);
    assertThat(await(renew(PATIENCE_NS)).hasRest()).as("the stub's gRPC response").isTrue();
    assertThat(cluster.answers.renewals).isEmpty();
  }

  @Test
  void renewalsUseGrpcWhileLargeWritesMayBeAheadOfThem() {
    connect();
    CompletableFuture<Void> resume = new CompletableFuture<>();
    leader.loop.execute(resume::join);
    try {
      follower.send(largeProposal(leader));
      assertThat(await(renew(PATIENCE_NS)).hasRest()).as("the stub's gRPC response").isTrue();
    } finally {
      resume.complete(null);
    }

    Awaitility.await("a renewal on the stream, after the leader has received the write")
        .until(() -> renew(PATIENCE_NS) != null && !cluster.answers.renewals.isEmpty());
  }

  private Message largeProposal(Peer to) {
    ProposedEntry entry = new ProposedEntry(Entry.Kind.COMMAND, new byte[200_000]);
    return new Message.Propose(follower.id, to.id, 1, 1, List.of(entry));
  }

  private void connect() {
    cluster.connect(follower, leader);
    follower.deliver(new Message.Appended(follower.id, leader.id, 1, 1), leader);
  }

  private Future<LeaderAnswer> renew(long timeoutNs) {
    return renew(leader, timeoutNs);
  }

  private Future<LeaderAnswer> renew(Peer at, long timeoutNs) {
    LeaderAsk.RenewLeases leases = LeaderAsk.RenewLeases.newBuilder().addIds(7).build();
    return follower.network.renew(follower.peerLoop, at.id, leases, timeoutNs);
  }

  private Promise<LeaderAnswer> nextAtLeader() throws InterruptedException {
    Promise<LeaderAnswer> renewal = cluster.answers.renewals.poll(60, SECONDS);
    assertThat(renewal).isNotNull();
    return renewal;
  }

  private static LeaderAnswer renewed(long ttlSeconds) {
    return LeaderAnswer.newBuilder()
        .setRenewed(LeaderAnswer.Renewed.newBuilder().addTtlSeconds(ttlSeconds))
        .build();
  }
}
