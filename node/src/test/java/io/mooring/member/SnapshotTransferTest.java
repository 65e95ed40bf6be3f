package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.testing.Covers;
import io.mooring.apply.EventBatch;
import io.mooring.apply.EventSink;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Commands;
import io.mooring.machine.View;
import io.mooring.peer.PeerAddresses;
import io.mooring.peer.PeerCluster;
import io.mooring.peer.PeerConfig;
import io.mooring.peer.PeerMeter;
import io.mooring.peer.PeerMeter.SnapshotMeter;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.testing.Link;
import io.mooring.testing.TcpProxy;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Snapshots between members with real engines, over real connections. */
@Tag("gate")
class SnapshotTransferTest {

  @TempDir private Path directory;

  /** A receiver may write to its disk for longer than the other tests of the network wait. */
  private final PeerCluster cluster =
      new PeerCluster(
          ConfigBuilder.from(PeerCluster.QUICK)
              .with(PeerConfig::snapshotStallTimeoutNs, TimeUnit.SECONDS.toNanos(20))
              .build());

  private final List<SnapshotMember> members = new ArrayList<>();
  private final ConcurrentLinkedQueue<Throwable> unhandled = new ConcurrentLinkedQueue<>();

  @BeforeEach
  void collectUnhandledExceptions() {
    cluster.vertx.exceptionHandler(fault -> {
      if (!isKnownFaultOfVertx(fault)) {
        unhandled.add(fault);
      }
    });
  }

  /** Closing a stream that still has data to write makes Vert.x throw a NullPointerException. */
  private static boolean isKnownFaultOfVertx(Throwable fault) {
    return fault instanceof NullPointerException
        && fault.getStackTrace().length > 0
        && fault.getStackTrace()[0].getClassName().contains("VertxHttp2Stream");
  }

  @AfterEach
  void close() {
    for (SnapshotMember member : members) {
      member.close();
      assertThat(member.faults).isEmpty();
    }
    cluster.close();
    assertThat(unhandled).isEmpty();
  }

  private SnapshotMember member(long id, String engine) throws IOException {
    return member(PeerCluster.CLUSTER, id, engine);
  }

  private SnapshotMember member(long clusterId, long id, String engine) throws IOException {
    SnapshotMember created =
        new SnapshotMember(cluster.member(clusterId, id), directory.resolve("m" + id), engine);
    members.add(created);
    return created;
  }

  private void connect() {
    cluster.connect(members.stream().map(member -> member.peer).toArray(PeerCluster.Peer[]::new));
  }

  /** Returns whether a member that has installed no snapshot yet has a second engine. */
  private boolean isLoading(SnapshotMember member) {
    return Files.exists(directory.resolve("m" + member.peer.id).resolve("member/engine-2"));
  }

  @ParameterizedTest
  @CsvSource({
    "rocksdb,lmdb",
    "lmdb,rocksdb",
    "memory,lmdb",
    "lmdb,memory",
    "memory,rocksdb",
    "rocksdb,memory"
  })
  @Covers({"R24", "S15", "F11"})
  void everyEngineLoadsTheSnapshotsOfEveryOther(String from, String to) throws IOException {
    SnapshotMember one = member(1, from);
    SnapshotMember two = member(2, to);
    connect();
    one.fill(7, 400, 3_000);
    View sent = one.apply.view();
    one.sendTo(two);
    View installed = two.awaitStateOf(one);
    await().until(() -> one.ended.get() == 1);
    assertThat(two.content()).isEqualTo(one.content());
    assertThat(installed.appliedTerm()).isEqualTo(sent.appliedTerm());
    assertThat(installed.revision()).isEqualTo(sent.revision());
    assertThat(installed.compactRevision()).isEqualTo(sent.compactRevision());
    assertThat(installed.hashCheckpoint()).isEqualTo(sent.hashCheckpoint());
    assertThat(installed.membership()).isEqualTo(sent.membership());
    assertThat(installed.leases().size()).isEqualTo(1);
    // Both stay equal when they apply the same commands.
    one.apply(Commands.put("after", "v"));
    two.apply(Commands.put("after", "v"));
    assertThat(two.content()).isEqualTo(one.content());
    assertCounted(meter(one, 2).snapshotsSent);
    assertCounted(meter(two, 1).snapshotsReceived);
    assertThat(two.snapshots.meter().isInstalling()).isFalse();
    assertThat(two.snapshots.meter().savesNs.counts()).contains(1);
    assertThat(two.snapshots.meter().syncsNs.counts()).contains(1);
  }

  private static PeerMeter meter(SnapshotMember member, long other) {
    return Check.present(member.peer.network.meters().get(other), "no traffic with that member");
  }

  private static void assertCounted(SnapshotMeter meter) {
    assertThat(meter.succeeded.sum()).isEqualTo(1);
    assertThat(meter.failed.sum()).isZero();
    assertThat(meter.inFlight()).isZero();
    assertThat(meter.bytes.sum()).isPositive();
    assertThat(meter.durationsNs.counts()).contains(1);
  }

