package io.mooring.it.client;

import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Codec;
import io.mooring.client.Compare;
import io.mooring.client.Discovery;
import io.mooring.client.Election;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.PrefixCache;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.client.Session;
import io.mooring.client.Txn;
import io.mooring.client.Watch;
import io.mooring.client.Watcher;
import io.mooring.client.internal.Internals;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringExtension;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The blocking form beside the futures, and the ways to close and to await an end. */
@Execution(ExecutionMode.SAME_THREAD)
@Tag("gate")
class ClientFormsIT {

  @RegisterExtension static final MooringExtension MOORING = new MooringExtension();

  private static final ServiceInstance PAY =
      ServiceInstance.builder("pay", "grpc://10.0.0.7:9000").build();

  private final ClusterMember member = MOORING.cluster().member(0);
  private final MooringClient client = Clients.builder(member).sessionTtl(Waits.LIMIT).build();
  private final BlockingClient store = client.blocking();

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void aBurstOfCallsThatFillsTheWriteBufferKeepsItsConnection() {
    store.put("/burst/0", "");
    long connections = Internals.transport(client).stats.connections.sum();

    IntStream.range(0, 5_000)
        .mapToObj(i -> client.put("/burst/" + i, ""))
        .toList()
        .forEach(Waits::get);

    assertThat(store.execute(Get.prefix("/burst/").countOnly()).count()).isEqualTo(5_000);
    assertThat(Internals.transport(client).stats.connections.sum()).isEqualTo(connections);
  }

  @Test
  void bothFormsTakeTextBytesAndCodecs() {
    Bytes key = Bytes.of(new byte[] {-1, 0});
    store.put(key, Bytes.of("a"));
    assertThat(get(client.get(key)).orElseThrow().value()).hasToString("a");
    get(client.delete(key));
    assertThat(store.get(key)).isEmpty();
    get(client.put(key, Bytes.of("b")));
    assertThat(store.get(key).orElseThrow().value()).hasToString("b");
    store.delete(key);
    assertThat(get(client.get(key))).isEmpty();

    store.put("/n", 1L, Codec.LONG);
    long second = get(client.put("/n", 2L, Codec.LONG)).revision();
    assertThat(get(client.get("/n", Codec.LONG))).contains(2L);
    assertThat(get(client.get("/absent", Codec.LONG))).isEmpty();
    assertThat(store.history("/n", 9)).hasSize(2).isEqualTo(get(client.history("/n", 9)));
    store.compact(second);
    assertThat(store.history("/n", 9)).hasSize(1);

    store.put("/n", "no number");
    assertThatThrownBy(() -> get(client.get("/n", Codec.LONG)))
        .isInstanceOf(NumberFormatException.class);
  }

  @Test
  void aValueIsComparedWithText() {
    store.put("/k", "b");
    Compare.ValueField value = Compare.value("/k");
    assertThat(List.of(value.isNotEqualTo("a"), value.isLessThan("c"), value.isGreaterThan("a")))
        .allMatch(it -> store.execute(Txn.when(it)).succeeded());
    assertThat(List.of(value.isNotEqualTo("b"), value.isLessThan("b"), value.isGreaterThan("b")))
        .noneMatch(it -> store.execute(Txn.when(it)).succeeded());
  }

  @Test
  void sessionsHoldsAndElectionsBlock() {
    assertThat(store.session()).isSameAs(get(client.session()));
    try (Session session = store.openSession(Duration.ofMinutes(5))) {
      Election election = client.election("/election").withSession(session);
      Hold leadership = store.campaign(election, "a");
      store.proclaim(election, leadership, "b");
      assertThat(store.leader(election).orElseThrow().lease()).isEqualTo(session.leaseId());
      assertThat(store.leader(election).orElseThrow().value()).hasToString("b");

      store.execute(leadership, Put.of("/k", "held"));
      leadership.close();
      assertFails(() -> store.execute(leadership, Put.of("/k", "lost")), Reason.NOT_HELD);
      assertThat(store.get("/k", Codec.STRING)).contains("held");
    }
  }

