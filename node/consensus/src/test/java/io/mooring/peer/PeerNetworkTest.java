package io.mooring.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.StringValue;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.ForwardedRequest;
import io.mooring.api.internalpb.ForwardedResponse;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.testing.Covers;
import io.mooring.base.CapturedLog;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.vertx.VertxContext;
import io.mooring.peer.PeerCluster.Peer;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.testing.Link;
import io.mooring.testing.TcpProxy;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class PeerNetworkTest {

  private static final long SECOND_NS = 1_000_000_000;
  private static final Set<Long> NONE = Set.of();
  private static final URI NOWHERE = URI.create("http://127.0.0.1:1");

  private PeerCluster cluster = new PeerCluster();

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void aPeerWithAShorterElectionTimeoutIsPingedAtItsOwnRateAndToldWhy() {
    PeerConfig slow =
        ConfigBuilder.from(PeerCluster.STEADY)
            .with(PeerConfig::pingIntervalNs, 500 * SECOND_NS)
            .with(PeerConfig::linkTimeoutNs, 2_000 * SECOND_NS)
            .build();
    try (PeerCluster other = new PeerCluster(slow);
        CapturedLog log = CapturedLog.of(PeerWarnings.class)) {
      Peer quick = cluster.member(1);
      Peer patient = other.member(2);
      cluster.connect(quick, patient);

      Set<PeerFrame> pings = new HashSet<>();
      await()
          .until(() -> {
            Optional.ofNullable(quick.network.lastPing(2)).ifPresent(pings::add);
            return pings.size() > 4;
          });
      await().until(() -> quick.network.connectedForNs(2) >= 0);
      assertThat(log.take())
          .anyMatch(line -> line.contains("election-timeout of member 2 is 10000 times longer"));
    }
  }

  @Test
  void messagesArriveInOrderBothWays() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    connected(one, two);
    List<Message> sent = new ArrayList<>();
    for (int turn = 0; turn < 100; turn++) {
      List<Message> made = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        made.add(new Message.Appended(1, 2, 7, 50L * turn + i));
      }
      sent.addAll(made);
      one.network.send(made);
    }
    two.send(new Message.TimeoutNow(2, 1, 9));
    await().until(() -> two.received.size() == sent.size());
    assertThat(two.received).containsExactlyElementsOf(sent);
    await().until(() -> one.received.size() == 1);
    assertThat(one.unreachable).isEmpty();
    assertThat(two.network.connectedForNs(1)).isNotNegative();
  }

  /** The third member has never met the first one, and knows its directory from the second. */
  @Test
  @Covers("R30")
  void aMemberThatHasServedIsRefusedWithAnotherDirectory() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    connected(one, two);
    one.network.markServed();
    await().until(() -> two.storedDirectories.containsServed(1));
    one.close();
    Peer three = cluster.member(3);
    cluster.connect(two, three);
    await().until(() -> three.storedDirectories.containsServed(1));
    two.close();

    Peer emptied = cluster.member(1);
    cluster.connect(emptied, three);
    await().until(() -> emptied.excludedBy.contains(3L));
    assertThat(three.network.connectedForNs(1)).isNegative();
    assertThat(three.excludedBy).isEmpty();
  }

  @Test
  void aMemberThatHasNotServedMayReturnWithAnotherDirectory() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    connected(one, two);
    one.close();
    Peer emptied = cluster.member(1);
    cluster.connect(emptied, two);
    connected(emptied, two);
    assertThat(emptied.excludedBy).isEmpty();
  }

  /** A joining member must respond to its leader before its own table lists the leader. */
  @Test
  void aMemberThatGreetsHasALinkUntilItIsRemoved() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    one.network.update(
        new PeerAddresses(Map.of(1L, List.of(one.url()), 2L, List.of(two.url())), NONE));
    await().until(() -> two.network.connectedForNs(1) >= 0);
    two.send(new Message.Appended(2, 1, 7, 5));
    await().until(() -> !one.received.isEmpty());
    two.network.update(new PeerAddresses(Map.of(2L, List.of(two.url())), Set.of(1L)));
    await().until(() -> two.network.connectedForNs(1) < 0);
  }

  /** The table of a joining member starts with the founders; its leader may not be one of them. */
  @Test
  void aMemberThatGreetedKeepsItsLinkWhileTheTableLacksIt() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    connected(one, two);
    two.network.update(new PeerAddresses(Map.of(3L, List.of(NOWHERE)), NONE));
    await().until(() -> two.network.meters().containsKey(3L));
    two.send(new Message.Appended(2, 1, 7, 5));
    await().until(() -> !one.received.isEmpty());
    assertThat(two.unreachable).doesNotContain(1L);
  }

  @Test
  void aRequestFallsBackToTheNextUrl() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    one.network.update(new PeerAddresses(Map.of(2L, List.of(NOWHERE, two.url())), NONE));
    ForwardedRequest ask =
        ForwardedRequest.newBuilder()
            .setLeaseTtlQuery(ForwardedRequest.LeaseTtlQuery.newBuilder().setId(77))
            .build();
    ForwardedResponse answer =
        PeerCluster.await(one.network.call(one.loop, 2, PeerCluster.ASK, ask, 20 * SECOND_NS));
    assertThat(answer.getRemainingTtl().getRemainingNs()).isEqualTo(77);
  }

  @Test
  void aRequestToTheLeaderNeedsTheLoopOfRaftOnNeitherMember() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    one.network.update(new PeerAddresses(Map.of(2L, List.of(two.url())), NONE));
    VertxLoop client = new VertxLoop(VertxContext.newEventLoopContext(cluster.vertx));
    ForwardedRequest ask =
        ForwardedRequest.newBuilder()
            .setLeaseTtlQuery(ForwardedRequest.LeaseTtlQuery.newBuilder().setId(77))
            .build();
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    one.loop.execute(over::join);
    two.loop.execute(over::join);
    try {
      ForwardedResponse answer =
          PeerCluster.await(one.network.call(client, 2, PeerCluster.ASK, ask, 10 * SECOND_NS));
      assertThat(answer.getRemainingTtl().getRemainingNs()).isEqualTo(77);
    } finally {
      over.complete(true);
    }
  }

  @Test
  void anOpenStreamOfMessagesNeedsThePeerLoopOnNeitherMember() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    connected(one, two);
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    CountDownLatch blocked = new CountDownLatch(2);
    for (Peer member : List.of(one, two)) {
      member.peerLoop.execute(() -> {
        blocked.countDown();
        over.join();
      });
    }
    try {
      await().until(() -> blocked.getCount() == 0);
      one.send(new Message.TimeoutNow(1, 2, 3));
      await().until(() -> two.received.contains(new Message.TimeoutNow(1, 2, 3)));
    } finally {
      over.complete(true);
    }
  }

  @Test
  void onlyTheIntendedMemberAnswersARequest() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    Peer stranger = cluster.member(0xC2, 3);
    cluster.connect(one, two, stranger);
    ForwardedRequest ask =
        ForwardedRequest.newBuilder()
            .setLeaseTtlQuery(ForwardedRequest.LeaseTtlQuery.newBuilder().setId(77))
            .build();
    ForwardedResponse answer =
        PeerCluster.await(one.network.call(one.loop, 2, PeerCluster.ASK, ask, 10 * SECOND_NS));
    assertThat(answer.getRemainingTtl().getRemainingNs()).isEqualTo(77);
    assertThat(failed(stranger.network.call(stranger.loop, 2, PeerCluster.ASK, ask, SECOND_NS)))
        .isTrue();
    StringValue text = StringValue.of("é");
    assertThat(failed(one.network.call(one.loop, 9, PeerCluster.ASK, ask, SECOND_NS))).isTrue();
    assertThat(
            PeerCluster.await(
                one.network.call(one.loop, 2, PeerCluster.ECHO, text, 10 * SECOND_NS)))
        .isEqualTo(text);
    assertThat(failed(stranger.network.call(stranger.loop, 2, PeerCluster.ECHO, text, SECOND_NS)))
        .isTrue();
    two.stopListening();
    assertThat(failed(one.network.call(one.loop, 2, PeerCluster.ASK, ask, SECOND_NS))).isTrue();
  }

  @Test
  void aDeclaredMethodIsUnavailableUntilItIsServed() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    StringValue text = StringValue.of("text");
    Supplier<StringValue> call =
        () ->
            PeerCluster.await(
                one.network.call(one.loop, 2, PeerCluster.LATE, text, 20 * SECOND_NS));
    assertThatThrownBy(call::get).hasMessageContaining("UNAVAILABLE");

    two.network.serve(PeerCluster.LATE, (request, context) -> Future.succeededFuture(request));
    assertThat(call.get()).isEqualTo(text);
  }

  /** A connection has 100 streams for all methods. */
  @Test
  void callsOfAnUndeclaredMethodAreUnimplementedAndUseUpNoStreams() {
    Peer one = cluster.member(1);
    cluster.connect(one, cluster.member(2));
    PeerMethod<StringValue, StringValue> unknown =
        PeerCluster.textMethod("Unknown", PeerMethod.Access.MEMBER);
    for (int i = 0; i < 120; i++) {
      Future<StringValue> call =
          one.network.call(one.loop, 2, unknown, unknown.request(), 20 * SECOND_NS);
      assertThatThrownBy(() -> PeerCluster.await(call)).hasMessageContaining("UNIMPLEMENTED");
    }
  }

  @Test
  void requestsUseWhicheverUrlAcceptsThem() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    for (List<URI> urls : List.of(List.of(NOWHERE, two.url()), List.of(two.url(), NOWHERE))) {
      one.network.update(new PeerAddresses(Map.of(2L, urls), Set.of()));
      for (int i = 0; i < 3; i++) {
        ForwardedRequest ask = ForwardedRequest.getDefaultInstance();
        long beganNs = one.loop.nowNs();
        PeerCluster.await(one.network.call(one.loop, 2, PeerCluster.ASK, ask, 20 * SECOND_NS));
        // The deadline of the request applies, not the receiver's default of seven seconds.
        assertThat(cluster.answers.deadlineNs - beganNs).isBetween(15 * SECOND_NS, 40 * SECOND_NS);
      }
    }
    one.network.update(new PeerAddresses(Map.of(2L, List.of(NOWHERE, NOWHERE)), Set.of()));
    assertThat(
            failed(
                one.network.call(
                    one.loop,
                    2,
                    PeerCluster.ASK,
                    ForwardedRequest.getDefaultInstance(),
                    SECOND_NS)))
        .isTrue();
  }

  @Test
  void aProbeReturnsTheAnswersThatArriveInTime() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    two.stopListening();
    JoiningMemberNetwork network =
        new JoiningMemberNetwork(one.loop, PeerCluster.NO_TLS, 20 * SECOND_NS);
    List<String> urls = List.of(one.url().toString(), two.url().toString());
    List<String> failed = new CopyOnWriteArrayList<>();
    Promise<List<ClusterDescription>> described = Promise.promise();
    one.loop.execute(() ->
        network
            .describeAll(urls, 20 * SECOND_NS, (url, cause) -> failed.add(url))
            .andThen(done -> network.close())
            .onComplete(described));
    List<ClusterDescription> answers = PeerCluster.await(described.future());
    assertThat(failed).containsExactly(two.url().toString());
    assertThat(answers).hasSize(1);
    assertThat(answers.get(0).getClusterId()).isEqualTo(PeerCluster.CLUSTER);
  }

  private static boolean failed(Future<?> future) {
    await().until(future::isComplete);
    return future.failed();
  }

  @Test
  void eachLargeEntryTravelsInItsOwnFrame() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    connected(one, two);
    for (int i = 0; i < 3; i++) {
      one.send(append(3 << 20)); // each exceeds a batch; together they exceed the outbox
      int expected = i + 1;
      await().until(() -> two.received.size() == expected);
    }
    Message.AppendEntries last = (Message.AppendEntries) two.received.peek();
    assertThat(last.entries().get(0).data()).hasSize(3 << 20);
  }

  @Test
  void aLinkReconnectsToAMemberThatComesBack() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    one.acceptsReverseStreams = false;
    cluster.connect(one, two);
    connected(one, two);
    two.stopListening();
    await().until(() -> one.unreachable.contains(2L));
    assertThat(one.network.connectedForNs(2)).isNegative();
    two.listen();
    connected(one, two);
    one.send(new Message.TimeoutNow(1, 2, 3));
    await().until(() -> !two.received.isEmpty());
  }

  @Test
  void anUnknownRecipientIsReportedAsUnreachable() {
    Peer one = cluster.member(1);
    one.send(new Message.TimeoutNow(1, 5, 3));
    await().until(() -> one.unreachable.contains(5L));
  }

  @Test
  @Covers("R17")
  void messagesOfAnotherClusterAreRefused() {
    Peer one = cluster.member(0xC2, 1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    one.send(new Message.TimeoutNow(1, 2, 99));
    await().until(() -> one.unreachable.contains(2L));
    assertThat(two.received).isEmpty();
    assertThat(one.network.connectedForNs(2)).isNegative();
  }

  @Test
  @Covers("R17")
  void messagesForAnotherMemberAreRefused() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    // Member 2 listens at the address that the table has for member 3.
    one.network.update(new PeerAddresses(Map.of(3L, List.of(two.url())), Set.of()));
    one.send(new Message.TimeoutNow(1, 3, 99));
    await().until(() -> one.unreachable.contains(3L));
    assertThat(two.received).isEmpty();
  }

  @Test
  @Covers("R17")
  void aRemovedMemberIsRefusedAndLearnsOfItsRemoval() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    connected(one, two);
    two.network.update(new PeerAddresses(Map.of(2L, List.of(two.url())), Set.of(1L)));
    one.send(new Message.TimeoutNow(1, 2, 99));
    await().until(one.removed::get);
    assertThat(two.received).isEmpty();
  }

  @Test
  void theLinkToARemovedMemberIsClosed() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    connected(one, two);
    one.network.update(new PeerAddresses(Map.of(1L, List.of(one.url())), Set.of(2L)));
    await().until(() -> one.network.connectedForNs(2) < 0);
    assertThat(one.unreachable).isEmpty();
  }

  @Test
  void aLinkTriesEveryUrlOfAMember() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    one.network.update(new PeerAddresses(Map.of(2L, List.of(NOWHERE, two.url())), Set.of()));
    await().until(() -> one.network.connectedForNs(2) >= 0);
  }

  @Test
  void aLinkReconnectsWhenTheMemberIsSilent() {
    useQuickTimeouts();
    Peer one = cluster.member(1, NOWHERE);
    Peer two = cluster.member(2);
    Link link = new Link();
    try (TcpProxy proxy = new TcpProxy(two.url().getPort(), link)) {
      one.network.update(new PeerAddresses(Map.of(2L, List.of(proxy.url())), Set.of()));
      await().until(() -> one.network.connectedForNs(2) >= 0);
      link.drop();
      await().until(() -> one.unreachable.contains(2L));
      assertThat(one.network.connectedForNs(2)).isNegative();
      link.heal();
      proxy.reset(route -> true);
      await().until(() -> one.network.connectedForNs(2) >= 0);
    }
  }

  /** Otherwise every crash of a machine and every partition would leave one more open stream. */
  @Test
  void theStreamOfAVanishedMemberIsClosed() {
    useQuickTimeouts();
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    Link link = new Link();
    try (TcpProxy proxy = new TcpProxy(two.url().getPort(), link)) {
      one.network.update(new PeerAddresses(Map.of(2L, List.of(proxy.url())), Set.of()));
      await().until(() -> one.network.connectedForNs(2) >= 0);
      await()
          .during(Duration.ofNanos(PeerCluster.QUICK.streamTimeoutNs() + SECOND_NS / 2))
          .until(() -> one.unreachable.isEmpty()); // an idle stream is kept alive by pings alone
      link.drop();
      await().until(() -> proxy.droppedServerCloses() > 0);
      link.heal();
      proxy.reset(route -> true);
      await().until(() -> one.network.connectedForNs(2) >= 0);
      one.send(new Message.TimeoutNow(1, 2, 3));
      await().until(() -> two.received.contains(new Message.TimeoutNow(1, 2, 3)));
    }
  }

  @Test
  @Covers("P23")
  void aMemberBehindAProxyThatClosesConnectionsDoesNotSeemDown() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    Link link = new Link();
    try (TcpProxy proxy = new TcpProxy(two.url().getPort(), link)) {
      two.network.update(new PeerAddresses(Map.of(1L, List.of(one.url())), NONE));
      one.network.update(new PeerAddresses(Map.of(2L, List.of(proxy.url())), NONE));
      connected(one, two);
      for (int i = 0; i < 3; i++) {
        awaitMessagesOver(link, one);
        one.unreachable.clear();
        proxy.reset(route -> true);
        await().until(() -> one.unreachable.contains(2L));
        connected(one, two);
      }
      assertThat(one.down).isEmpty();
    }
  }

  @Test
  @Covers("P23")
  void onlyAMemberWhoseProcessEndedSeemsDown() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    // A reverse stream would keep the member reachable without its listener.
    one.acceptsReverseStreams = false;
    cluster.connect(one, two);
    connected(one, two);
    two.stopListening();
    await().during(Duration.ofMillis(300)).until(() -> one.unreachable.contains(2L));
    assertThat(one.down).as("refuses connections, but still sends").isEmpty();
    two.listen();
    connected(one, two);

    two.close();
    await().until(() -> one.down.contains(2L));
  }

  /** A copied data directory, started elsewhere with any addresses, has the id of the original. */
  @Test
  @Covers("F29")
  void onlyOneProcessSendsAsAMember() {
    useQuickTimeouts();
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    Peer copy = cluster.member(1);
    PeerAddresses all =
        new PeerAddresses(Map.of(1L, List.of(one.url()), 2L, List.of(two.url())), NONE);
    two.network.update(all);
    one.network.update(all);
    await().until(() -> one.network.connectedForNs(2) >= 0);
    copy.network.update(all);
    await()
        .during(Duration.ofMillis(500))
        .until(() -> copy.network.connectedForNs(2) < 0 && one.network.connectedForNs(2) >= 0);
    // While the original is away the copy is accepted, until the original returns to its address.
    one.network.update(new PeerAddresses(Map.of(), Set.of(2L)));
    await().until(() -> two.network.sessions().isCurrent(1, copy.process));
    one.network.update(all);
    await().until(() -> one.network.connectedForNs(2) >= 0);
    await().until(() -> copy.network.connectedForNs(2) < 0);
    await()
        .during(Duration.ofMillis(500))
        .until(() -> copy.network.connectedForNs(2) < 0 && one.network.connectedForNs(2) >= 0);
    one.deliver(new Message.TimeoutNow(1, 2, 3), two);
    await().until(() -> copy.excludedBy.contains(2L));
    assertThat(one.excludedBy).isEmpty();
  }

  @Test
  void aFullInboxDropsMessagesAndKeepsTheStream() {
    Peer one = cluster.member(1);
    Peer two = cluster.member(2);
    cluster.connect(one, two);
    connected(one, two);
    two.full.set(true);
    one.send(new Message.Appended(1, 2, 3, 1));
    two.full.set(false);
    one.send(new Message.Appended(1, 2, 3, 2));
    await().until(() -> two.received.contains(new Message.Appended(1, 2, 3, 2)));
  }

  private void useQuickTimeouts() {
    cluster.close();
    cluster = new PeerCluster(PeerCluster.QUICK);
  }

  private static void connected(Peer one, Peer two) {
    await()
        .until(() ->
            one.network.connectedForNs(two.id) >= 0 && two.network.connectedForNs(one.id) >= 0);
  }

  /** A reverse stream may connect first, and does not pass the proxy. */
  private static void awaitMessagesOver(Link link, Peer sender) {
    int bytes = 16 << 10; // more than a greeting
    long before = link.passedBytes();
    await()
        .until(() -> {
          sender.send(append(bytes));
          return link.passedBytes() > before + bytes;
        });
  }

  private static Message append(int bytes) {
    Entry entry = new Entry(1, 1, Entry.Kind.COMMAND, new byte[bytes]);
    return new Message.AppendEntries(1, 2, 1, EntryId.ZERO, List.of(entry), 0);
  }
}
