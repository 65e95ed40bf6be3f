package io.mooring.it.client;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.ClientBuilder;
import io.mooring.client.Codec;
import io.mooring.client.Compare;
import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Op;
import io.mooring.client.PrefixCache;
import io.mooring.client.Put;
import io.mooring.client.PutResult;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.Session;
import io.mooring.client.Txn;
import io.mooring.client.TxnResult;
import io.mooring.client.Watch;
import io.mooring.client.WatchUpdate;
import io.mooring.client.Watcher;
import io.mooring.client.internal.Internals;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringExtension;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** What the client does when members die, hang or lose its answers. */
@Tag("gate")
@Execution(ExecutionMode.SAME_THREAD)
class ClientFailoverIT {

  @RegisterExtension
  static final MooringExtension MOORING = MooringExtension.of(MooringCluster.builder().members(3));

  private final MooringCluster cluster = MOORING.cluster();

  /** A client that begins at a follower, and knows the other members. */
  private ClientBuilder atFollower() {
    List<ClusterMember> followers = cluster.followers();
    return Clients.builder(followers.get(0), followers.get(1), cluster.leader());
  }

  private MooringClient atLeader() {
    return Clients.builder(cluster.leader()).discoverMembers(false).build();
  }

  /** Lets a write take effect, runs something, and then breaks the connection without an answer. */
  private <T> CompletableFuture<T> loseAnswer(
      MooringClient client, BlockingClient other, Supplier<CompletableFuture<T>> write) {
    await(client.session());
    long before = other.put("/mark", "").revision();
    cluster.members().forEach(ClusterMember::dropResponses);
    CompletableFuture<T> result = write.get();
    try (MooringClient fresh = atLeader()) {
      until(() -> fresh.blocking().execute(Get.key("/mark")).revision() > before);
      fresh.blocking().put("/k/b", "overwritten");
    }
    cluster.dropConnections();
    other.get("/mark");
    return result;
  }

  @Test
  void aWriteWithoutAnswerIsUnknownAndNotRepeated() {
    try (MooringClient client = atFollower().build();
        MooringClient other = atLeader()) {
      assertFails(
          loseAnswer(client, other.blocking(), () -> client.put("/a", "")), Reason.OUTCOME_UNKNOWN);
      assertThat(client.blocking().get("/a").orElseThrow().version()).isEqualTo(1);
    }
  }

  @Test
  void anExactlyOnceWriteRebuildsItsLostAnswer() {
    try (MooringClient client = atFollower().sessionTtl(Duration.ofMinutes(10)).build();
        MooringClient other = atLeader()) {
      client.blocking().execute(Txn.of(Put.of("/k/a", "1"), Put.of("/k/b", "2"), Put.of("/d", "")));
      Get before = Get.key("/k/b");
      Put put = Put.of("/k/b", "3").withPrevious();
      Get after = Get.prefix("/k/");
      Delete delete = Delete.key("/d");
      Txn nested = Txn.when(Compare.value("/k/b").isEqualTo("2")).then(delete);
      Txn txn = Txn.when(Compare.absent("/k/a")).otherwise(before, put, after, nested);

      TxnResult result = await(loseAnswer(client, other.blocking(), () -> client.executeOnce(txn)));

      assertThat(result.succeeded()).isFalse();
      assertThat(result.result(before).first().orElseThrow().value()).hasToString("2");
      assertThat(result.result(put).previous()).isEqualTo(result.result(before).first());
      assertThat(result.result(after).keyValues())
          .extracting(kv -> kv.value().toString())
          .containsExactly("1", "3");
      assertThat(result.result(nested).result(delete).deleted()).isEqualTo(1);
      List<KeyValue> versions = client.blocking().history(Bytes.of("/k/b"), 10);
      assertThat(versions).hasSize(3);
      assertThat(versions.get(1).modRevision()).isEqualTo(result.revision());
      assertThatThrownBy(() -> client.executeOnce(Delete.prefix("/")))
          .hasMessageContaining("/mooring/clients/");
    }
  }

  @Test
  void findsTheOtherMembersAndGoesOnThere() {
    ClusterMember first = cluster.followers().get(0);
    Recorder recorder = new Recorder();
    try (MooringClient client = Clients.builder(first).build();
        MooringClient fixed = Clients.builder(first).discoverMembers(false).build();
        MooringClient other = atLeader()) {
      await(client.watch(Watch.key("/w"), recorder).ready());
      await(fixed.put("/w", "1"));
      until(() -> Internals.transport(client).stats.calls.sum() > 0);
      first.kill();
      await(other.put("/w", "2"));

      assertThat(recorder.await(2)).containsExactly("/w=1", "/w=2");
      assertThat(await(client.cluster().status()).memberId()).isNotEqualTo(first.id());
      assertFails(fixed.execute(Get.key("/w"), Duration.ofMillis(300)), Reason.UNAVAILABLE);
      assertThat(
              assertFails(
                  client.cluster().status(first.clientUrl().toString()), Reason.UNAVAILABLE))
          .hasMessageContaining(first.clientUrl().toString());
    }
  }

