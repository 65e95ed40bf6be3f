package io.mooring.client.vertx;

import static io.mooring.client.vertx.Nodes.connect;
import static io.mooring.client.vertx.Nodes.soon;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Session;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.spi.cluster.ClusterManager;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.net.URI;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What Vert.x's own tests, in package {@code suite}, leave out: above all, faults of the store. */
@Timeout(300)
@Tag("gate")
class ClusterManagerIT {
  private static MooringCluster cluster;
  private static MooringClient mooring;

  private final Nodes nodes = new Nodes();

  @BeforeAll
  static void start() {
    cluster = MooringCluster.start();
    mooring = connect(cluster);
  }

  @AfterAll
  static void stop() {
    mooring.close();
    cluster.close();
  }

  @AfterEach
  void closeNodes() {
    nodes.close();
    mooring.blocking().execute(Delete.prefix("/vertx/"));
  }

  @Test
  void nodesExchangeMessagesAndLeaveNothingBehind() {
    ClusterManager manager = MooringClusterManager.create(mooring);
    Vertx vertx = Vertx.builder().withClusterManager(manager).buildClustered().await();
    nodes.add(vertx);
    Vertx other = nodes.start(MooringClusterManager.create(mooring));
    String address = "a/b %2F\u00e9";
    other.eventBus().consumer(address, message -> message.reply("pong")).completion().await();
    other.sharedData().getLock("held").await();

    assertThat(vertx.eventBus().request(address, "ping").await().body()).isEqualTo("pong");
    assertThatThrownBy(() -> vertx.eventBus().request("a", "ping").await())
        .hasMessageContaining("No handlers");
    soon().until(() -> manager.getNodes().size() == 2);

    other.close().await();
    soon().until(() -> manager.getNodes().equals(List.of(manager.getNodeId())));
    vertx.close().await();
    assertThat(stored("/vertx/")).isEmpty();
  }

  @Test
  void aNodeWhoseLeaseExpiredReturnsWithItsConsumersButNotItsLocks() {
    ClusterManager manager =
        MooringClusterManager.builder()
            .prefix("/vertx/shop/")
            .nodeTtl(Duration.ofMinutes(1))
            .build(mooring);
    Vertx expiring = nodes.start(manager);
    Vertx lasting =
        nodes.start(
            MooringClusterManager.builder()
                .prefix("/vertx/shop/")
                .nodeTtl(Duration.ofDays(1))
                .build(mooring));
    expiring.eventBus().consumer("echo", message -> message.reply("here")).completion().await();
    Lock lost = expiring.sharedData().getLock("lock").await();
    long before = stored("/vertx/shop/live/consumers/").get(0).lease();

    cluster.advance(Duration.ofMinutes(2));

    lasting.sharedData().getLock("lock").await();
    soon().until(() -> stored("/vertx/shop/live/consumers/"), keys -> keys.size() == 1);
    assertThat(stored("/vertx/shop/live/consumers/").get(0).lease()).isNotEqualTo(before);
    assertThat(lasting.eventBus().request("echo", "").await().body()).isEqualTo("here");
    lost.release();
    assertThatThrownBy(() -> expiring.sharedData().getLockWithTimeout("lock", 0).await())
        .hasMessage("Timed out waiting to get lock lock");
  }

  @Test
  void anOutageLongerThanTheTtlCostsNoNodeItsKeys() {
    try (MooringCluster store = MooringCluster.start();
        MooringClient client = connect(store);
        Nodes own = new Nodes()) {
      Duration ttl = Duration.ofSeconds(5);
      Vertx vertx = own.start(MooringClusterManager.builder().nodeTtl(ttl).build(client));
      vertx.eventBus().consumer("echo", message -> message.reply("here")).completion().await();
      vertx.sharedData().getLock("before").await();
      Get live = Get.prefix("/vertx/live/");
      List<KeyValue> before = client.blocking().execute(live).keyValues();
      Session timer = client.openSession(ttl.plusSeconds(2)).join();

      store.member(0).kill();
      timer.ended().join();
      store.member(0).restart();

      // A lease that nobody renews shows when another TTL has passed.
      long unrenewed = client.leases().grant(ttl.plusSeconds(1)).join().id();
      soon().until(() -> client.leases().get(unrenewed).join().isEmpty());
      assertThat(client.blocking().execute(live).keyValues()).isEqualTo(before);
      assertThat(vertx.eventBus().request("echo", "").await().body()).isEqualTo("here");
      vertx.sharedData().getLock("after").await();
    }
  }

  /** As after the restore of a backup that is older than the consumer's leaving. */
  @Test
  void aNodeDeletesAConsumerThatItNoLongerHas() {
    Vertx vertx = nodes.start(MooringClusterManager.create(mooring));
    MessageConsumer<Object> consumer = vertx.eventBus().consumer("gone", message -> {});
    consumer.completion().await();
    KeyValue old = stored("/vertx/live/consumers/").get(0);
    consumer.unregister().await();

    mooring.blocking().execute(Put.of(old.key(), old.value()).withLease(old.lease()));

    soon().until(() -> stored("/vertx/live/consumers/").isEmpty());
  }

