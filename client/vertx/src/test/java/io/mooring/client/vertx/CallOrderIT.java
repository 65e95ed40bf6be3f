package io.mooring.client.vertx;

import static io.mooring.client.vertx.Nodes.soon;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.shareddata.SharedData;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Calls that a node makes without waiting for the ones before. */
@Timeout(300)
@Tag("gate")
class CallOrderIT {
  private static final Nodes NODES = new Nodes();

  private static MooringCluster cluster;
  private static MooringClient mooring;
  private static Vertx vertx;
  private static SharedData data;

  @BeforeAll
  static void start() {
    cluster = MooringCluster.start();
    mooring = Nodes.connect(cluster);
    vertx = NODES.start(MooringClusterManager.create(mooring));
    data = vertx.sharedData();
  }

  @AfterAll
  static void stop() {
    NODES.close();
    mooring.close();
    cluster.close();
  }

  @Test
  void aMessageToAConsumerThatIsLeavingIsSentOrFailed() {
    EventBus bus = vertx.eventBus();
    List<Future<Void>> writes = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      String address = "leaving." + i;
      MessageConsumer<Object> consumer = bus.localConsumer(address, message -> {});
      consumer.completion().await();
      Promise<Void> written = Promise.promise();
      vertx.runOnContext(nothing -> {
        consumer.unregister();
        bus.sender(address).write("x").onComplete(written);
      });
      writes.add(written.future());
    }
    soon().until(() -> writes.stream().allMatch(Future::isComplete));
  }

  @Test
  void aReadSeesTheWritesBeforeItAndNoneAfterIt() {
    AsyncMap<String, Integer> map = data.<String, Integer>getClusterWideMap("reads").await();
    Counter counter = data.getCounter("reads").await();
    List<Future<Integer>> values = new ArrayList<>();
    List<Future<Long>> counts = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      map.put("k", i);
      counter.incrementAndGet();
      for (int twice = 0; twice < 2; twice++) {
        values.add(map.get("k"));
        counts.add(counter.get());
      }
    }
    for (int i = 0; i < 40; i++) {
      assertThat(values.get(i).await()).isEqualTo(i / 2);
      assertThat(counts.get(i).await()).isEqualTo(i / 2 + 1);
    }
  }

  @Test
  void callsOnAWholeMapKeepTheirPlace() {
    AsyncMap<String, Integer> map = data.<String, Integer>getClusterWideMap("whole").await();
    for (int i = 0; i < 5; i++) {
      map.put("a", i);
      map.putIfAbsent("b" + i, i);
    }
    Future<Integer> size = map.size();
    map.clear();
    Future<Integer> cleared = map.get("a");
    map.put("c", 1);
    Future<Map<String, Integer>> entries = map.entries();
    map.remove("c");

    assertThat(size.await()).isEqualTo(6);
    assertThat(cleared.await()).isNull();
    assertThat(entries.await()).isEqualTo(Map.of("c", 1));
  }

  @Test
  void aPutThatNeedsAnotherLeaseKeepsItsPlace() {
    AsyncMap<String, String> map = data.<String, String>getClusterWideMap("lease").await();
    long ttlMs = Duration.ofDays(1000).toMillis();
    map.put("k", "first", ttlMs).await();
    long lease =
        mooring.blocking().execute(Get.prefix("/vertx/maps/lease/")).keyValues().get(0).lease();
    mooring.leases().revoke(lease).join();

    Future.all(map.put("k", "second", ttlMs), map.put("k", "third")).await();

    assertThat(map.get("k").await()).isEqualTo("third");
  }

  @Test
  void aLockIsGrantedInTheOrderOfTheRequests() {
    List<Integer> granted = new CopyOnWriteArrayList<>();
    List<Future<Lock>> requests = new CopyOnWriteArrayList<>();
    Lock held = data.getLock("turns").await();
    // These requests come while the release is under way.
    cluster.member(0).pause();
    held.release();
    for (int i = 0; i < 10; i++) {
      int number = i;
      requests.add(
          data.getLockWithTimeout("turns", 60_000)
              .andThen(lock -> {
                granted.add(number);
                lock.result().release();
              }));
    }
    cluster.member(0).resume();

    Future.all(requests).await();
    assertThat(granted).isEqualTo(IntStream.range(0, 10).boxed().toList());
  }

  @Test
  void aRequestForALockTimesOutAfterOneThatWaitsLonger() {
    Lock held = data.getLock("impatient").await();
    Future<Lock> patient = data.getLockWithTimeout("impatient", Long.MAX_VALUE);

    assertThatThrownBy(() -> data.getLockWithTimeout("impatient", 1).await())
        .hasMessage("Timed out waiting to get lock impatient");

    held.release();
    patient.await().release();
  }
}
