package io.mooring.snapshot;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.transfer.TransferWriter;
import io.mooring.apply.ApplyDriver;
import io.mooring.apply.ViewSnapshot;
import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Membership;
import io.mooring.machine.View;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.SnapshotMetadata;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads this member's state in chunks, for another member.
 *
 * <p>A transfer may take hours, but an engine snapshot that stays open for so long would keep the
 * engine from reusing its pages. The reader therefore replaces its engine snapshot every {@link
 * #ENGINE_SNAPSHOT_NS}. A pin keeps the compacted revisions that it still has to read. Each chunk
 * extends the pin; when the receiver takes no chunk for {@link #PIN_NS}, everything is released.
 *
 * <p>All transfers together read at a limited rate, which leaves disk and network to the clients.
 */
final class OutgoingSnapshot implements SnapshotSource {

  /** Size of a chunk; a longer record makes a longer chunk. */
  static final int CHUNK_BYTES = 64 << 10;

  /** Time after which an engine snapshot is replaced by a new one. */
  private static final long ENGINE_SNAPSHOT_NS = TimeUnit.SECONDS.toNanos(5);

  /**
   * Time without a request for a chunk after which the snapshot is released. Far above the time
   * after which the network gives up.
   */
  static final long PIN_NS = TimeUnit.MINUTES.toNanos(10);

  /** Unused time that later chunks may make up for; timers are coarser than one chunk. */
  private static final long BURST_NS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final String OWNER = "transfer to a member";

  private final Loop work;
  private final ApplyDriver apply;
  private volatile long bytesPerSecond = Limits.SNAPSHOT_SEND_RATE_BYTES;

  /** When the rate allows the next chunk of any transfer. The transfer loop's. */
  private long nextChunkNs;

  OutgoingSnapshot(Loop work, ApplyDriver apply) {
    this.work = work;
    this.apply = apply;
    this.nextChunkNs = work.nowNs();
  }

  /** See {@link SnapshotService#limitSendRate}. */
  void limitRate(long newBytesPerSecond) {
    bytesPerSecond = newBytesPerSecond;
  }

  /**
   * Charges a chunk to the rate, and returns how long it must wait. A short chunk counts as a whole
   * one, since it may have passed thousands of keys.
   */
  private long delayNs(int chunkBytes) {
    long nowNs = work.nowNs();
    long waitNs = Math.max(-BURST_NS, nextChunkNs - nowNs);
    long costNs = TimeUnit.SECONDS.toNanos(Math.max(CHUNK_BYTES, chunkBytes)) / bytesPerSecond;
    nextChunkNs = nowNs + waitNs + costNs;
    return waitNs;
  }

  @Override
  public Future<Opened> open(Loop caller) {
    Promise<Opened> promise = caller.promise();
    apply
        .freeze(work)
        .onFailure(promise::tryFail)
        .onSuccess(
            frozen -> {
              Membership members = frozen.view().membership();
              if (members.voters().isEmpty()) {
                frozen.close();
                promise.tryFail("this member does not know its cluster yet");
              } else {
                promise.tryComplete(new Reader(caller, frozen, members));
              }
            });
    return promise.future();
  }

  /** One transfer. Its mutable fields are confined to the transfer loop. */
  private final class Reader implements Opened {
    private final SnapshotMetadata metadata;
    private final long leastBytes;
    private final Loop caller;
    private final MvccEngine engine;
    private final TransferWriter writer;
    private final PinRegistry.@Nullable Pin pin;
    private long deadlineNs;
    private Snapshot snapshot;
    private boolean closed;

    Reader(Loop caller, ViewSnapshot frozen, Membership members) {
      View view = frozen.view();
      this.caller = caller;
      this.engine = view.engine();
      this.snapshot = frozen.snapshot();
      this.writer = new TransferWriter(snapshot);
      this.deadlineNs = work.nowNs() + PIN_NS;
      // Null when a compaction came in between; then the first engine snapshot is used to the end.
      long oldestRevision = Math.max(1, view.compactRevision());
      this.pin = apply.pins().tryPin(engine, oldestRevision, OWNER, deadlineNs);
      this.metadata =
          new SnapshotMetadata(
              new EntryId(view.appliedIndex(), view.appliedTerm()),
              new Configuration(members.voters(), List.of(), members.learners()));
      // All data is sent, and a few bytes more with each record.
      this.leastBytes = snapshot.state().logicalBytes();
      scheduleRenewal();
    }

    @Override
    public SnapshotMetadata metadata() {
      return metadata;
    }

    @Override
    public long leastBytes() {
      return leastBytes;
    }

    @Override
    public Future<byte @Nullable []> next() {
      Promise<byte @Nullable []> promise = caller.promise();
      work.execute(
          () -> {
            if (closed) {
              promise.tryFail("the snapshot was released");
              return;
            }
            deadlineNs = work.nowNs() + PIN_NS;
            if (pin != null) {
              pin.extend(deadlineNs);
            }
            try {
              byte[] chunk = writer.nextChunk(CHUNK_BYTES);
              long delayNs = chunk == null ? 0 : delayNs(chunk.length);
              if (delayNs > 0) {
                work.timer(delayNs, () -> promise.tryComplete(chunk));
              } else {
                promise.tryComplete(chunk);
              }
            } catch (EngineException e) {
              release();
              promise.tryFail(e);
            }
          });
      return promise.future();
    }

    @Override
    public void close() {
      work.execute(this::release);
    }

    private void scheduleRenewal() {
      work.timer(ENGINE_SNAPSHOT_NS, this::renewEngineSnapshot);
    }

    private void renewEngineSnapshot() {
      if (closed) {
        return;
      }
      if (work.nowNs() - deadlineNs >= 0 || (pin != null && pin.broken())) {
        release(); // the next chunk fails
        return;
      }
      if (pin != null && writer.canContinue()) {
        try {
          Snapshot fresh = engine.snapshot();
          writer.continueOn(fresh);
          snapshot.close();
          snapshot = fresh;
        } catch (EngineException e) {
          release();
          return;
        }
      }
      scheduleRenewal();
    }

    private void release() {
      if (!closed) {
        closed = true;
        writer.close();
        snapshot.close();
        if (pin != null) {
          pin.close();
        }
      }
    }
  }
}
