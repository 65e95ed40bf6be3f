package io.mooring.sim.cluster;

import io.mooring.peer.ChunkWindow;
import io.mooring.peer.SnapshotSink;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.core.Message;
import org.jspecify.annotations.Nullable;

/**
 * Sends a snapshot from one process to another in chunks, as the {@code peer} package does. The
 * transmission is resumed when its connection breaks. It fails when either process dies or the link
 * between them stays broken. It reports its end to the sender exactly once, unless it is canceled.
 */
final class Transmission {

  private static final int MAX_RESUMES = 5;
  private static final long RESUME_NS = 500 * Settings.MS;

  private final Network network;
  private final Incarnation from;
  private final long toId;
  private final long term;
  private final SnapshotSource source;
  private @Nullable Incarnation to;
  private SnapshotSource.@Nullable Opened opened;
  private SnapshotSink.@Nullable Arriving arriving;
  private final ChunkWindow window = new ChunkWindow();
  private final long id;

  /** The receiver's position on the current stream. */
  private long loadedChunks;

  private int resumes;
  private boolean over;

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
    Incarnation there = receiver == null ? null : receiver.life();
    if (over || there == null || !there.serving && there.raft == null) {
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
    network.cross(this, from, there, () -> arrive(there, header));
  }

  private void arrive(Incarnation there, SnapshotSink.Header header) {
    SnapshotSink.Arriving taken = over ? null : there.states.sink().begin(there.peerLoop, header);
    if (taken == null) {
      fail();
      return;
    }
    arriving = taken;
    loadedChunks = header.firstChunk();
    if (loadedChunks > 0) {
      network.world().count("resumed transfer");
    }
    network.cross(this, there, from, this::next);
  }

  private void next() {
    SnapshotSource.Opened state = opened;
    Incarnation there = to;
    if (over || state == null || there == null) {
      return;
    }
    byte[] unsent = window.poll();
    if (unsent != null) {
      byte[] sent = network.damages() ? damaged(unsent) : unsent;
      network.cross(this, from, there, () -> take(there, sent));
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

  private void take(Incarnation there, byte[] chunk) {
    SnapshotSink.Arriving sink = arriving;
    if (over || sink == null) {
      return;
    }
    sink.chunk(chunk)
        .onFailure(cause -> fail())
        .onSuccess(
            last -> {
              if (over) {
                return;
              }
              if (last) {
                arriving = null; // from here on, consensus decides
                sink.install()
                    .onComplete(
                        done -> {
                          boolean installed = done.succeeded() && done.result();
                          network.world().count(installed ? "installed" : "not installed");
                          network.cross(this, there, from, this::fail);
                        });
              } else {
                loadedChunks++;
                network.cross(this, there, from, this::acknowledged);
              }
            });
  }

  private void acknowledged() {
    window.acknowledge(loadedChunks);
    next();
  }

  /** Opens another connection after a delay. The receiver notices only every other break. */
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

  boolean isTo(Member member) {
    return toId == member.id;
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

  /** Ends the transmission, after success as well as failure, and reports this to the sender. */
  void fail() {
    if (!over) {
      cancel();
      from.peerLoop.execute(() -> from.raft.snapshotSent(toId));
    }
  }

  /** Ends the transmission without a report to the sender. */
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
    Incarnation there = to;
    if (sink != null && there != null) {
      there.peerLoop.execute(sink::suspend);
    }
  }
}
