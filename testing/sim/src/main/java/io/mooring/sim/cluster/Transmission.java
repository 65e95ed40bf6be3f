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
final class Transmission {

  /** The term of a snapshot that is sent for a repair instead of at Raft's request. */
  static final long REPAIR_TERM = 0;

  private static final int MAX_RESUMES = 5;
  private static final long RESUME_NS = 500 * Settings.MS;

  private final Network network;
  private final Incarnation from;
  private final long toId;
  private final long term;
  private final SnapshotSource source;
  private @Nullable Receiver to;
  private SnapshotSource.@Nullable Opened opened;
  private SnapshotSink.@Nullable Arriving arriving;
  private final ChunkWindow window = new ChunkWindow();
  private final long id;

  /** The receiver's position on the current stream. */
  private long loadedChunks;

  private int resumes;
  private boolean over;

  /** The receiving process, which is either running Raft or repairing its member. */
  record Receiver(Member member, SimLoop peerLoop, SnapshotSink sink) {}

  Transmission(Network network, Incarnation from, long toId, long term, SnapshotSource source) {
    this.network = network;
    this.from = from;
    this.toId = toId;
    this.term = term;
    this.source = source;
    this.id = from.peerLoop.nowNs() | 1;
  }

  void begin() {
    from.peerLoop.execute(
        () -> source.open(from.peerLoop).onSuccess(this::connect).onFailure(cause -> fail()));
  }

  private void connect(SnapshotSource.Opened state) {
    Member receiver = network.world().member(toId);
    Receiver there = receiver == null ? null : receiver.receiver(term);
    if (over || there == null) {
      state.close();
      fail();
      return;
    }
    opened = state;
    to = there;
    Message.InstallSnapshot message =
        new Message.InstallSnapshot(from.member.id, toId, term, state.metadata());
    SnapshotSink.Header header =
        new SnapshotSink.Header(message, state.leastBytes(), id, window.rewind());
    toReceiver(there, () -> arrive(there, header));
  }

  private void toReceiver(Receiver there, Runnable task) {
    network.cross(this, new Network.Link(from.member.id, toId), there.peerLoop, task);
  }

  private void toSender(Runnable task) {
    network.cross(this, new Network.Link(toId, from.member.id), from.peerLoop, task);
  }

  private void arrive(Receiver there, SnapshotSink.Header header) {
    SnapshotSink.Arriving taken = over ? null : there.sink.begin(there.peerLoop, header);
    if (taken == null) {
      fail();
      return;
    }
    arriving = taken;
    loadedChunks = header.firstChunk();
    if (loadedChunks > 0) {
      network.world().count("resumed transfer");
    }
    toSender(this::next);
  }

  private void next() {
    SnapshotSource.Opened state = opened;
    Receiver there = to;
    if (over || state == null || there == null) {
      return;
    }
    byte[] unsent = window.poll();
    if (unsent != null) {
      byte[] sent = network.damages() ? damaged(unsent) : unsent;
      toReceiver(there, () -> take(there, sent));
      return;
    }
    state
        .next()
        .onFailure(cause -> fail())
        .onSuccess(
            chunk -> {
              if (chunk == null) {
                fail(); // the receiver recognizes the last chunk, so this is an error
              } else {
                window.add(chunk);
                next();
              }
            });
  }

  private byte[] damaged(byte[] chunk) {
    network.world().fault("damaged chunk");
    byte[] damaged = chunk.clone();
    damaged[damaged.length / 2] ^= 4;
    return damaged;
  }

  private void take(Receiver there, byte[] chunk) {
    SnapshotSink.Arriving sink = arriving;
    if (over || sink == null) {
      return;
    }
    sink.chunk(chunk)
        .onFailure(
            cause -> {
              source.refused();
              fail();
            })
        .onSuccess(
            last -> {
              if (over) {
                return;
              }
              if (last) {
                there.member.engines.incomingFlaw = from.diverged ? Flaw.DIVERGED : Flaw.NONE;
                arriving = null; // from here on, Raft decides
                sink.install()
                    .onComplete(
                        done -> {
                          boolean installed = done.succeeded() && done.result();
                          network.world().count(installed ? "installed" : "not installed");
                          toSender(this::fail);
                        });
              } else {
                loadedChunks++;
                toSender(this::acknowledged);
              }
            });
  }

  private void acknowledged() {
    window.acknowledge(loadedChunks);
    next();
  }

  /**
   * Handles a broken connection by reconnecting after a delay. The receiver notices only every
   * second break.
   */
  void broken() {
    SnapshotSource.Opened state = opened;
    if (over || state == null || !window.isResumable() || ++resumes > MAX_RESUMES) {
      fail();
      return;
    }
    if (resumes % 2 == 1) {
      suspendReceiver();
    }
    from.peerLoop.timer(RESUME_NS, () -> connect(state));
  }

  boolean isResumable() {
    return window.isResumable();
  }

  boolean isTo(long memberId) {
    return toId == memberId;
  }

  boolean isOf(Incarnation life) {
    return from == life;
  }

  boolean isFrom(Member member) {
    return from.member == member;
  }

  void died(Member member) {
    if (member == from.member) {
      fail();
    } else if (to != null && member == to.member) {
      arriving = null;
      fail();
    }
  }

  /** Ends the transfer, whether it succeeded or failed, and notifies the sender. */
  void fail() {
    if (!over) {
      cancel();
      if (term != REPAIR_TERM) {
        from.peerLoop.execute(() -> from.raft.snapshotSent(toId));
      }
    }
  }

  /** Ends the transfer without notifying the sender. */
  void cancel() {
    if (over) {
      return;
    }
    over = true;
    network.ended(this);
    SnapshotSource.Opened state = opened;
    if (state != null) {
      state.close();
    }
    suspendReceiver();
  }

  private void suspendReceiver() {
    SnapshotSink.Arriving sink = arriving;
    Receiver there = to;
    if (sink != null && there != null) {
      there.peerLoop.execute(sink::suspend);
    }
  }
}
