package io.mooring.peer;

import static io.mooring.net.http.Http2Bytes.frame;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.testing.Covers;
import io.mooring.api.util.ReplicaIds;
import io.mooring.base.CapturedLog;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.net.http.Http2Bytes;
import io.mooring.peer.PeerCluster.Peer;
import io.mooring.peer.PeerMeter.SnapshotMeter;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.testing.Link;
import io.mooring.testing.TcpProxy;
import io.vertx.core.Future;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Streams that carry snapshots, whatever their content. */
@Tag("gate")
class SnapshotStreamTest {

  /** The delay after a failure follows the link timeout, so that one is short. */
  private PeerCluster cluster =
      new PeerCluster(
          ConfigBuilder.from(PeerCluster.STEADY)
              .with(PeerConfig::linkTimeoutNs, PeerCluster.QUICK.linkTimeoutNs())
              .build());

  private Peer one = cluster.member(1);
  private Peer two = cluster.member(2);

  @AfterEach
  void close() {
    cluster.close();
  }

  /** After a power cut of the leader, the next leader must be able to send a snapshot. */
  @Test
  void theSnapshotOfAVanishedSenderIsAbandoned() {
    useQuickTimeouts();
    StuckSink sink = receive(0);
    Link link = new Link();
    try (TcpProxy proxy = new TcpProxy(two.url().getPort(), link)) {
      connect(one, proxy.url());
      one.network.sendSnapshot(2, 3, new Endless(), () -> {});
      await().until(() -> sink.chunks.get() > 0);
      link.drop();
      await().until(() -> sink.abandoned.get() == 1);
    }
  }

  /** One chunk takes longer than either end's timeout, and every ping is queued behind it. */
  @Test
  void aSlowTransferIsNotInterrupted() {
    StuckSink sink = receive(0);
    sink.loadedChunks = 1;
    Link forth = new Link();
    try (TcpProxy proxy =
        new TcpProxy(two.url().getPort(), socket -> new TcpProxy.Route(forth, new Link()))) {
      forth.delay(bytes -> bytes / 100);
      connect(one, proxy.url());
      one.network.sendSnapshot(2, 3, new Endless(320 << 10), () -> {});
      await().until(() -> sink.chunks.get() > 0 || sink.abandoned.get() > 0);
      assertThat(sink.abandoned).hasValue(0);
      assertThat(sink.begun).hasValue(1);
      assertThat(meter(one, 2).snapshotsSent.failed.sum()).isZero();
    }
  }

  @Test
  @Covers("R39")
  void aReadReplicaYieldsToAMemberAndThenStartsOver() {
    StuckSink replicaSink = new StuckSink(0);
    Peer replica = connectReplica(1, replicaSink);
    StuckSink memberSink = receive(0);
    connect(one, two.url());
    AtomicInteger ended = new AtomicInteger();
    one.network.sendSnapshot(replica.id, 3, new Endless(), ended::incrementAndGet);
    await().until(() -> replicaSink.chunks.get() > 0);

    one.network.sendSnapshot(2, 3, new Endless(), () -> {});

    await().until(() -> memberSink.chunks.get() > 0 && replicaSink.abandoned.get() == 1);
    assertThat(replicaSink.begun).hasValue(1);
    one.network.update(new PeerAddresses(Map.of(), Set.of(2L)));
    await().until(() -> replicaSink.begun.get() == 2);
    assertThat(ended).hasValue(0);
    replica.close();
    await().until(() -> ended.get() == 1);
  }

  @Test
  @Covers("R39")
  void aMembersRetriesNeitherRestartNorWaitForTheTransfersToReplicas() {
    StuckSink memberSink = receive(2);
    connect(one, two.url());
    one.network.sendSnapshot(2, 3, new Endless(), () -> {});
    await().until(() -> memberSink.begun.get() == 1);
    List<StuckSink> replicaSinks = new ArrayList<>();
    for (int i = 0; i < SnapshotSender.MAX_CONCURRENT_TRANSFERS; i++) {
      StuckSink sink = new StuckSink(0);
      replicaSinks.add(sink);
      one.network.sendSnapshot(connectReplica(i, sink).id, 3, new Endless(), () -> {});
      await().until(() -> sink.chunks.get() > 0);
    }

    one.network.sendSnapshot(
        2, 3, new Endless(), () -> one.network.sendSnapshot(2, 3, new Endless(), () -> {}));

    await().until(() -> memberSink.chunks.get() > 0);
    assertThat(replicaSinks).extracting(sink -> sink.abandoned.get()).containsOnly(0);
  }

  private Peer connectReplica(int seed, SnapshotSink sink) {
    Peer replica = cluster.member(ReplicaIds.newId(new Random(seed)));
    replica.network.setSnapshotSink(sink);
    replica.stopListening();
    replica.network.update(new PeerAddresses(Map.of(1L, List.of(one.url())), Set.of()));
    await().until(() -> one.network.connectedForNs(replica.id) >= 0);
    return replica;
  }