  @Test
  void leavesAMemberThatHangs() {
    ClusterMember first = cluster.followers().get(0);
    Recorder recorder = new Recorder();
    try (MooringClient client = atFollower().failoverTimeout(Duration.ofMillis(500)).build();
        MooringClient watching = atFollower().failoverTimeout(Duration.ofMillis(500)).build()) {
      await(watching.watch(Watch.key("/w"), recorder).ready());
      await(client.get("/w"));
      first.pause();

      await(client.executeOnce(Put.of("/w", "1")));
      assertThat(recorder.await(1)).containsExactly("/w=1");
      assertThat(client.blocking().get("/w").orElseThrow().version()).isEqualTo(1);
    }
  }

  /** As when a firewall has forgotten the connection. A write on it would have no known outcome. */
  @Test
  void anIdleClientReplacesADeadConnectionBeforeItsNextCall() {
    ClusterMember only = cluster.followers().get(0);
    ClientBuilder builder =
        Clients.builder(only).discoverMembers(false).failoverTimeout(Duration.ofSeconds(1));
    Internals.settings(builder).memberSyncIntervalNs = Duration.ofMillis(200).toNanos();
    try (MooringClient client = builder.build()) {
      await(client.get("/a"));
      long connections = Internals.transport(client).stats.connections.sum();
      only.dropResponses();

      until(() -> Internals.transport(client).stats.connections.sum() > connections);
      await(client.put("/a", ""));
    }
  }

  /** Their timeout is longer than the test waits. */
  @Test
  void locksAndRegistrationsDoNotWaitForAMemberThatHangs() {
    ClusterMember first = cluster.followers().get(0);
    ClientBuilder patient =
        atFollower().timeout(Duration.ofMinutes(10)).failoverTimeout(Duration.ofMillis(500));
    try (MooringClient client = patient.sessionTtl(Duration.ofMinutes(10)).build();
        MooringClient other = atLeader()) {
      Hold held = await(client.lock("/released").acquire());
      ServiceInstance instance = ServiceInstance.builder("orders", "http://10.0.0.1:80").build();
      Registration leaving = await(client.registry().register(instance));
      first.pause();

      CompletableFuture<Void> released = held.closeAsync();
      CompletableFuture<Hold> taken = client.lock("/taken").acquire();
      CompletableFuture<Void> left = leaving.deregister();
      assertThat(CompletableFuture.allOf(released, taken, left)).succeedsWithin(Waits.LIMIT);
      assertThat(other.blocking().execute(Get.prefix("/released/")).count()).isZero();
      assertThat(other.blocking().execute(Get.prefix("/services/")).count()).isZero();
      first.resume();
    }
  }

  @Test
  void leavesAMemberThatIsCutOff() {
    ClusterMember first = cluster.followers().get(0);
    Recorder recorder = new Recorder();
    try (MooringClient client = atFollower().build();
        MooringClient other = atLeader()) {
      await(client.watch(Watch.key("/w"), recorder).ready());
      cluster.partition(first);
      await(other.put("/w", "1"));

      assertThat(recorder.await(1)).containsExactly("/w=1");
      assertThat(client.blocking().get("/w")).isPresent();
    }
  }

  @Test
  void leavesAMemberThatIsCutOffBehindALoadBalancer() {
    ClusterMember first = cluster.followers().get(0);
    AtomicReference<URI> backend = new AtomicReference<>(first.clientUrl());
    Vertx vertx = Vertx.vertx();
    try (MooringClient client =
        MooringClient.builder()
            .endpoints("127.0.0.1:" + balance(vertx, backend))
            .discoverMembers(false)
            .timeout(Waits.LIMIT)
            .build()) {
      await(client.get("/a"));
      backend.set(cluster.leader().clientUrl());
      cluster.partition(first);

      assertThat(client.blocking().get("/a")).isEmpty();
    } finally {
      vertx.close().await();
    }
  }

  /** Returns a port whose new connections go to the backend of that moment. */
  private static int balance(Vertx vertx, AtomicReference<URI> backend) {
    NetClient dialer = vertx.createNetClient();
    return vertx
        .createNetServer()
        .connectHandler(front -> {
          front.pause();
          dialer
              .connect(backend.get().getPort(), backend.get().getHost())
              .onSuccess(back -> {
                front.pipeTo(back);
                back.pipeTo(front);
              });
        })
        .listen(0, "127.0.0.1")
        .await()
        .actualPort();
  }

