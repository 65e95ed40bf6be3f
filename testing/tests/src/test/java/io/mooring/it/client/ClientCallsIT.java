package io.mooring.it.client;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.until;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.ClientBuilder;
import io.mooring.client.ClientMetrics;
import io.mooring.client.Cluster;
import io.mooring.client.Codec;
import io.mooring.client.Compare;
import io.mooring.client.Delete;
import io.mooring.client.DeleteResult;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.Lease;
import io.mooring.client.Leases;
import io.mooring.client.Member;
import io.mooring.client.MemberStatus;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Op;
import io.mooring.client.PrefixCache;
import io.mooring.client.Put;
import io.mooring.client.PutResult;
import io.mooring.client.Session;
import io.mooring.client.Txn;
import io.mooring.client.TxnResult;
import io.mooring.client.VertxClients;
import io.mooring.client.Watch;
import io.mooring.client.WatchUpdate;
import io.mooring.client.Watcher;
import io.mooring.client.internal.Internals;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.Vertx;
import java.io.ByteArrayOutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Handler;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The client's calls against a healthy member. {@link ClientCallsEtcdIT} repeats them on etcd. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
@Tag("gate")
class ClientCallsIT {

  private MooringCluster cluster;
  private String url;
  private MooringClient client;
  private BlockingClient store;

  /** Starts the server, and returns its URL. */
  String startServer(Path directory) throws Exception {
    cluster = MooringCluster.start();
    return cluster.clientUrls().get(0).toString();
  }