  @Test
  void aSnapshotReachesAMemberThatHasMoved() {
    StuckSink sink = receive(0);
    connect(one, URI.create("http://127.0.0.1:1"));
    two.network.update(new PeerAddresses(Map.of(1L, List.of(one.url())), Set.of()));
    await().until(() -> List.of(two.url()).equals(one.network.callUrls(2)));
    one.network.sendSnapshot(2, 3, new Endless(), () -> {});
    await().until(() -> sink.chunks.get() > 0);
  }

  /** With one of these counts, the end of the stream is what fills the queue of vertx-grpc. */
  @Test
  @Covers("X22")
  void aStreamMayEndBehindAnyNumberOfUnreadFrames() throws IOException {
    receive(0);
    try (CapturedLog defects = CapturedLog.defects()) {
      for (int frames = 1; frames <= 40; frames++) {
        ByteArrayOutputStream call = new ByteArrayOutputStream();
        call.writeBytes(Http2Bytes.PREFACE);
        call.writeBytes(frame(Http2Bytes.SETTINGS, 0, 0));
        byte[] headers = Http2Bytes.headers("/internalpb.Peers/Transfer");
        call.writeBytes(frame(Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, 1, headers));
        for (int i = 0; i < frames; i++) {
          call.writeBytes(frame(Http2Bytes.DATA, 0, 1, Http2Bytes.message(new byte[0])));
        }
        call.writeBytes(frame(Http2Bytes.DATA, Http2Bytes.END_STREAM, 1));
        try (Socket socket = new Socket("127.0.0.1", two.url().getPort())) {
          socket.getOutputStream().write(call.toByteArray());
          socket.shutdownOutput();
          socket.getInputStream().readAllBytes();
        }
        assertThat(defects.take()).as("errors after %d frames", frames).isEmpty();
      }
    }
  }

  /** The receiver answers pings, so only the lack of progress shows that its disk is stuck. */
  @Test
  void theSenderGivesUpAfterATimeWithoutProgress() {
    useQuickTimeouts();
    StuckSink sink = receive(0);
    connect(one, two.url());
    AtomicInteger ended = new AtomicInteger();
    one.network.sendSnapshot(2, 3, new Endless(), ended::incrementAndGet);
    await().until(() -> ended.get() == 1);
    assertThat(sink.chunks.get()).isEqualTo(1);
    await().until(() -> sink.abandoned.get() == 1);
    SnapshotMeter sent = meter(one, 2).snapshotsSent;
    assertThat(sent.failed.sum()).isEqualTo(1);
    assertThat(sent.inFlight()).isZero();
    assertThat(sent.bytes.sum()).isPositive();
    await().until(() -> meter(two, 1).snapshotsReceived.failed.sum() == 1);
  }

  /**
   * The next leader must be able to send, and Raft no longer waits for the end of this transfer.
   */
  @Test
  void aFormerLeaderStopsSending() {
    StuckSink sink = receive(0);
    connect(one, two.url());
    AtomicInteger ended = new AtomicInteger();
    one.network.sendSnapshot(2, 3, new Endless(), ended::incrementAndGet);
    await().until(() -> sink.chunks.get() > 0);
    SnapshotMeter sent = meter(one, 2).snapshotsSent;
    assertThat(sent.inFlight()).isEqualTo(1);
    one.network.cancelSnapshots("no leader");
    await().until(() -> sink.abandoned.get() == 1);
    assertThat(sent.inFlight()).isZero();
    assertThat(sent.failed.sum()).isEqualTo(1);
    await().during(Duration.ofMillis(600)).until(() -> ended.get() == 0);
  }

  /** A member whose disk is full refuses each time; every attempt costs both ends and log lines. */
  @Test
  void repeatedRefusalsAreReportedAfterGrowingDelays() {
    receive(Integer.MAX_VALUE);
    connect(one, two.url());
    List<Long> endedNs = new CopyOnWriteArrayList<>();
    // Like Raft, request a new snapshot when the last one has ended.
    Endless source = new Endless();
    Runnable[] again = new Runnable[1];
    again[0] =
        () -> {
          endedNs.add(System.nanoTime());
          one.network.sendSnapshot(2, 3, source, again[0]);
        };
    one.network.sendSnapshot(2, 3, source, again[0]);
    await().until(() -> endedNs.size() == 4);
    one.network.cancelSnapshots("enough");
    assertThat(source.refused).as("told, so that it verifies its store").isTrue();
    long first = endedNs.get(1) - endedNs.get(0);
    long last = endedNs.get(3) - endedNs.get(2);
    // The second delay is 1 to 2 link timeouts, the fourth 4 to 8.
    assertThat(last).isGreaterThan(first);
    assertThat(last).isGreaterThan(4 * PeerCluster.QUICK.linkTimeoutNs());
  }

