package io.mooring.catalogue;

import static io.mooring.catalogue.Keys.changes;
import static io.mooring.catalogue.Keys.instances;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.apply.ApplyFixture;
import io.mooring.apply.DeleteCause;
import io.mooring.apply.EventBatch;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.config.catalogue.Source;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The catalogue on a real apply driver and engine, above all where events are missing. */
class CatalogueTest {

  @TempDir Path directory;

  private final ThreadLoop caller = new ThreadLoop("caller", (where, cause) -> {});
  private ApplyFixture store;
  private Catalogue catalogue;

  @BeforeEach
  void open() throws Exception {
    store = new ApplyFixture(Files.createDirectory(directory.resolve("member")));
  }

  @AfterEach
  void close() {
    catalogue.close();
    caller.close();
    store.engine.close();
    assertThat(store.fatals).isEmpty();
  }

  private void start(long maxBytes, Supplier<View> views) {
    catalogue =
        new Catalogue(
            new Catalogue.Settings(Source.DEFAULTS, maxBytes, 0, ""),
            new MemoryAccount(64 << 20),
            views,
            () -> 0,
            "catalogue");
    catalogue.start(store.driver::addEventSink);
  }

  private void start(long maxBytes) throws Exception {
    start(maxBytes, store.driver::view);
    current();
  }

  private CatalogueView current() throws Exception {
    return catalogue
        .current(caller)
        .toCompletionStage()
        .toCompletableFuture()
        .get(30, TimeUnit.SECONDS);
  }