  @Test
  @Covers({"F12", "R24"})
  void aLaterSnapshotReplacesTheFirst() throws IOException {
    SnapshotMember one = member(1, "memory");
    SnapshotMember two = member(2, "memory");
    connect();
    one.fill(1, 50, 100);
    for (int round = 1; round <= 3; round++) {
      one.apply(Commands.put("round", "r" + round));
      one.sendTo(two);
      two.awaitStateOf(one);
      int expected = round;
      await().until(() -> one.ended.get() == expected);
      assertThat(two.content()).isEqualTo(one.content());
    }
    assertThat(two.directories.current()).isEqualTo("engine-4");
  }

  @Test
  @Covers("B92")
  void aDamagedSnapshotLeavesTheOldState() throws IOException {
    SnapshotMember one = member(1, "memory");
    SnapshotMember two = member(2, "lmdb");
    connect();
    one.fill(2, 300, 3_000);
    for (Damage damage : EnumSet.complementOf(EnumSet.of(Damage.STOPS))) {
      int before = one.ended.get();
      one.sendTo(two, new DamagedSource(one.source(), damage));
      await().until(() -> one.ended.get() > before);
      assertThat(two.apply.view().appliedIndex()).as("%s", damage).isZero();
      // A sender that fails looks like a broken connection; the next snapshot replaces its part.
      await().until(() -> damage == Damage.FAILS || !isLoading(two));
      await().until(() -> meter(two, 1).snapshotsReceived.inFlight() == 0);
      assertThat(two.directories.current()).isEqualTo("engine-1");
      one.cancelSends(); // otherwise the next one is delayed after this failure
    }
    one.sendTo(two);
    two.awaitStateOf(one);
    assertThat(two.content()).isEqualTo(one.content());
  }

  @ParameterizedTest
  @CsvSource({"lmdb", "rocksdb", "memory"})
  @Covers("R24")
  void aSnapshotIsResumedAfterBrokenConnections(String engine) throws IOException {
    SnapshotMember one = member(1, "memory");
    SnapshotMember two = member(2, engine);
    try (TcpProxy proxy = new TcpProxy(two.peer.url().getPort(), new Link())) {
      one.peer.network.update(new PeerAddresses(Map.of(2L, List.of(proxy.url())), Set.of()));
      one.fill(9, 300, 100_000);
      DamagedSource source = new DamagedSource(one.source(), null);
      source.beforeChunk =
          number -> {
            if (number % 100 == 0) {
              proxy.reset(route -> true);
            }
          };
      one.sendTo(two, source);
      await().until(() -> one.ended.get() == 1);
      assertThat(two.content()).isEqualTo(one.content());
      assertThat(meter(two, 1).snapshotsReceived.failed.sum()).isPositive();
      assertCounted(meter(one, 2).snapshotsSent);
      assertThat(meter(one, 2).snapshotsSent.bytes.sum() - source.bytes.get())
          .isLessThan(9_000_000);
    }
  }

  @Test
  void anEngineThatDoesNotOpenLeavesNoFiles() throws IOException {
    SnapshotMember one = member(1, "memory");
    SnapshotMember two = member(2, "memory");
    connect();
    one.fill(8, 20, 100);
    two.enginesFail = true;
    one.sendTo(two);
    await().until(() -> one.ended.get() == 1);
    Path engines = directory.resolve("m2/member");
    try (Stream<Path> files = Files.list(engines)) {
      assertThat(files.map(file -> engines.relativize(file).toString()))
          .contains("engine-1")
          .doesNotContain("engine-2");
    }
    two.enginesFail = false;
    one.sendTo(two);
    two.awaitStateOf(one);
  }

  @Test
  @Covers("R17")
  void snapshotsOfAnotherClusterOrForAnotherMemberAreRefused() throws IOException {
    SnapshotMember one = member(1, "memory");
    SnapshotMember two = member(0xC2, 2, "memory");
    connect();
    SnapshotMember three = member(3, "memory");
    one.fill(3, 20, 100);
    one.sendTo(two);
    await().until(() -> one.ended.get() == 1);
    // Member 3 has taken over the address of member 2.
    one.peer.network.update(
        new PeerAddresses(
            Map.of(1L, List.of(one.peer.url()), 2L, List.of(three.peer.url())), Set.of()));
    one.sendTo(two);
    await().until(() -> one.ended.get() == 2);
    assertThat(two.apply.view().appliedIndex()).isZero();
    assertThat(three.apply.view().appliedIndex()).isZero();
  }