  @Test
  void theDelayedEndOfAFailedTransferIsNotReportedForANewerOne() {
    StuckSink sink = receive(1);
    sink.loadedChunks = Integer.MAX_VALUE;
    connect(one, two.url());
    AtomicInteger ended = new AtomicInteger();
    one.network.sendSnapshot(2, 3, new Endless(), ended::incrementAndGet);
    // The delay that follows the failure is a timer of the same loop, so it cannot come first.
    afterFailure(() -> one.network.sendSnapshot(2, 4, new Endless(), ended::incrementAndGet));
    await().until(() -> sink.chunks.get() > 0);
    await().during(Duration.ofMillis(600)).until(() -> ended.get() == 0);
    assertThat(sink.abandoned.get()).isZero();
  }

  private void afterFailure(Runnable action) {
    PeerMeter meter = one.network.meters().get(2L);
    if (meter != null && meter.snapshotsSent.failed.sum() > 0) {
      action.run();
    } else {
      one.peerLoop.timer(1_000_000, () -> afterFailure(action));
    }
  }

  @Test
  void theSenderGivesUpWhenItCannotResume() {
    useQuickTimeouts();
    StuckSink sink = receive(0);
    sink.loadedChunks = 2 * ChunkWindow.MAX_CHUNKS;
    connect(one, two.url());
    AtomicInteger ended = new AtomicInteger();
    one.network.sendSnapshot(2, 3, new Endless(), ended::incrementAndGet);
    await().until(() -> sink.chunks.get() > sink.loadedChunks);
    two.stopListening();
    await().until(() -> ended.get() == 1);
    assertThat(meter(one, 2).snapshotsSent.inFlight()).isZero();
  }

  @Test
  void aFullWindowWaitsForAnAcknowledgement() {
    ChunkWindow window = new ChunkWindow();
    byte[] chunk = new byte[(int) ChunkWindow.MAX_BYTES / 2];
    for (int i = 0; i < 2; i++) {
      assertThat(window.isFull()).isFalse();
      window.add(chunk);
      assertThat(window.poll()).isSameAs(chunk);
    }
    assertThat(window.isFull()).isTrue();
    window.acknowledge(1);
    assertThat(window.isFull()).isFalse();
    assertThat(window.rewind()).isEqualTo(1);
  }

  private void useQuickTimeouts() {
    cluster.close();
    cluster = new PeerCluster(PeerCluster.QUICK);
    one = cluster.member(1);
    two = cluster.member(2);
  }

  private static PeerMeter meter(Peer one, long of) {
    return Check.present(one.network.meters().get(of), "no traffic with that member");
  }

  /** Lets the second member receive snapshots, of which it refuses the first ones. */
  private StuckSink receive(int refused) {
    StuckSink sink = new StuckSink(refused);
    two.network.setSnapshotSink(sink);
    return sink;
  }

  private static void connect(Peer one, URI two) {
    one.network.update(new PeerAddresses(Map.of(2L, List.of(two)), Set.of()));
  }

  /** A snapshot without an end. */
  private static final class Endless implements SnapshotSource, SnapshotSource.Outgoing {
    private final int chunkBytes;
    volatile boolean refused;

    Endless() {
      this(64 << 10);
    }

    Endless(int chunkBytes) {
      this.chunkBytes = chunkBytes;
    }

    @Override
    public void onRejected() {
      refused = true;
    }

    @Override
    public Future<Outgoing> open(Loop caller) {
      return Future.succeededFuture(this);
    }

    @Override
    public SnapshotMetadata metadata() {
      return new SnapshotMetadata(new EntryId(9, 3), Configuration.of(1));
    }

    @Override
    public long minBytes() {
      return 1L << 40;
    }

    @Override
    public Future<byte @Nullable []> next() {
      return Future.succeededFuture(new byte[chunkBytes]);
    }

    @Override
    public void close() {}
  }

  /** Refuses the first snapshots; of later ones it loads a number of chunks, then hangs. */
  private static final class StuckSink implements SnapshotSink, SnapshotSink.Incoming {
    final AtomicInteger begun = new AtomicInteger();
    final AtomicInteger chunks = new AtomicInteger();
    final AtomicInteger abandoned = new AtomicInteger();
    volatile int loadedChunks;
    private final int refused;

    StuckSink(int refused) {
      this.refused = refused;
    }

    @Override
    public @Nullable Incoming begin(Loop caller, Header header) {
      return begun.incrementAndGet() > refused ? this : null;
    }

    @Override
    public Future<Boolean> loadChunk(byte[] bytes) {
      return chunks.incrementAndGet() <= loadedChunks
          ? Future.succeededFuture(false)
          : Future.future(never -> {});
    }

    @Override
    public Future<Boolean> install() {
      return Future.failedFuture("it has no end");
    }

    @Override
    public void suspend() {
      abandon();
    }

    @Override
    public void abandon() {
      abandoned.incrementAndGet();
    }
  }
}