  @Test
  void aNodeFollowsAStoreWhoseRevisionHasGoneBack() throws IOException {
    try (MooringCluster store = MooringCluster.start();
        MooringClient client = connect(store);
        Nodes own = new Nodes()) {
      for (int i = 0; i < 100; i++) {
        client.blocking().put("history", "v");
      }
      Vertx vertx = own.start(MooringClusterManager.create(client));
      Vertx other = own.start(MooringClusterManager.create(client));
      vertx.eventBus().consumer("echo", message -> message.reply("here")).completion().await();
      vertx.sharedData().getLock("lock").await();

      Nodes.replaceStore(store, client);

      soon().until(() -> client.blocking().execute(Get.prefix("/vertx/live/")).count() == 3);
      // A node that waited for a revision of the old history would need 10 s for each.
      Future<Void> registered = Future.succeededFuture();
      for (int i = 0; i < 10; i++) {
        registered =
            registered.compose(x -> vertx.eventBus().consumer("new", m -> {}).completion());
      }
      soon().until(registered::succeeded);
      assertThat(other.eventBus().request("echo", "").await().body()).isEqualTo("here");
      vertx.sharedData().getLock("lock").await();
    }
  }

  @Test
  void expiredEntriesAreDeletedAndShareALease() {
    AsyncMap<Object, Object> map = map(MooringClusterManager.builder());
    JsonObject json = new JsonObject().put("n", 1);
    map.put("kept", json).await();
    for (int i = 0; i < 10; i++) {
      map.put(i, Buffer.buffer("v"), Duration.ofHours(1).toMillis()).await();
    }
    assertThat(map.size().await()).isEqualTo(11);
    assertThat(stored("/vertx/maps/").stream().map(KeyValue::lease).distinct())
        .hasSizeBetween(2, 3);

    cluster.advance(Duration.ofMinutes(65));

    assertThat(stored("/vertx/maps/")).hasSize(1);
    assertThat(map.entries().await()).isEqualTo(Map.of("kept", json));
    // The lease that the node remembers for this deadline is gone.
    map.put("again", "v", Duration.ofHours(1).toMillis()).await();
    assertThat(map.get("again").await()).isEqualTo("v");
  }

  @Test
  void whatCannotBeReadOrWrittenFailsWithItsCause() {
    ObjectInputFilter uris = ObjectInputFilter.Config.createFilter("java.net.URI");
    AsyncMap<Object, Object> lenient = map(MooringClusterManager.builder().serialFilter(uris));
    AsyncMap<Object, Object> map = map(MooringClusterManager.builder());
    lenient.put("uri", URI.create("a:b")).await();
    map.put("date", List.of(LocalDate.EPOCH)).await();
    map.put("half", "\ud800").await();
    mooring.blocking().put("/vertx/maps/map/Sforeign", "written by hand");

    assertThat(map.get("half").await()).isEqualTo("\ud800");
    assertThat(map.get("date").await()).isEqualTo(List.of(LocalDate.EPOCH));
    assertThat(lenient.get("uri").await()).isEqualTo(URI.create("a:b"));
    assertThatThrownBy(() -> map.get("uri").await())
        .hasMessageContaining("java.net.URI is not allowed");
    assertThatThrownBy(() -> map.put("k", URI.create("a:b")).await())
        .hasMessageContaining("java.net.URI is not allowed");
    assertThatThrownBy(() -> map.get("foreign").await())
        .hasMessageContaining("not written by a cluster manager");
    assertThatThrownBy(() -> map.put("k", "v", 0).await()).hasMessageContaining("at least 1 ms");
    Vertx vertx = nodes.start(MooringClusterManager.create(mooring));
    assertThatThrownBy(
            () -> vertx.eventBus().consumer("a".repeat(9000), m -> {}).completion().await())
        .hasMessageContaining("the address is too long");
  }

  @Test
  void aNodeThatMayNotWriteDoesNotStart() {
    try (MooringCluster guarded = MooringCluster.builder().user("app", "secret", "/app/").start();
        MooringClient client =
            MooringClient.builder()
                .endpoints(guarded.clientUrls().get(0).toString())
                .user("app", "secret")
                .build()) {
      assertThatThrownBy(() -> nodes.start(MooringClusterManager.create(client)))
          .hasMessageContaining("permission denied");
    }
  }

  @Test
  void aCounterIsExactWhileTheLeaderDiesAndConnectionsDrop() {
    try (MooringCluster three = MooringCluster.start(3);
        MooringClient first = connect(three);
        MooringClient second = connect(three)) {
      List<Counter> counters = new ArrayList<>();
      for (MooringClient client : List.of(first, second)) {
        counters.add(
            nodes.start(MooringClusterManager.create(client)).sharedData().getCounter("n").await());
      }
      List<Long> seen = new CopyOnWriteArrayList<>();
      List<Runnable> faults =
          List.of(three::dropConnections, () -> three.leader().kill(), three::dropConnections);
      for (Runnable fault : faults) {
        int before = seen.size();
        List<Future<Long>> calls = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
          calls.add(counters.get(i % 2).incrementAndGet().andThen(done -> seen.add(done.result())));
        }
        soon().pollInterval(Duration.ofMillis(1)).until(() -> seen.size() > before);
        fault.run();
        Future.all(calls).await();
      }
      assertThat(seen)
          .containsExactlyInAnyOrderElementsOf(LongStream.rangeClosed(1, 300).boxed().toList());
      closeNodes();
    }
  }

  private AsyncMap<Object, Object> map(MooringClusterManager.Builder builder) {
    return nodes
        .start(builder.nodeTtl(Duration.ofDays(1)).build(mooring))
        .sharedData()
        .getClusterWideMap("map")
        .await();
  }

  private static List<KeyValue> stored(String prefix) {
    return mooring.blocking().execute(Get.prefix(prefix)).keyValues();
  }
}