  @Test
  void theRegistryBlocks() {
    Registration registration = store.register(PAY);
    assertThat(store.discover("pay").instances()).containsExactly(PAY);

    store.update(
        registration, ServiceInstance.builder("pay", "grpc://10.0.0.7:9000").zone("z").build());
    store.setStatus(registration, Status.DOWN);
    assertThat(store.services()).containsExactly("pay");
    assertThat(store.instances("pay")).containsExactly(registration.instance()).doesNotContain(PAY);
    assertThat(store.discover("pay").instances()).isEmpty();

    assertThat(registration.ended()).isNotDone();
    get(registration.closeAsync());
    get(registration.ended());
    assertThat(store.services()).isEmpty();
  }

  @Test
  void aWatchAndACacheAreReadyWhenTheyAreReturned() {
    long revision = store.put("/k", "1").revision();
    assertThat(store.cache("/k", Codec.LONG).snapshot()).isEqualTo(Map.of("/k", 1L));
    assertThat(store.watch(Watch.key("/k"), update -> {}).revision()).isEqualTo(revision);
  }

  @Test
  void anInterruptLeavesNoWatchAndMakesAWriteUnknown() {
    Hold hold = store.acquire(client.lock("/lock"));
    eventually("the hold's watch").until(() -> watches() == 1);
    member.pause();
    Thread.currentThread().interrupt();
    try {
      assertFails(() -> store.watch(Watch.key("/k"), update -> {}), Reason.INTERRUPTED);
      assertFails(() -> store.cache("/k", Codec.LONG), Reason.INTERRUPTED);
      assertFails(() -> store.discover("pay"), Reason.INTERRUPTED);
      assertFails(() -> store.execute(hold, Get.key("/k")), Reason.INTERRUPTED);
      assertFails(() -> store.execute(hold, Put.of("/k", "")), Reason.OUTCOME_UNKNOWN);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
      member.resume();
    }
    store.get("/k");
    assertThat(watches()).isOne();
  }

  private long watches() {
    return Internals.transport(client).stats.watches.get();
  }

  @Test
  void closeAsyncWaitsForAListenerThatIsRunning() {
    Semaphore entered = new Semaphore(0);
    CompletableFuture<Void> mayReturn = new CompletableFuture<>();
    Consumer<Object> slow =
        any -> {
          entered.release();
          mayReturn.join();
        };
    Watcher watcher = client.watch(Watch.key("/k").withListing(), slow::accept);
    Discovery discovery = client.registry().discover("pay", slow::accept);
    PrefixCache<Long> cache = client.cache("/k", Codec.LONG);
    cache.addListener(slow);
    eventually("three calls").until(() -> entered.availablePermits() == 3);

    var closing = List.of(watcher.closeAsync(), discovery.closeAsync(), cache.closeAsync());
    List.of(watcher.ended(), discovery.ended(), cache.ended()).forEach(Waits::get);
    store.get("/k");
    assertThat(closing).noneMatch(CompletableFuture::isDone);

    mayReturn.complete(null);
    closing.forEach(Waits::get);
  }

  @Test
  void everythingEndsWithTheClient() {
    Watcher watcher = store.watch(Watch.key("/k"), update -> {});
    Discovery discovery = store.discover("pay");
    PrefixCache<Long> cache = store.cache("/k", Codec.LONG);
    Registration registration = store.register(PAY);
    assertThat(List.of(client.ended(), watcher.ended(), discovery.ended(), registration.ended()))
        .noneMatch(CompletableFuture::isDone);

    client.close();

    get(client.ended());
    get(registration.ended());
    List.of(watcher.ended(), discovery.ended(), cache.ended())
        .forEach(ended -> assertFails(ended, Reason.CLOSED));
    List.of(watcher.closeAsync(), discovery.closeAsync(), cache.closeAsync()).forEach(Waits::get);
  }
}