  void stopServer() throws Exception {
    cluster.close();
  }

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    url = startServer(directory);
    client = builder().build();
    store = client.blocking();
  }

  @AfterAll
  void stop() throws Exception {
    if (client != null) {
      client.close();
      stopServer();
    }
  }

  private ClientBuilder builder() {
    return MooringClient.builder().endpoints(url).timeout(Waits.LIMIT);
  }

  @Test
  void storesTextBytesAndObjects() {
    long revision = store.put("/plain/ü", "größe").revision();
    KeyValue text = store.get("/plain/ü").orElseThrow();
    assertThat(text.value()).hasToString("größe");
    assertThat(List.of(text.createRevision(), text.modRevision(), text.version(), text.lease()))
        .containsExactly(revision, revision, 1L, 0L);

    Bytes binary = Bytes.of(new byte[] {(byte) 0xfe, 0, (byte) 0xff});
    store.execute(Put.of(binary, binary));
    assertThat(store.execute(Get.of(KeyRange.prefix(binary))).first().orElseThrow().value())
        .isEqualTo(binary);

    PutResult replaced = store.execute(Put.of("/plain/ü", 42L, Codec.LONG).withPrevious());
    assertThat(replaced.previous()).contains(text);
    assertThat(store.get("/plain/ü", Codec.LONG)).contains(42L);

    DeleteResult deleted = store.execute(Delete.prefix("/plain/").withPrevious());
    assertThat(deleted.deleted()).isEqualTo(1);
    assertThat(deleted.previous().get(0).value()).hasToString("42");
    assertThat(await(client.get("/plain/ü"))).isEmpty();
  }

  @Test
  void readsRangesWithOptions() {
    long first = store.put("/range/b", "1").revision();
    store.put("/range/c", "2");
    store.put("/range/a", "3");
    Get all = Get.prefix("/range/");

    assertThat(keys(all)).containsExactly("/range/a", "/range/b", "/range/c");
    assertThat(keys(all.descending(Get.Sort.CREATE_REVISION).limit(1))).containsExactly("/range/a");
    assertThat(keys(all.createdBetween(0, first + 1))).containsExactly("/range/b", "/range/c");
    assertThat(keys(all.modifiedBetween(first + 2, 0).serializable())).containsExactly("/range/a");
    assertThat(keys(all.atRevision(first))).containsExactly("/range/b");
    assertThat(store.execute(all.limit(2)).hasMore()).isTrue();
    assertThat(store.execute(all.countOnly()).count()).isEqualTo(3);
    assertThat(store.execute(all.keysOnly()).first().orElseThrow().value()).isEqualTo(Bytes.EMPTY);
    assertFails(client.execute(all.atRevision(first + 1_000_000)), Reason.INVALID_REQUEST);
  }

  private List<String> keys(Get get) {
    return store.execute(get).keyValues().stream().map(kv -> kv.key().toString()).toList();
  }

  @Test
  void runsOneBranchOfATransaction() {
    Get read = Get.key("/txn/a");
    Txn create = Txn.when(Compare.absent("/txn/a")).then(Put.of("/txn/a", "1")).otherwise(read);

    TxnResult created = store.execute(create);
    assertThat(created.succeeded()).isTrue();
    assertThatThrownBy(() -> created.result(read)).hasMessageContaining("was not executed");
    KeyValue found = store.execute(create).result(read).first().orElseThrow();
    assertThat(found.modRevision()).isEqualTo(created.revision());

    Txn inner = Txn.when(Compare.value("/txn/a").isEqualTo("2")).otherwise(read);
    TxnResult nested =
        store.execute(
            Txn.when(Compare.unchanged(found), Compare.version("/txn/a").isLessThan(2))
                .and(Compare.lease(KeyRange.prefix("/txn/")).isEqualTo(0))
                .then(inner));
    assertThat(nested.result(inner).result(read).first()).contains(found);
    assertFails(client.execute(Txn.of(Put.of("k", "1"), Put.of("k", "2"))), Reason.INVALID_REQUEST);
  }

  @Test
  void scansPagesAtOneRevision() {
    for (int batch = 0; batch < 3; batch++) {
      int base = batch * 100;
      store.execute(
          Txn.of(
              IntStream.range(base, base + 100)
                  .mapToObj(
                      i -> Put.of(String.format(Locale.ROOT, "/scan/%03d", i), "x".repeat(200)))
                  .toArray(Op<?>[]::new)));
    }
    List<String> expected = keys(Get.prefix("/scan/"));
    List<String> published = new ArrayList<>();
    CompletableFuture<Void> done = new CompletableFuture<>();
    client
        .scan(Get.prefix("/scan/").limit(299))
        .subscribe(
            new Flow.Subscriber<>() {
              private Flow.Subscription subscription;

              @Override
              public void onSubscribe(Flow.Subscription given) {
                subscription = given;
                given.request(1);
              }

              @Override
              public void onNext(KeyValue kv) {
                published.add(kv.key().toString());
                subscription.request(1);
              }

              @Override
              public void onError(Throwable error) {
                done.completeExceptionally(error);
              }

              @Override
              public void onComplete() {
                done.complete(null);
              }
            });
    await(done);
    assertThat(published).isEqualTo(expected.subList(0, 299));

    try (MooringClient small = builder().maxResponseBytes(8192).build()) {
      assertThat(assertFails(small.execute(Get.prefix("/scan/")), Reason.LIMIT_EXCEEDED))
          .hasMessageContaining("maxResponseBytes");
      var scan = small.blocking().scan(Get.prefix("/scan/")).iterator();
      List<String> scanned = new ArrayList<>(List.of(scan.next().key().toString()));
      store.execute(Delete.prefix("/scan/"));
      scan.forEachRemaining(kv -> scanned.add(kv.key().toString()));
      assertThat(scanned).hasSize(300).isEqualTo(expected);
    }
  }

  @Test
  void readsHistoryBackToTheCompaction() {
    List<Long> revisions =
        IntStream.range(0, 4).mapToObj(i -> store.put("/history", "v" + i).revision()).toList();
    assertThat(history(10)).containsExactly("v3", "v2", "v1", "v0");
    assertThat(history(2)).containsExactly("v3", "v2");

    await(client.compact(revisions.get(2)));
    assertThat(history(10)).containsExactly("v3", "v2");
    assertFails(client.execute(Get.key("/history").atRevision(revisions.get(0))), Reason.COMPACTED);

    Recorder late = new Recorder();
    client.watch(Watch.key("/history").fromRevision(revisions.get(0)), late);
    assertThat(assertFails(late.end, Reason.COMPACTED)).hasMessageContaining("" + revisions.get(2));
  }

  private List<String> history(int limit) {
    return store.history(Bytes.of("/history"), limit).stream()
        .map(kv -> kv.value().toString())
        .toList();
  }

  @Test
  void watchesFromNowFromARevisionAndFromAListing() {
    long first = store.put("/watch/a", "1").revision();
    Recorder now = new Recorder();
    Recorder replayed = new Recorder();
    Recorder listed = new Recorder();
    try (Watcher a = client.watch(Watch.prefix("/watch/").withPrevious(), now);
        Watcher b = client.watch(Watch.prefix("/watch/").fromRevision(first), replayed);
        Watcher c = client.watch(Watch.prefix("/watch/").withListing(), listed)) {
      List.of(a, b, c).forEach(watcher -> await(watcher.ready()));
      long last = store.execute(Txn.of(Put.of("/watch/b", "2"), Delete.key("/watch/a"))).revision();

      assertThat(now.await(2)).containsExactly("/watch/b=2", "-/watch/a");
      assertThat(now.events().get(1).previous().orElseThrow().value()).hasToString("1");
      assertThat(replayed.await(3)).containsExactly("/watch/a=1", "/watch/b=2", "-/watch/a");
      assertThat(listed.await(3)).isEqualTo(replayed.await(3));
      assertThat(listed.updates).extracting(WatchUpdate::isListing).containsExactly(true, false);
      until(() -> a.revision() >= last);
    }
  }

  @Test
  void deliversARevisionOfSeveralFragmentsWhole() {
    for (int i = 0; i < 4; i++) {
      store.put("/large/" + i, "x".repeat(1 << 20));
    }
    Recorder recorder = new Recorder();
    try (Watcher watcher = client.watch(Watch.prefix("/large/").withPrevious(), recorder)) {
      await(watcher.ready());
      store.execute(Delete.prefix("/large/"));
      assertThat(recorder.await(4)).hasSize(4);
      assertThat(recorder.updates).hasSize(1);
    }
    assertFails(client.put("/large/0", "x".repeat(3 << 20)), Reason.INVALID_REQUEST);
  }

  @Test
  void aRevisionThatIsTooLargeEndsOnlyItsOwnWatch() {
    String value = "x".repeat(40_000);
    Recorder plain = new Recorder();
    Recorder other = new Recorder();
    try (MooringClient small = builder().maxResponseBytes(100_000).build()) {
      Hold hold = small.blocking().acquire(small.lock("/limit/lock"));
      await(small.watch(Watch.key("/limit/other"), other).ready());
      PrefixCache<String> cache = small.cache("/limit/log/", Codec.STRING);
      await(cache.ready());
      long first = store.put("/limit/log/0", value).revision();
      IntStream.range(1, 5).forEach(i -> store.put("/limit/log/" + i, value));
      store.execute(
          Txn.of(
              Put.of("/limit/log/a", value),
              Put.of("/limit/log/b", value),
              Put.of("/limit/log/c", value)));

      small.watch(Watch.prefix("/limit/log/").fromRevision(first), plain);

      assertFails(plain.end, Reason.LIMIT_EXCEEDED);
      assertThat(plain.events()).hasSize(5);
      store.put("/limit/other", "1");
      assertThat(other.await(1)).containsExactly("/limit/other=1");
      until(() -> cache.snapshot().size() == 8);
      assertThat(hold.isHeld()).isTrue();
    }
  }

  @Test
  void aRequestThatIsTooLargeEndsOnlyItsOwnWatch() {
    Recorder large = new Recorder();
    Recorder other = new Recorder();
    try (Watcher watcher = client.watch(Watch.key("/modest"), other)) {
      await(watcher.ready());

      client.watch(Watch.key("k".repeat(3 << 20)), large);

      assertFails(large.end, Reason.INVALID_REQUEST);
      store.put("/modest", "1");
      assertThat(other.await(1)).containsExactly("/modest=1");
    }
  }

  @Test
  void aBlockedListenerHurtsNothingAndMissesNothing() {
    ClientBuilder builder = builder();
    Internals.settings(builder).maxWatchBufferBytes = 2000;
    CompletableFuture<Void> release = new CompletableFuture<>();
    try (MooringClient own = builder.build()) {
      Recorder blocked =
          new Recorder() {
            @Override
            public void onUpdate(WatchUpdate update) {
              release.join();
              super.onUpdate(update);
            }
          };
      Recorder healthy = new Recorder();
      AtomicInteger thrown = new AtomicInteger();
      await(own.watch(Watch.key("/slow"), blocked).ready());
      await(own.watch(Watch.key("/slow"), healthy).ready());
      await(
          own.watch(
                  Watch.key("/slow"),
                  update -> {
                    if (thrown.getAndAdd(update.events().size()) == 0) {
                      throw new IllegalStateException("expected by the test");
                    }
                  })
              .ready());
      Thread test = Thread.currentThread();
      for (int i = 0; i < 20; i++) {
        var _ = own.get("/slow").thenRun(() -> blockUnless(test, release));
      }
      List<String> expected = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        await(own.put("/slow", "v" + i));
        expected.add("/slow=v" + i);
      }
      assertThat(healthy.await(50)).isEqualTo(expected);
      until(() -> thrown.get() == 50);
      assertThat(Internals.transport(own).stats.watchEvents.sum()).isLessThan(120);

      release.complete(null);
      assertThat(blocked.await(50)).isEqualTo(expected);
    } finally {
      release.complete(null);
    }
  }

  /** A future that is complete already runs its callback on the caller. */
  private static void blockUnless(Thread caller, CompletableFuture<Void> release) {
    if (Thread.currentThread() != caller) {
      release.join();
    }
  }

  @Test
  void aCacheFollowsItsPrefixAndSkipsWhatItCannotDecode() {
    store.put("/cache/a", "1");
    store.put("/cache/bad", "no number");
    AtomicReference<Map<String, Long>> heard = new AtomicReference<>();
    PrefixCache<Long> cache = client.cache("/cache/", Codec.LONG);
    await(cache.ready());
    assertThat(cache.snapshot()).isEqualTo(Map.of("/cache/a", 1L));
    cache.addListener(heard::set);
    until(() -> Map.of("/cache/a", 1L).equals(heard.get()));

    long last = store.execute(Txn.of(Put.of("/cache/b", "2"), Delete.key("/cache/a"))).revision();
    until(() -> Map.of("/cache/b", 2L).equals(heard.get()));
    assertThat(cache.get("/cache/b")).contains(2L);
    assertThat(cache.revision()).isEqualTo(last);
    cache.close();
    assertThat(cache.ended()).isCompleted();
  }

  @Test
  void aCacheLogsNoValue() {
    store.put("/secret/password", "hunter2");
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    Handler handler = new StreamHandler(log, new SimpleFormatter());
    Logger logger = Logger.getLogger(PrefixCache.class.getName());
    logger.addHandler(handler);
    try (PrefixCache<Long> cache = client.cache("/secret/", Codec.LONG)) {
      await(cache.ready());
    } finally {
      logger.removeHandler(handler);
      handler.close();
    }
    assertThat(log.toString(UTF_8)).contains("/secret/password").doesNotContain("hunter2");
  }

  @Test
  void grantsRenewsAndRevokesLeases() {
    Leases leases = client.leases();
    Lease lease = await(leases.grant(Duration.ofMillis(599_001)));
    assertThat(lease.ttl()).isEqualTo(Duration.ofMinutes(10));
    store.execute(Put.of("/leased", "1").withLease(lease.id()));
    store.execute(Put.of("/leased", "2").keepLease());

    assertThat(await(leases.renew(lease.id())).remaining()).isEqualTo(lease.ttl());
    assertThat(await(leases.getWithKeys(lease.id())).orElseThrow().keys())
        .containsExactly(Bytes.of("/leased"));
    assertThat(await(leases.list())).contains(lease.id());

    await(leases.revoke(lease.id()));
    await(leases.revoke(lease.id()));
    assertThat(store.get("/leased")).isEmpty();
    assertThat(await(leases.get(lease.id()))).isEmpty();
    assertFails(leases.renew(lease.id()), Reason.NOT_FOUND);
    assertFails(client.execute(Put.of("/leased", "3").withLease(lease.id())), Reason.NOT_FOUND);
  }

  @Test
  void aSessionTakesItsKeysAlong() {
    List<Session.State> states = new CopyOnWriteArrayList<>();
    Session session = await(client.openSession(Duration.ofMinutes(10)));
    session.addListener(states::add);
    store.execute(Put.of("/session", "").withLease(session.leaseId()));
    session.close();

    assertThat(store.get("/session")).isEmpty();
    assertThat(await(session.ended())).isEqualTo(Session.State.CLOSED);
    until(() -> states.size() == 2);
    assertThat(states).containsExactly(Session.State.ACTIVE, Session.State.CLOSED);
  }

  @Test
  void writesOnceThroughAnEndedSession() {
    try (MooringClient own = builder().exactlyOncePrefix("/slots/").build()) {
      assertThat(await(own.executeOnce(Put.of("/once", "1").withPrevious())).previous()).isEmpty();
      Session first = await(own.session());
      assertThat(await(own.session())).isSameAs(first);
      assertFails(own.executeOnce(Put.of("/once", "lost").withLease(77)), Reason.NOT_FOUND);
      assertThat(first.state().isFinal()).isFalse();

      await(client.leases().revoke(first.leaseId()));
      Get read = Get.key("/once");
      Txn update = Txn.when(Compare.absent("/once")).otherwise(Put.of("/once", "2"), read);
      assertThat(await(own.executeOnce(update)).result(read).first().orElseThrow().version())
          .isEqualTo(2);
      assertThat(first.state()).isEqualTo(Session.State.LOST);
      assertThat(keys(Get.prefix("/slots/"))).hasSize(1);
    }
    assertThat(keys(Get.prefix("/slots/"))).isEmpty();
  }

  @Test
  void describesAndSavesTheCluster(@TempDir Path directory) throws Exception {
    Cluster admin = client.cluster();
    Member member = await(admin.members()).get(0);
    MemberStatus status = await(admin.status(url));
    assertThat(member.clientUrls()).containsExactly(url);
    assertThat(List.of(status.memberId(), status.leaderId())).containsOnly(member.id());
    assertThat(await(admin.status()).version()).startsWith("3.");
    assertThat(await(admin.alarms())).isEmpty();
    await(admin.defragment(url, Waits.LIMIT));
    assertFails(admin.promote(member.id() + 1), Reason.NOT_FOUND);

    Path file = directory.resolve("backup.db");
    assertThat(await(admin.saveSnapshot(file, Waits.LIMIT))).isEqualTo(Files.size(file));
    assertThat(Files.size(file) % 512).as("pages and a checksum").isEqualTo(32);
    assertThatThrownBy(() -> await(admin.saveSnapshot(file.resolve("below"), Waits.LIMIT)))
        .isInstanceOf(UncheckedIOException.class);
    assertThat(directory.toFile().list()).containsExactly("backup.db");
  }

  @Test
  void closingEndsEverythingAloud() {
    MooringClient own = builder().build();
    Recorder recorder = new Recorder();
    await(own.watch(Watch.key("/closing"), recorder).ready());
    Session session = await(own.session());
    await(own.execute(Put.of("/closing/key", "").withLease(session.leaseId())));
    own.close();

    assertFails(recorder.end, Reason.CLOSED);
    assertThat(session.state()).isEqualTo(Session.State.CLOSED);
    assertThat(store.get("/closing/key")).isEmpty();
    assertFails(own.put("/closing", ""), Reason.CLOSED);
    assertFails(own.executeOnce(Put.of("/closing", "")), Reason.CLOSED);
    assertFails(own.session(), Reason.CLOSED);
    assertFails(own.watch(Watch.key("/closing"), update -> {}).ready(), Reason.CLOSED);
    session.close();
    own.close();
  }

  @Test
  void runsOnTheApplicationsVertxAndClosesWithIt() {
    Vertx vertx = Vertx.vertx();
    MooringClient own = VertxClients.runOn(vertx, builder()).build();
    Recorder recorder = new Recorder();
    try {
      await(own.watch(Watch.key("/vertx"), recorder).ready());
      CompletableFuture<Object> onLoop = new CompletableFuture<>();
      vertx.runOnContext(nothing -> {
        var _ = onLoop.completeAsync(() -> own.blocking().put("/vertx", "0"), Runnable::run);
      });
      assertThatThrownBy(() -> await(onLoop)).hasMessageContaining("event loop");
      await(own.put("/vertx", "1"));
      assertThat(recorder.await(1)).containsExactly("/vertx=1");
    } finally {
      vertx.close().await();
    }
    assertFails(recorder.end, Reason.CLOSED);
    assertFails(own.get("/vertx"), Reason.CLOSED);
  }

  @Test
  void countsForMicrometer() {
    try (MooringClient own = builder().discoverMembers(false).build()) {
      SimpleMeterRegistry registry = new SimpleMeterRegistry();
      new ClientMetrics(own, "cluster", "main").bindTo(registry);
      await(own.put("/metrics", "1"));
      assertFails(own.execute(Put.of("/metrics/absent", "").keepValue()), Reason.NOT_FOUND);
      await(own.watch(Watch.key("/metrics"), update -> {}).ready());

      assertThat(
              registry.get("mooring.client.calls").tag("cluster", "main").functionTimer().count())
          .isEqualTo(2);
      assertThat(registry.get("mooring.client.failures").functionCounter().count()).isEqualTo(1);
      assertThat(registry.get("mooring.client.watches").gauge().value()).isEqualTo(1);
      assertThat(registry.get("mooring.client.pending").gauge().value()).isZero();
    }
  }
}
