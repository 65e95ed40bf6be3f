package io.mooring.snapshot;

import io.mooring.api.storage.PinRegistry.Pin;
import io.mooring.api.storage.transfer.ChunkEncoder;
import io.mooring.api.storage.transfer.RecordBuffer;
import io.mooring.apply.ApplyDriver;
import io.mooring.apply.ViewSnapshot;
import io.mooring.base.MemoryAccount;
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
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads this member's state in chunks, as a Raft snapshot for another member.
 *
 * <p>{@link ReadAhead} reads the records, and a pin protects the compacted revisions that it still
 * needs. Each chunk extends the pin. If the receiver requests no chunk for {@link #PIN_TIMEOUT_NS},
 * everything is released.
 *
 * <p>All transfers share one rate limit, which leaves disk and network bandwidth for clients.
 */
final class OutgoingSnapshot implements SnapshotSource {

  /**
   * A snapshot is released if no chunk is requested for this long, which is far longer than the
   * network timeout.
   */
  static final long PIN_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(10);

  /**
   * The maximum idle time that the rate limit credits to later chunks. The credit is needed because
   * timer resolution is coarser than the time per chunk.
   */
  private static final long BURST_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The minimum charge per chunk, because even a short chunk may have required scanning thousands
   * of keys.
   */
  private static final int MIN_CHARGED_BYTES = 64 << 10;

  static final String PIN_OWNER = "transfer to a member";
  private static final String RELEASED_MESSAGE = "the snapshot was released";

  private final Loop transferLoop;
  private final Executor readers;
  private final ApplyDriver apply;
  private final long bytesPerSecond;
  private final Runnable onRejection;
  private final MemoryAccount readAheadMemory;

  /** When the rate limit allows the next chunk of any transfer. Confined to the transfer loop. */
  private long nextChunkNs;

  OutgoingSnapshot(
      Loop transferLoop,
      Executor readers,
      ApplyDriver apply,
      long bytesPerSecond,
      MemoryAccount readAheadMemory,
      Runnable onRejection) {
    this.transferLoop = transferLoop;
    this.readers = readers;
    this.apply = apply;
    this.bytesPerSecond = bytesPerSecond;
    this.readAheadMemory = readAheadMemory;
    this.onRejection = onRejection;
    this.nextChunkNs = transferLoop.nowNs();
  }

  @Override
  public void onRejected() {
    onRejection.run();
  }

  /** Charges a chunk to the rate limit, and returns how long it must wait. */
  private long chargeRateLimit(int chunkBytes) {
    long nowNs = transferLoop.nowNs();
    long waitNs = Math.max(-BURST_NS, nextChunkNs - nowNs);
    long costNs =
        TimeUnit.SECONDS.toNanos(Math.max(MIN_CHARGED_BYTES, chunkBytes)) / bytesPerSecond;
    nextChunkNs = nowNs + waitNs + costNs;
    return waitNs;
  }

  @Override
  public Future<Outgoing> open(Loop caller) {
    return open(caller, PIN_OWNER);
  }

  Future<Outgoing> open(Loop caller, String pinOwner) {
    Promise<Outgoing> promise = caller.promise();
    takeAndPinSnapshot(caller, pinOwner, promise);
    return promise.future();
  }

  private void takeAndPinSnapshot(Loop caller, String pinOwner, Promise<Outgoing> promise) {
    apply
        .takeSnapshot(transferLoop)
        .onFailure(promise::tryFail)
        .onSuccess(viewSnapshot -> pin(caller, pinOwner, viewSnapshot, promise));
  }

  private void pin(
      Loop caller, String pinOwner, ViewSnapshot viewSnapshot, Promise<Outgoing> promise) {
    View view = viewSnapshot.view();
    if (view.membership().voters().isEmpty()) {
      viewSnapshot.close();
      promise.tryFail("cluster membership is not known yet");
      return;
    }
    long oldestRevision = Math.max(1, view.compactRevision());
    Pin pin =
        apply
            .pins()
            .tryPin(view.engine(), oldestRevision, pinOwner, transferLoop.nowNs() + PIN_TIMEOUT_NS);
    if (pin == null) { // a compaction intervened, so retry
      viewSnapshot.close();
      takeAndPinSnapshot(caller, pinOwner, promise);
    } else {
      promise.tryComplete(new Reader(caller, viewSnapshot, pin));
    }
  }

  /** One transfer. Its mutable fields are confined to the transfer loop. */
  private final class Reader implements Outgoing {
    private final SnapshotMetadata metadata;
    private final long minBytes;
    private final Loop caller;

    private final ReadAhead ranges;
    private final ChunkEncoder encoder = new ChunkEncoder();
    private long deadlineNs;
    private boolean headerSent;
    private boolean endSent;
    private boolean closed;

    Reader(Loop caller, ViewSnapshot viewSnapshot, Pin pin) {
      View view = viewSnapshot.view();
      Membership members = view.membership();
      this.caller = caller;

      this.metadata =
          new SnapshotMetadata(
              new EntryId(view.appliedIndex(), view.appliedTerm()),
              new Configuration(members.voters(), List.of(), members.learners()));
      // A lower bound, because each record adds a few bytes to the data.
      this.minBytes = viewSnapshot.snapshot().state().logicalBytes();
      this.ranges =
          new ReadAhead(transferLoop, readers, viewSnapshot.snapshot(), pin, readAheadMemory);
      this.deadlineNs = transferLoop.nowNs() + PIN_TIMEOUT_NS;
      transferLoop.timer(PIN_TIMEOUT_NS, this::checkDeadline);
    }

    @Override
    public SnapshotMetadata metadata() {
      return metadata;
    }

    @Override
    public long minBytes() {
      return minBytes;
    }

    @Override
    public Future<byte @Nullable []> next() {
      Promise<byte @Nullable []> promise = caller.promise();
      transferLoop.execute(() ->
          nextChunk()
              .onSuccess(chunk -> deliver(chunk, promise))
              .onFailure(cause -> {
                release();
                promise.tryFail(cause);
              }));
      return promise.future();
    }

    private Future<byte @Nullable []> nextChunk() {
      if (closed) {
        return Future.failedFuture(RELEASED_MESSAGE);
      }
      deadlineNs = transferLoop.nowNs() + PIN_TIMEOUT_NS;

      if (!headerSent) {
        headerSent = true;
        return Future.succeededFuture(encoder.header());
      }
      return endSent ? Future.succeededFuture() : ranges.next().map(this::encode);
    }

    private byte @Nullable [] encode(@Nullable RecordBuffer records) {
      endSent = records == null;
      return records == null ? encoder.end() : encoder.chunk(records);
    }

    private void deliver(byte @Nullable [] chunk, Promise<byte @Nullable []> promise) {
      long delayNs = chunk == null ? 0 : chargeRateLimit(chunk.length);
      if (delayNs > 0) {
        transferLoop.timer(delayNs, () -> promise.tryComplete(chunk));
      } else {
        promise.tryComplete(chunk);
      }
    }

    @Override
    public void close() {
      transferLoop.execute(this::release);
    }

    private void checkDeadline() {
      long leftNs = deadlineNs - transferLoop.nowNs();
      if (leftNs <= 0) {
        release(); // the next chunk request will fail
      } else if (!closed) {
        transferLoop.timer(leftNs, this::checkDeadline);
      }
    }

    private void release() {
      if (!closed) {
        closed = true;
        ranges.stop(new CancellationException(RELEASED_MESSAGE));
      }
    }
  }
}