  @Test
  void aWatchLeavesAMemberThatLagsEvenWithoutDiscovery() {
    ClusterMember first = cluster.followers().get(0);
    ClientBuilder builder =
        atFollower().discoverMembers(false).failoverTimeout(Duration.ofSeconds(1));
    Internals.settings(builder).memberSyncIntervalNs = Duration.ofMillis(200).toNanos();
    Recorder recorder = new Recorder();
    try (MooringClient client = builder.build();
        MooringClient other = atLeader()) {
      await(client.watch(Watch.key("/w"), recorder).ready());
      first.slowDisk(Waits.LIMIT.multipliedBy(2));
      await(other.put("/w", "1"));
      await(other.put("/w", "2"));

      assertThat(recorder.await(2)).containsExactly("/w=1", "/w=2");
    } finally {
      first.restoreDisk();
    }
  }

  @Test
  void afterACompactionAWatchFailsOrDeliversTheDifference() {
    ClusterMember only = cluster.followers().get(0);
    Recorder plain = new Recorder();
    Recorder listing = new Recorder();
    try (MooringClient client = Clients.builder(only).discoverMembers(false).build()) {
      await(client.execute(Txn.of(Put.of("/p/a", "1"), Put.of("/p/b", "1"), Put.of("/p/c", "1"))));
      await(client.watch(Watch.prefix("/p/"), plain).ready());
      await(client.watch(Watch.prefix("/p/").withListing(), listing).ready());
      PrefixCache<String> cache = client.cache("/p/", Codec.STRING);
      await(cache.ready());
      only.dropResponses();
      try (MooringClient fresh = Clients.builder(only).build()) {
        for (Op<?> op : List.of(Put.of("/p/b", "2"), Put.of("/p/b", "3"), Delete.key("/p/c"))) {
          await(fresh.execute(op));
        }
        await(fresh.compact(await(fresh.put("/p/d", "1")).revision()));
      }
      assertThat(cache.snapshot()).hasSize(3);
      only.dropConnections();

      assertFails(plain.end, Reason.COMPACTED);
      assertThat(listing.await(6).subList(3, 6)).containsExactly("/p/b=3", "/p/d=1", "-/p/c");
      assertThat(listing.updates).hasSize(2).allMatch(WatchUpdate::isListing);
      until(() -> cache.snapshot().equals(Map.of("/p/a", "1", "/p/b", "3", "/p/d", "1")));
    }
  }

  @Test
  void aSessionThatNobodyWaitsForIsClosed() {
    ClusterMember only = cluster.followers().get(0);
    try (MooringClient client = Clients.builder(only).discoverMembers(false).build()) {
      only.pause();
      client.openSession(Duration.ofMinutes(10)).cancel(false);
      only.resume();

      until(() -> Internals.transport(client).stats.calls.sum() >= 2); // the grant and the revoke
      assertThat(await(client.leases().list())).isEmpty();
    }
  }

  @Test
  void manyWatchesResumeAfterALostConnection() {
    Recorder recorder = new Recorder();
    try (MooringClient client = atFollower().build()) {
      List<Watcher> watchers =
          Stream.generate(() -> client.watch(Watch.key("/w"), recorder)).limit(1000).toList();
      watchers.subList(300, 700).forEach(Watcher::close);
      await(watchers.get(999).ready());
      cluster.dropConnections();

      await(client.executeOnce(Put.of("/w", "1")));
      recorder.await(600);
      await(client.executeOnce(Put.of("/w", "2")));
      assertThat(recorder.await(1200)).hasSize(1200).filteredOn("/w=1"::equals).hasSize(600);
    }
  }

  @Test
  void aQuietWatchKeepsAheadOfCompactions() {
    ClientBuilder builder = atFollower();
    Internals.settings(builder).watchProgressIntervalNs = Duration.ofMillis(20).toNanos();
    Recorder recorder = new Recorder();
    try (MooringClient client = builder.build()) {
      Watcher watcher = client.watch(Watch.key("/quiet"), recorder);
      await(watcher.ready());
      await(client.put("/busy", "1"));
      long last = await(client.put("/busy", "2")).revision();
      until(() -> watcher.revision() >= last);
      cluster.compact();
      cluster.dropConnections();

      await(client.executeOnce(Put.of("/quiet", "1")));
      assertThat(recorder.await(1)).containsExactly("/quiet=1");
    }
  }

  @Test
  void aWatchFromAFutureRevisionHoldsBackNoOther() {
    ClientBuilder builder = atFollower();
    Internals.settings(builder).watchProgressIntervalNs = Duration.ofMillis(20).toNanos();
    Recorder recorder = new Recorder();
    try (MooringClient client = builder.build()) {
      long now = await(client.put("/f", "0")).revision();
      await(client.watch(Watch.key("/f").fromRevision(now + 3), recorder).ready());
      Watcher quiet = client.watch(Watch.key("/quiet"), update -> {});
      await(quiet.ready());

      await(client.put("/f", "1"));
      until(() -> quiet.revision() > now);
      await(client.put("/f", "2"));
      await(client.put("/f", "3"));
      assertThat(recorder.await(1)).containsExactly("/f=3");
    }
  }

