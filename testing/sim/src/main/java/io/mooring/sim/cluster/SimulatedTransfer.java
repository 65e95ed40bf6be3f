package io.mooring.sim.cluster;

import io.mooring.peer.ChunkWindow;
import io.mooring.peer.SnapshotSink;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.core.Message;
import io.mooring.simulated.SimScheduler.SimLoop;
import org.jspecify.annotations.Nullable;

/**
 * Sends a Raft snapshot from one process to another in chunks, as the {@code peer} package does.
 * The transfer resumes if its connection breaks, and fails if either process dies or the link
 * between them stays down. Unless it is canceled, it notifies the sender exactly once when it ends.
 */
final class SimulatedTransfer {

  /** The term of a snapshot that is sent for a repair instead of at Raft's request. */
  static final long REPAIR_TERM = 0;

  private static final int MAX_RESUMES = 5;
  private static final long RESUME_DELAY_NS = 500 * Settings.MS;

  private final SimulatedNetwork network;
  private final Incarnation from;
  private final long toId;
  private final long term;
  private final SnapshotSource source;
  private @Nullable Receiver to;
  private SnapshotSource.@Nullable Outgoing outgoing;
  private SnapshotSink.@Nullable Incoming incoming;
  private final ChunkWindow window = new ChunkWindow();
  private final long id;

  /** The receiver's position on the current stream. */
  private long loadedChunks;

  private int resumes;
  private boolean ended;

  /** The receiving process, which is either running Raft or repairing its member. */
  record Receiver(SimulatedMember member, SimLoop peerLoop, SnapshotSink sink) {}

  SimulatedTransfer(
      SimulatedNetwork network, Incarnation from, long toId, long term, SnapshotSource source) {
    this.network = network;
    this.from = from;
    this.toId = toId;
    this.term = term;
    this.source = source;
    this.id = from.peerLoop.nowNs() | 1;
  }

  void begin() {
    from.peerLoop.execute(
        () -> source.open(from.peerLoop).onSuccess(this::connect).onFailure(cause -> finish()));
  }

  private void connect(SnapshotSource.Outgoing snapshot) {
    SimulatedMember receiver = network.world().member(toId);
    Receiver destination = receiver == null ? null : receiver.receiver(term);
    if (ended || destination == null) {
      snapshot.close();
      finish();
      return;
    }
    outgoing = snapshot;
    to = destination;
    Message.InstallSnapshot message =
        new Message.InstallSnapshot(from.member.id, toId, term, snapshot.metadata());
    SnapshotSink.Header header =
        new SnapshotSink.Header(message, snapshot.minBytes(), id, window.rewind());
    toReceiver(destination, () -> arrive(destination, header));
  }

  private void toReceiver(Receiver destination, Runnable task) {
    network.sendOver(
        this, new SimulatedNetwork.Link(from.member.id, toId), destination.peerLoop, task);
  }

  private void toSender(Runnable task) {
    network.sendOver(this, new SimulatedNetwork.Link(toId, from.member.id), from.peerLoop, task);
  }

  private void arrive(Receiver destination, SnapshotSink.Header header) {
    SnapshotSink.Incoming accepted =
        ended ? null : destination.sink.begin(destination.peerLoop, header);
    if (accepted == null) {
      finish();
      return;
    }
    incoming = accepted;
    loadedChunks = header.firstChunk();
    if (loadedChunks > 0) {
      network.world().count("resumed transfer");
    }
    toSender(this::sendNextChunk);
  }

  private void sendNextChunk() {
    SnapshotSource.Outgoing snapshot = outgoing;
    Receiver destination = to;
    if (ended || snapshot == null || destination == null) {
      return;
    }
    byte[] unsent = window.poll();
    if (unsent != null) {
      byte[] sent = network.shouldCorruptChunk() ? corrupt(unsent) : unsent;
      toReceiver(destination, () -> receiveChunk(destination, sent));
      return;
    }
    snapshot
        .next()
        .onFailure(cause -> finish())
        .onSuccess(chunk -> {
          if (chunk == null) {
            finish(); // the receiver recognizes the last chunk, so this is an error
          } else {
            window.add(chunk);
            sendNextChunk();
          }
        });
  }

  private byte[] corrupt(byte[] chunk) {
    network.world().countFault("damaged chunk");
    byte[] corrupt = chunk.clone();
    corrupt[corrupt.length / 2] ^= 4;
    return corrupt;
  }

  private void receiveChunk(Receiver destination, byte[] chunk) {
    SnapshotSink.Incoming sink = incoming;
    if (ended || sink == null) {
      return;
    }
    sink.loadChunk(chunk)
        .onFailure(cause -> {
          source.onRejected();
          finish();
        })
        .onSuccess(last -> {
          if (ended) {
            return;
          }
          if (last) {
            destination.member.engines.incomingFlaw = from.diverged ? Flaw.DIVERGED : Flaw.NONE;
            incoming = null; // from here on, Raft decides
            sink.install()
                .onComplete(done -> {
                  boolean installed = done.succeeded() && done.result();
                  network.world().count(installed ? "installed" : "not installed");
                  toSender(this::finish);
                });
          } else {
            loadedChunks++;
            toSender(this::onAcknowledged);
          }
        });
  }

  private void onAcknowledged() {
    window.acknowledge(loadedChunks);
    sendNextChunk();
  }

  /**
   * Handles a broken connection by reconnecting after a delay. The receiver notices only the first,
   * third and fifth break.
   */
  void onConnectionBroken() {
    SnapshotSource.Outgoing snapshot = outgoing;
    if (ended || snapshot == null || !window.isResumable() || ++resumes > MAX_RESUMES) {
      finish();
      return;
    }
    if (resumes % 2 == 1) {
      suspendReceiver();
    }
    from.peerLoop.timer(RESUME_DELAY_NS, () -> connect(snapshot));
  }

  boolean isResumable() {
    return window.isResumable();
  }

  boolean isTo(long memberId) {
    return toId == memberId;
  }

  boolean isSentBy(Incarnation incarnation) {
    return from == incarnation;
  }

  boolean isFrom(SimulatedMember member) {
    return from.member == member;
  }

  void onProcessDied(SimulatedMember member) {
    if (member == from.member) {
      finish();
    } else if (to != null && member == to.member) {
      incoming = null;
      finish();
    }
  }

  /** Ends the transfer, whether it succeeded or failed, and notifies the sender. */
  void finish() {
    if (!ended) {
      cancel();
      if (term != REPAIR_TERM) {
        from.peerLoop.execute(() -> from.raft.reportSnapshotSent(toId));
      }
    }
  }

  /** Ends the transfer without notifying the sender. */
  void cancel() {
    if (ended) {
      return;
    }
    ended = true;
    network.onTransferEnded(this);
    SnapshotSource.Outgoing snapshot = outgoing;
    if (snapshot != null) {
      snapshot.close();
    }
    suspendReceiver();
  }

  private void suspendReceiver() {
    SnapshotSink.Incoming sink = incoming;
    Receiver destination = to;
    if (sink != null && destination != null) {
      destination.peerLoop.execute(sink::suspend);
    }
  }
}