  @Test
  @Covers("B92")
  void aMemberReceivesOneSnapshotAtATime() throws IOException {
    SnapshotMember one = member(1, "memory");
    SnapshotMember two = member(2, "memory");
    SnapshotMember three = member(3, "memory");
    connect();
    one.fill(4, 300, 3_000);
    three.fill(4, 200, 100);
    DamagedSource stuck = new DamagedSource(one.source(), Damage.STOPS);
    one.sendTo(two, stuck);
    await().until(() -> isLoading(two));
    three.sendTo(two);
    await().until(() -> three.ended.get() == 1);
    assertThat(two.apply.view().appliedIndex()).isZero();
    // Member 1 ends its transfer, because member 2 is removed from its table.
    one.peer.network.update(new PeerAddresses(Map.of(1L, List.of(one.peer.url())), Set.of(2L)));
    int[] refusals = {0};
    await()
        .until(() -> {
          if (three.ended.get() > refusals[0]) {
            refusals[0]++;
            three.cancelSends(); // forgets the growing delay
            three.sendTo(two);
          }
          return two.apply.view().appliedIndex() > 0;
        });
    assertThat(two.content()).isEqualTo(three.content());
    assertThat(stuck.closed).isTrue();
  }

  @Test
  @Covers("R28")
  void aSlowDiskOfTheReceiverSlowsTheSender() throws Exception {
    SnapshotMember one = member(1, "memory");
    SnapshotMember two = member(2, "memory");
    connect();
    one.fill(6, 200, 100_000); // 20 MB, and most of it remains after the compaction
    CountDownLatch disk = new CountDownLatch(1);
    two.work.execute(() -> {
      try {
        disk.await();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    });
    DamagedSource counting = new DamagedSource(one.source(), null);
    one.sendTo(two, counting);
    try {
      // The sender reads only what fits into the connection and its queues.
      await()
          .during(Duration.ofSeconds(1))
          .until(() -> counting.bytes.get(), bytes -> bytes > 0 && bytes < 5_000_000);
      assertThat(one.ended.get()).isZero();
    } finally {
      disk.countDown();
    }
    two.awaitStateOf(one);
    assertThat(counting.bytes.get()).isGreaterThan(8_000_000);
    assertThat(two.content()).isEqualTo(one.content());
  }

  @Test
  @Covers({"W1", "P15"})
  void watchHubsAreInformedOfSkippedRevisions() throws IOException {
    SnapshotMember one = member(1, "memory");
    SnapshotMember two = member(2, "memory");
    connect();
    ConcurrentLinkedQueue<EventBatch> batches = new ConcurrentLinkedQueue<>();
    two.apply.addEventSink(
        new EventSink() {
          @Override
          public boolean offer(EventBatch batch) {
            return batches.add(batch);
          }

          @Override
          public boolean wantsPrevKv() {
            return false;
          }
        });
    one.fill(5, 60, 100);
    one.sendTo(two);
    two.awaitStateOf(one);
    await().until(() -> batches.size() == 1);
    EventBatch batch = batches.element();
    assertThat(batch.fromRevision()).isEqualTo(1);
    assertThat(batch.view().revision()).isEqualTo(one.apply.view().revision());
    assertThat(batch.revisions()).isEmpty();
  }

  private enum Damage {
    /** A bit of the third chunk is flipped. */
    FLIPPED,
    /** The snapshot ends before the third chunk. */
    CUT,
    /** The second chunk comes twice. */
    TWICE,
    /** Reading the third chunk fails. */
    FAILS,
    /** The third chunk never comes. */
    STOPS,
    /** The announced size exceeds any disk. */
    HUGE
  }

  /** Passes on the chunks of another source, with at most one damage, and counts their bytes. */
  private static final class DamagedSource implements SnapshotSource {
    private final SnapshotSource whole;
    private final @Nullable Damage damage;
    private final AtomicLong bytes = new AtomicLong();
    volatile IntConsumer beforeChunk = number -> {};
    volatile boolean closed;

    DamagedSource(SnapshotSource whole, @Nullable Damage damage) {
      this.whole = whole;
      this.damage = damage;
    }

    @Override
    public Future<Outgoing> open(Loop caller) {
      return whole.open(caller).map(DamagedSnapshot::new);
    }

    private final class DamagedSnapshot implements Outgoing {
      private final Outgoing from;
      private int count;
      private byte @Nullable [] last;

      DamagedSnapshot(Outgoing from) {
        this.from = from;
      }

      @Override
      public SnapshotMetadata metadata() {
        return from.metadata();
      }

      @Override
      public long minBytes() {
        return damage == Damage.HUGE ? 1L << 60 : from.minBytes();
      }

      @Override
      public Future<byte @Nullable []> next() {
        beforeChunk.accept(++count);
        return count == 3 && damage != null ? damaged(damage) : intact();
      }

      private Future<byte @Nullable []> damaged(Damage kind) {
        return switch (kind) {
          case FLIPPED ->
              from.next()
                  .map(chunk -> {
                    chunk[chunk.length / 2] ^= 1;
                    return chunk;
                  });
          case CUT -> Future.succeededFuture(null);
          case TWICE -> Future.succeededFuture(last);
          case FAILS -> Future.failedFuture("the disk is gone");
          case STOPS -> Future.future(never -> {});
          case HUGE -> from.next();
        };
      }

      private Future<byte @Nullable []> intact() {
        return from.next()
            .onSuccess(chunk -> {
              last = chunk;
              bytes.addAndGet(chunk == null ? 0 : chunk.length);
            });
      }

      @Override
      public void close() {
        closed = true;
        from.close();
      }
    }
  }
}
