package io.mooring.member;

import static io.mooring.peer.PeerCluster.await;

import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.transfer.TransferWriter;
import io.mooring.apply.ApplyDriver;
import io.mooring.apply.ApplyFixture;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.machine.Commands;
import io.mooring.machine.View;
import io.mooring.member.datadir.EngineGenerations;
import io.mooring.member.datadir.Engines;
import io.mooring.peer.PeerCluster.Peer;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.CommittedBatch;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.Message;
import io.mooring.snapshot.SnapshotService;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;

/**
 * A member that sends and installs snapshots. Its engine, directories, threads and network are
 * real. It has no Raft: tests apply commands directly, and it installs each snapshot that is newer
 * than its own state.
 */
final class SnapshotMember implements AutoCloseable, SnapshotService.RaftConnector {

  private static final long TERM = 3;
  private static final long LEASE = 77;

  /** Sending to this member only provides the {@link #source}. */
  private static final long NOBODY = 0;

  final Peer peer;
  final ConcurrentLinkedQueue<String> faults = new ConcurrentLinkedQueue<>();

  /** Number of snapshots whose sending has ended, successfully or not. */
  final AtomicInteger ended = new AtomicInteger();

  final ThreadLoop applyLoop = new ThreadLoop("apply", this::fault);
  final ThreadLoop work = new ThreadLoop("transfer", this::fault);
  private final ExecutorService readers = Executors.newCachedThreadPool();
  final EngineGenerations directories;
  final ApplyDriver apply;
  final SnapshotService snapshots;

  /** Whether opening an engine fails. */
  volatile boolean enginesFail;

  private final String engineName;
  private final PinRegistry pins = new PinRegistry();
  private final AtomicReference<SnapshotSource> source = new AtomicReference<>();

  SnapshotMember(Peer peer, Path root, String engineName) throws IOException {
    this.peer = peer;
    this.engineName = engineName;
    Files.createDirectories(root.resolve("member"));
    directories = new EngineGenerations(root);
    directories.create();
    EngineListener listener = cause -> fault("engine", cause);
    MvccEngine engine = open(directories.live(), listener, 0);
    ApplyDriver.Settings settings = ApplyFixture.settings(work, Limits.LARGE_DELETE_KEYS);
    apply = new ApplyDriver(settings, applyLoop, engine, pins, view -> {}, this::fault);
    apply.start();
    snapshots =
        new SnapshotService(
            work,
            apply,
            new SnapshotService.SendSettings(
                readers,
                Limits.SNAPSHOT_SEND_RATE_BYTES,
                new MemoryAccount(64 << 20),
                memberId -> true),
            new SnapshotService.LoadSettings(
                directories, this::open, listener, directories::freeBytes, () -> 0),
            () -> {},
            this);
    peer.network.setSnapshotSink(snapshots.sink());
  }

  private MvccEngine open(Path directory, EngineListener listener, long storeBytes) {
    if (enginesFail) {
      throw new EngineException(EngineException.Kind.IO, "no engine today", null);
    }
    return Engines.find()
        .provider(engineName)
        .open(EngineConfig.of(directory, listener, pins, storeBytes));
  }

  /** Founds a cluster and writes random values, with a compaction in the middle. */
  void fill(long seed, int puts, int valueBytes) {
    Random random = new Random(seed);
    apply(Commands.found(1, 2));
    apply(Commands.grant(LEASE, 600));
    for (int i = 0; i < puts; i++) {
      byte[] value = new byte[valueBytes];
      random.nextBytes(value);
      apply(Commands.put("key" + random.nextInt(50), value, random.nextInt(4) == 0 ? LEASE : 0));
      if (i == puts / 2) {
        apply(Commands.compact(i / 2 + 2));
      }
    }
  }

  /** Applies a command as the next entry, and waits for it. */
  View apply(Command command) {
    long index = apply.view().appliedIndex() + 1;
    Entry entry = new Entry(index, TERM, Entry.Kind.COMMAND, Commands.data(command));
    apply.apply(new CommittedBatch(List.of(entry), Collections.singletonList(null)));
    return awaitApplied(index);
  }

  /** Waits until this member's state includes an entry. */
  View awaitApplied(long index) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> apply.view().appliedIndex() >= index);
    return apply.view();
  }

  /** Waits until this member has installed a snapshot of everything that another has applied. */
  View awaitStateOf(SnapshotMember other) {
    return awaitApplied(other.apply.view().appliedIndex());
  }

  /** Returns a digest of everything in the engine. */
  byte[] content() {
    try (Snapshot snapshot = apply.view().engine().snapshot()) {
      TransferWriter writer = new TransferWriter(snapshot, 1 << 16);
      for (byte[] next = writer.nextChunk(); next != null; ) {
        next = writer.nextChunk();
      }
      return writer.contentDigest();
    }
  }

  void sendTo(SnapshotMember other) {
    snapshots.send(other.peer.id, TERM);
  }

  /** Sends a snapshot that a test provides. */
  void sendTo(SnapshotMember other, SnapshotSource from) {
    send(other.peer.id, TERM, from);
  }

  /** Returns the source of this member's own snapshots. */
  SnapshotSource source() {
    snapshots.send(NOBODY, TERM);
    return Check.present(source.get(), "no snapshot was sent");
  }

  @Override
  public void send(long memberId, long term, SnapshotSource from) {
    if (memberId == NOBODY) {
      source.set(from);
    } else {
      peer.network.sendSnapshot(memberId, term, from, ended::incrementAndGet);
    }
  }

  @Override
  public void cancelSends() {
    peer.network.cancelSnapshots("it does not lead");
  }

  @Override
  public Future<Boolean> receive(Loop caller, Message.InstallSnapshot snapshot) {
    if (snapshot.metadata().last().index() <= apply.view().appliedIndex()) {
      return Future.succeededFuture(false);
    }
    return snapshots
        .load(caller, snapshot.metadata())
        .compose(loaded -> snapshots.install(caller, snapshot.metadata()))
        .map(view -> true)
        .otherwise(false);
  }

  private void fault(String where, Throwable cause) {
    faults.add(where + ": " + cause);
  }

  @Override
  public void close() {
    peer.close();
    await(apply.stop(work));
    await(snapshots.stop(applyLoop));
    work.close();
    readers.shutdown();
    applyLoop.close();
  }
}