  private static void put(ApplyFixture into, String key, String value) {
    PutRequest.Builder put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value));
    into.add(Command.newBuilder().setPut(put).build());
  }

  private static void register(ApplyFixture into, String id) {
    put(into, "/services/pay/" + id, Keys.own("pay", "h:1", ""));
  }

  private static void delete(ApplyFixture from, String prefix) {
    KeyRange keys = KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix));
    DeleteRangeRequest.Builder delete =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFrom(keys.from()))
            .setRangeEnd(ByteString.copyFrom(keys.to()));
    from.add(Command.newBuilder().setDeleteRange(delete).build());
  }

  @Test
  void itReadsWhatIsThereAndThenFollows() throws Exception {
    register(store, "a");
    store.run();
    start(1 << 20);
    assertThat(instances(catalogue.view())).containsExactly("pay a UP");

    register(store, "b");
    delete(store, "/services/pay/a");
    store.run();

    assertThat(changes(current())).containsExactly("b >UP", "a UP>");
    assertThat(catalogue.view().revision()).isEqualTo(4);
    assertThat(catalogue.reloads()).isOne();
  }

  @Test
  void writesElsewhereWakeNobody() throws Exception {
    start(1 << 20);
    AtomicInteger published = new AtomicInteger();
    catalogue.addListener(published::incrementAndGet);

    put(store, "/servicesX", "v");
    put(store, "/", "v");
    store.run();
    current();

    assertThat(published).hasValue(0);
  }

  @Test
  void anInstalledSnapshotIsReadAndOnlyItsDifferencesAreChanges() throws Exception {
    ApplyFixture leader = new ApplyFixture(Files.createDirectory(directory.resolve("leader")));
    start(1 << 20);
    for (ApplyFixture member : List.of(store, leader)) {
      register(member, "stays");
      register(member, "leaves");
      put(member, "/services/pay/junk", "?");
      put(member, Keys.control("pay", "stays"), "{\"drain\":true}");
      member.run();
    }
    long known = current().history().end();
    delete(leader, "/services/pay/leaves");
    delete(leader, "/services/pay/junk");
    delete(leader, Source.OVERRIDES.prefix());
    register(leader, "arrives");
    leader.run();

    store.driver.replaceEngine(store.scheduler.loop("raft"), leader.engine);
    store.scheduler.runReady();
    CatalogueView view = current();
    leader.engine.close();

    assertThat(instances(view)).containsExactly("pay arrives UP", "pay stays UP");
    assertThat(view.skipped().size() + view.overrides().size()).isZero();
    assertThat(changes(view).stream().skip(known))
        .containsExactly("leaves UP>", "stays DRAINED>UP", "arrives >UP");
    assertThat(view.history().completeAfter()).isEqualTo(leader.driver.view().revision());
  }

  @Test
  void writesAndACompactionBetweenTheSlicesOfAReloadAreNotLost() throws Exception {
    for (int i = 1_000; i < 2_500; i++) {
      register(store, "i" + i);
    }
    store.run();
    CompletableFuture<Void> between = new CompletableFuture<>();
    CompletableFuture<Void> written = new CompletableFuture<>();
    AtomicInteger reads = new AtomicInteger();
    // The first call is for the revision, and the second for the first slice of /services/.
    start(
        16 << 20,
        () -> {
          if (reads.incrementAndGet() == 3) {
            between.complete(null);
            written.join();
          }
          return store.driver.view();
        });
    between.get(30, TimeUnit.SECONDS);
    delete(store, "/services/pay/i100"); // read already
    delete(store, "/services/pay/i249"); // not read yet
    register(store, "a");
    store.add(
        Command.newBuilder()
            .setCompaction(CompactionRequest.newBuilder().setRevision(1_504))
            .build());
    store.run();
    written.complete(null);

    assertThat(store.driver.view().compactRevision()).isEqualTo(1_504);
    assertThat(instances(current()))
        .hasSize(1_481)
        .contains("pay a UP", "pay i1999 UP", "pay i2000 UP")
        .doesNotContain("pay i1000 UP", "pay i2499 UP");
  }

  @Test
  void aFullQueueLosesNothing() throws Exception {
    start(64 << 10);
    put(store, "/services/pay/large", "{\"Addr\":\"h:1\"}" + " ".repeat(20_000));
    register(store, "small");
    store.run();

    assertThat(instances(current())).containsExactly("pay large UP", "pay small UP");
    assertThat(catalogue.reloads()).isEqualTo(2);
  }

  @Test
  void aLargeDeleteIsAttributedToItsUser() throws Exception {
    register(store, "a");
    for (int i = 0; i < Limits.LARGE_DELETE_KEYS; i++) {
      put(store, "/s/" + i, "");
    }
    store.run();
    start(1 << 20);

    DeleteRangeRequest.Builder delete =
        DeleteRangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("/s"))
            .setRangeEnd(ByteString.copyFromUtf8("/t"));
    store.add(Command.newBuilder().setUser("alice").setDeleteRange(delete).build());
    store.run();

    assertThat(catalogue.departureLog().upTo(current().revision()))
        .extracting(Change::cause)
        .containsExactly(new DeleteCause(DeleteCause.Kind.KEY_DELETED, "alice", ""));
    assertThat(catalogue.reloads()).isEqualTo(2);
  }

  @Test
  void deletesBeforeAndDuringAReloadKeepTheirCauses() throws Exception {
    List.of("before", "queued", "during").forEach(id -> register(store, id));
    store.run();
    AtomicBoolean pausesReload = new AtomicBoolean();
    Semaphore paused = new Semaphore(0);
    Semaphore resumed = new Semaphore(0);
    Runnable pause =
        () -> {
          paused.release();
          resumed.acquireUninterruptibly();
        };
    start(
        1 << 20,
        () -> {
          if (pausesReload.getAndSet(false)) {
            pause.run();
          }
          return store.driver.view();
        });
    current();
    AtomicBoolean pausesPublish = new AtomicBoolean(true);
    catalogue.addListener(() -> {
      if (pausesPublish.getAndSet(false)) {
        pause.run();
      }
    });

    delete(store, "/services/pay/before");
    store.run();
    assertThat(paused.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
    delete(store, "/services/pay/queued");
    put(store, "/services/pay/overflows", " ".repeat(300_000));
    store.run();
    pausesReload.set(true);
    resumed.release();
    assertThat(paused.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
    delete(store, "/services/pay/during");
    store.run();
    resumed.release();

    CatalogueView view = current();
    assertThat(catalogue.reloads()).isEqualTo(2);
    assertThat(changes(view)).containsExactly("before UP>", "queued UP>", "during UP>");
    assertThat(catalogue.departureLog().upTo(view.revision()))
        .extracting(departure -> departure.cause().kind())
        .hasSize(3)
        .containsOnly(DeleteCause.Kind.KEY_DELETED);
  }

  @Test
  void aTransactionWithoutAPurposeHasAnUnknownCause() throws Exception {
    register(store, "a");
    store.run();
    start(1 << 20);

    DeleteRangeRequest.Builder delete =
        DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("/services/pay/a"));
    TxnRequest.Builder txn =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete));
    store.add(Command.newBuilder().setUser("root").setTxn(txn).build());
    store.run();

    assertThat(catalogue.departureLog().upTo(current().revision()))
        .extracting(Change::cause)
        .containsExactly(DeleteCause.UNKNOWN);
  }

  @Test
  void aLargeDeleteIsReadOnlyIfItMayHaveFollowedKeys() throws Exception {
    start(1 << 20);
    View view = store.driver.view();
    for (String prefix : List.of("/registry/", "/s")) {
      KeyRange unlisted = KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix));
      catalogue.offer(
          new EventBatch(view.revision() - 1, view, List.of(), unlisted, DeleteCause.UNKNOWN));
      current();
    }
    assertThat(catalogue.reloads()).isEqualTo(2);
  }

  @Test
  @Tag("gate")
  void itBecomesCompleteAgainWhenThereIsMemory() throws Exception {
    start(64 << 10);
    for (int i = 0; i < 500; i++) {
      register(store, "a" + i);
    }
    register(store, "b");
    store.run();
    assertThat(current().hasIncompleteNamespace()).isTrue();
    long reloads = catalogue.reloads();

    // In parts, which the queue of events holds.
    for (int i = 499; i >= 0; i--) {
      delete(store, "/services/pay/a" + i);
      store.run();
      current();
    }

    await().until(() -> !catalogue.view().hasIncompleteNamespace());
    assertThat(instances(catalogue.view())).containsExactly("pay b UP");
    assertThat(catalogue.reloads()).as("a reload would reset all followers").isEqualTo(reloads);
  }

  @Test
  @Covers("G5")
  void oldDrainsDisplaceNoInstanceAndStillHoldWhenTheirInstanceReturns() throws Exception {
    start(1 << 20);
    for (int i = 0; i < 1_000; i++) {
      put(store, Keys.control("pay", "gone" + i), "{\"drain\":true}");
    }
    register(store, "a");
    store.run();
    assertThat(current().hasIncompleteNamespace()).isFalse();
    assertThat(current().overrides().get(Keys.bytes(Keys.control("pay", "gone0")))).isNull();

    register(store, "gone0");
    store.run();

    assertThat(instances(current())).containsExactly("pay a UP", "pay gone0 DRAINED");
    assertThat(current().bytes()).isLessThan(64 << 10);
  }

  @Test
  @Covers("G9")
  void aStartLeavesOutOnlyTheNewestInstancesOfTheLargestNamespace() throws Exception {
    // The keys of the large namespace are the older ones, and their order is against their age.
    for (int i = 999; i >= 500; i--) {
      put(store, "/namespaces/test/services/load/" + i, Keys.own("load", "h:1", ""));
    }
    for (int i = 0; i < 100; i++) {
      register(store, "i" + i);
    }
    store.run();
    start(64 << 10);
    CatalogueView view = current();

    assertThat(view.service(ServiceName.of("pay")).counts().total()).isEqualTo(100);
    assertThat(view.shares().incomplete().named()).containsExactly(Namespace.of("test"));
    Service load = view.service(new ServiceName(Namespace.of("test"), "load"));
    assertThat(load.counts().total()).isGreaterThan(50);
    assertThat(load.allInstances())
        .map(Instance::id)
        .isEqualTo(
            IntStream.range(1_000 - load.counts().total(), 1_000)
                .mapToObj(Integer::toString)
                .toList());
  }
}