  @Test
  void theKeysOfABurstAreDeletedEvenIfItsWritesWereRepeated() {
    ClusterMember member = cluster.followers().get(0);
    ClientBuilder builder =
        Clients.builder(member).discoverMembers(false).sessionTtl(Duration.ofMinutes(10));
    Internals.settings(builder).slotReviewIntervalNs = Duration.ofMillis(100).toNanos();
    Get slots = Get.prefix("/mooring/clients/").countOnly();
    try (MooringClient client = builder.build();
        MooringClient other = atLeader()) {
      Session session = await(client.session());
      member.dropResponses();
      List<CompletableFuture<PutResult>> burst =
          Stream.generate(() -> client.executeOnce(Put.of("/b", ""))).limit(200).toList();
      until(() -> await(other.get("/b")).isPresent());
      member.dropConnections();
      burst.forEach(BlockingClient::await);

      until(() -> await(other.execute(slots)).count() <= 64);
      assertThat(other.blocking().get("/b").orElseThrow().version()).isEqualTo(200);
      assertThat(await(other.leases().list())).containsExactly(session.leaseId());
    }
  }

  @Test
  void aSessionIsLostWhileItsKeyStillExists() {
    ClusterMember only = cluster.followers().get(0);
    List<Session.State> states = new CopyOnWriteArrayList<>();
    try (MooringClient client = Clients.builder(only).discoverMembers(false).build();
        MooringClient other = atLeader()) {
      Session session = await(client.openSession(Duration.ofSeconds(4)));
      session.addListener(states::add);
      await(client.execute(Put.of("/held", "").withLease(session.leaseId())));
      CompletableFuture<Session.State> atDelete = new CompletableFuture<>();
      await(other.get("/held"));
      await(other.watch(Watch.key("/held"), gone -> atDelete.complete(session.state())).ready());
      only.pause();

      assertThat(await(atDelete)).isEqualTo(Session.State.LOST);
      until(() -> states.contains(Session.State.LOST));
      assertThat(states).endsWith(Session.State.SUSPENDED, Session.State.LOST);
      only.resume();
    }
  }

  @Test
  void aRepeatedRenewalCountsFromTheAttemptThatWasAnswered() {
    ClusterMember only = cluster.followers().get(0);
    List<Session.State> states = new CopyOnWriteArrayList<>();
    try (MooringClient client = Clients.builder(only).discoverMembers(false).build();
        MooringClient other = atLeader()) {
      await(client.get("/held"));
      long openedNs = System.nanoTime();
      Session session = await(client.openSession(Duration.ofSeconds(6)));
      session.addListener(states::add);
      await(other.execute(Put.of("/held", "").withLease(session.leaseId())));
      CompletableFuture<Session.State> atDelete = new CompletableFuture<>();
      await(other.watch(Watch.key("/held"), gone -> atDelete.complete(session.state())).ready());

      only.dropResponses();
      until(() -> states.lastIndexOf(Session.State.ACTIVE) > 0);
      only.pause();
      until(() -> session.state() == Session.State.LOST);

      // The renewal is sent after 2 s, and again after 3 s. A session is lost 98 % of its TTL after
      // the attempt that was answered.
      assertThat(Duration.ofNanos(System.nanoTime() - openedNs))
          .isGreaterThanOrEqualTo(Duration.ofMillis(3_000 + 5_880));
      assertThat(await(atDelete)).isEqualTo(Session.State.LOST);
      only.resume();
    }
  }

  @Test
  void boundsPendingCallsAndTellsUnsentWritesFromSentOnes() {
    ClusterMember only = cluster.followers().get(0);
    Duration brief = Duration.ofMillis(300);
    try (MooringClient client =
            Clients.builder(only).discoverMembers(false).maxPendingCalls(2).build();
        MooringClient late = Clients.builder(only).build()) {
      await(client.get("/a"));
      only.pause();
      assertFails(client.execute(Put.of("/sent", ""), brief), Reason.OUTCOME_UNKNOWN);
      assertFails(late.execute(Put.of("/unsent", ""), brief), Reason.UNAVAILABLE);
      List<CompletableFuture<?>> pending = List.of(client.get("/a"), client.get("/a"));
      assertFails(client.get("/a"), Reason.LIMIT_EXCEEDED);
      only.resume();

      pending.forEach(BlockingClient::await);
      assertThat(late.blocking().get("/unsent")).isEmpty();
    }
  }
}
