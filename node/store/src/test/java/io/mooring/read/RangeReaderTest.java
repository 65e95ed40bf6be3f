package io.mooring.read;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Peek;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.WriteBatch;
import io.mooring.base.ChunkPool;
import io.mooring.base.MemoryAccount;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.CredentialMask;
import io.mooring.machine.mvcc.RangeQuery;
import io.mooring.simulated.SimScheduler;
import io.mooring.storage.memory.MemoryEngineProvider;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads of an engine that may wait for a disk. The test runs the tasks of the reader threads. */
class RangeReaderTest {

  private static final int KEYS = 5_000;

  private final SimScheduler scheduler = new SimScheduler(1);
  private final PinRegistry pins = new PinRegistry();
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private boolean cold;

  /** Returns a view of an engine that seems to have its data on a disk. */
  private View onDisk(MvccEngine engine) {
    return View.of(
        (MvccEngine)
            Proxy.newProxyInstance(
                MvccEngine.class.getClassLoader(),
                new Class<?>[] {MvccEngine.class},
                (proxy, method, arguments) ->
                    switch (method.getName()) {
                      case "heapResident" -> false;
                      case "base" -> proxy;
                      case "isCold" -> cold;
                      case "peek" -> Peek.UNKNOWN;
                      default -> method.invoke(engine, arguments);
                    }));
  }

  private static void fill(MvccEngine engine) {
    WriteBatch batch = engine.begin();
    for (int i = 0; i < KEYS; i++) {
      byte[] key =
          String.format(Locale.ROOT, "k%04d", i).getBytes(java.nio.charset.StandardCharsets.UTF_8);
      batch.put(new Revision(2, i), key, 2, 1, 0, new byte[0]);
    }
    batch.commit(1, 1, 2, -1);
  }

  private static RangeQuery range(String from, String to) {
    return RangeQuery.of(
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(from))
            .setRangeEnd(ByteString.copyFromUtf8(to))
            .build());
  }

  private static long count(Future<ReplyBuffer> reply) throws Exception {
    return RangeResponse.parseFrom(reply.result().bytes().toByteArray()).getCount();
  }

  /** All three are requested at once, and share a task until the first one turns out to be long. */
  @Test
  void aLongRangeDoesNotHoldUpTheReadsBesideIt(@TempDir Path directory) throws Exception {
    try (MvccEngine engine = open(directory)) {
      fill(engine);
      View view = onDisk(engine);
      RangeReader reader = reader(view);
      Future<ReplyBuffer> all =
          reader.read(range("k", "l"), 0, view, Long.MAX_VALUE, ClientIdentity.MEMBER);
      Future<ReplyBuffer> few =
          reader.read(range("k0010", "k0020"), 0, view, Long.MAX_VALUE, ClientIdentity.MEMBER);
      Future<ReplyBuffer> one =
          reader.read(range("k0010", ""), 0, view, Long.MAX_VALUE, ClientIdentity.MEMBER);
      scheduler.runReady();
      assertThat(tasks).hasSize(1);

      tasks.remove().run();
      scheduler.runReady();
      assertThat(count(all)).isEqualTo(KEYS);
      assertThat(few.isComplete()).as("in a task of its own").isFalse();
      assertThat(tasks).hasSize(1);

      tasks.remove().run();
      scheduler.runReady();
      assertThat(count(few)).isEqualTo(10);
      assertThat(count(one)).isEqualTo(1);
      assertThat(tasks).isEmpty();
    }
  }

  @Test
  void keysThatComeFromTheDiskAreReadByManyTasksAtOnce(@TempDir Path directory) throws Exception {
    try (MvccEngine engine = open(directory)) {
      fill(engine);
      View view = onDisk(engine);
      cold = true;
      RangeReader reader = reader(view);
      List<Future<ReplyBuffer>> replies = new ArrayList<>();
      for (int i = 0; i < 42; i++) {
        replies.add(
            reader.read(
                range(String.format(Locale.ROOT, "k%04d", i), ""),
                0,
                view,
                Long.MAX_VALUE,
                ClientIdentity.MEMBER));
      }
      Future<ReplyBuffer> few =
          reader.read(range("k0010", "k0020"), 0, view, Long.MAX_VALUE, ClientIdentity.MEMBER);
      scheduler.runReady();

      assertThat(tasks).as("six for the keys, one for the range").hasSize(7);
      tasks.removeLast().run();
      scheduler.runReady();
      assertThat(count(few)).as("a range stays with the readers").isEqualTo(10);
      assertThat(replies).noneMatch(Future::isComplete);

      List.copyOf(tasks).forEach(Runnable::run);
      scheduler.runReady();
      assertThat(tasks).as("they are not divided again").hasSize(6);
      for (Future<ReplyBuffer> reply : replies) {
        assertThat(count(reply)).isEqualTo(1);
      }
    }
  }

  /** The budget counts the size of a reply, so that must be near the memory that it takes. */
  @Test
  void theReplyToManySmallRangesTakesLittleMemory(@TempDir Path directory) throws Exception {
    try (MvccEngine engine = open(directory)) {
      fill(engine);
      View view = onDisk(engine);
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = 0; i < 128; i++) {
        RangeRequest.Builder range =
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k0000"))
                .setRangeEnd(ByteString.copyFromUtf8("k0100"));
        txn.addSuccess(RequestOp.newBuilder().setRequestRange(range));
      }
      Future<ReplyBuffer> reply =
          reader(view)
              .read(txn.build(), CredentialMask.NONE, view, Long.MAX_VALUE, ClientIdentity.MEMBER);
      tasks.remove().run();
      scheduler.runReady();
      WireBuffer bytes = reply.result().bytes();
      assertThat(TxnResponse.parseFrom(bytes.toByteArray()).getResponsesList())
          .hasSize(128)
          .allMatch(response -> response.getResponseRange().getKvsCount() == 100);
      assertThat(bytes.chunks().stream().mapToLong(ByteBuffer::capacity).sum())
          .isLessThan(2L * WireBuffer.CHUNK_BYTES);
    }
  }

  @ParameterizedTest
  @CsvSource({"true, ''", "true, o", "false, ''", "false, o"})
  void aReadThatCompactionOvertakesIsRepeatedUnlessItNamesTheRevision(
      boolean heapResident, String rangeEnd, @TempDir Path directory) throws Exception {
    try (MvccEngine engine = open(directory)) {
      putAndCompact(engine, 'm', 2);
      View old = heapResident ? View.of(engine) : onDisk(engine);
      putAndCompact(engine, 'n', 3);
      RangeReader reader = reader(onDisk(engine));

      Future<ReplyBuffer> newest =
          reader.read(range("n", rangeEnd), 0, old, Long.MAX_VALUE, ClientIdentity.MEMBER);
      Future<ReplyBuffer> named =
          reader.read(range("n", rangeEnd), 2, old, Long.MAX_VALUE, ClientIdentity.MEMBER);
      runAllTasks();

      RangeResponse response = RangeResponse.parseFrom(newest.result().bytes().toByteArray());
      assertThat(response.getHeader().getRevision()).isEqualTo(3);
      assertThat(response.getCount()).isEqualTo(1);
      assertThat(named.cause()).hasMessage(EtcdError.COMPACTED.text());
    }
  }

  @Test
  void aTransactionThatCompactionOvertakesIsRepeated(@TempDir Path directory) throws Exception {
    try (MvccEngine engine = open(directory)) {
      putAndCompact(engine, 'm', 2);
      View old = onDisk(engine);
      putAndCompact(engine, 'n', 3);
      RangeRequest.Builder get = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("n"));
      TxnRequest txn =
          TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(get)).build();

      Future<ReplyBuffer> reply =
          reader(onDisk(engine))
              .read(txn, CredentialMask.NONE, old, Long.MAX_VALUE, ClientIdentity.MEMBER);
      runAllTasks();

      TxnResponse response = TxnResponse.parseFrom(reply.result().bytes().toByteArray());
      assertThat(response.getHeader().getRevision()).isEqualTo(3);
      assertThat(response.getResponses(0).getResponseRange().getCount()).isEqualTo(1);
    }
  }

  @Test
  void aStreamThatCompactionOvertakesPinsTheNewestRevision(@TempDir Path directory) {
    try (MvccEngine engine = open(directory)) {
      putAndCompact(engine, 'm', 2);
      View old = View.of(engine);
      putAndCompact(engine, 'n', 3);
      RangeReader reader = reader(View.of(engine));

      Future<StreamedRange> newest =
          reader.stream(range("a", "z"), 0, old, 1_000, ClientIdentity.MEMBER);
      Future<StreamedRange> named =
          reader.stream(range("a", "z"), 2, old, 1_000, ClientIdentity.MEMBER);

      assertThat(named.cause()).hasMessage(EtcdError.COMPACTED.text());
      assertThat(pins.lowest()).isEqualTo(3);
      newest.result().close();
      assertThat(pins.count()).isZero();
    }
  }

  private static void putAndCompact(MvccEngine engine, char key, long revision) {
    WriteBatch batch = engine.begin();
    batch.put(new Revision(revision, 0), new byte[] {(byte) key}, revision, 1, 0, new byte[0]);
    batch.commit(revision, 1, revision, revision);
  }

  private void runAllTasks() {
    scheduler.runReady();
    while (!tasks.isEmpty()) {
      tasks.remove().run();
      scheduler.runReady();
    }
  }

  private MvccEngine open(Path directory) {
    return new MemoryEngineProvider()
        .open(
            EngineConfig.of(
                    directory,
                    cause -> {
                      throw cause;
                    },
                    pins)
                .withSyncs(false));
  }

  private RangeReader reader(View view) {
    return new RangeReader(
        scheduler.loop("client"),
        tasks::add,
        new MemoryAccount(1 << 20),
        new ChunkPool(1 << 20),
        new HeaderWriter(1, 2, () -> 1),
        () -> view,
        pins);
  }
}
