package io.mooring.snapshot;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.PinRegistry.Pin;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.transfer.RecordBuffer;
import io.mooring.api.storage.transfer.RecordRange;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.verify.MovingPin;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Reads several ranges of a state concurrently, and delivers their records in order.
 *
 * <p>If a store is larger than memory, most of it is on disk, and consecutive keys are scattered
 * across its files. A single thread would wait for one page at a time, whereas a disk can fetch
 * many in parallel. The receiver still needs the records in order, because its engine appends what
 * it loads.
 *
 * <pre>
 *   delivered | #### | ##.. | ###. | #... | not started
 *               ^ next      # read, and buffered on the heap
 * </pre>
 *
 * <p>A transfer may take hours, and an engine snapshot that stayed open that long would prevent the
 * engine from reusing pages. Each read therefore opens its own snapshot, under the pin that {@link
 * RecordRange} requires. The pin advances as records are delivered. Confined to the transfer loop.
 */
final class ReadAhead {

  /** The chunk size. A larger record results in a larger chunk. */
  static final int CHUNK_BYTES = 256 << 10;

  /** The target size of a range. In a 100 GB store, ranges grow to several megabytes. */
  static final long RANGE_BYTES = 1 << 20;

  private final Loop transferLoop;
  private final Executor readers;
  private final MovingPin pin;

  private final MemoryAccount memory;

  private final ArrayDeque<RecordRange> unstartedRanges;
  private final ArrayDeque<RangeRead> started = new ArrayDeque<>();
  private @Nullable Promise<@Nullable RecordBuffer> pendingRequest;

  private int readsInFlight;

  /** Why delivery has stopped, or null while it continues. */
  private @Nullable Throwable stopReason;

  /**
   * Splits a state into ranges. Reading starts with the first call to {@link #next}.
   *
   * @param readers runs tasks that wait for the disk
   * @param pin pins the state's compact revision. This object takes ownership of both the pin and
   *     {@code state}
   * @param memory accounts for the buffered records of all transfers. Each range may exceed its
   *     share by one chunk
   */
  ReadAhead(Loop transferLoop, Executor readers, Snapshot state, Pin pin, MemoryAccount memory) {
    this.transferLoop = transferLoop;
    this.readers = readers;
    this.pin = new MovingPin(pin);
    this.memory = memory;
    this.unstartedRanges = new ArrayDeque<>(RecordRange.all(state, RANGE_BYTES));
    started.add(new RangeRead(unstartedRanges.remove(), state));
  }

  /**
   * Returns the records for the next chunk. Must not be called until the previous call has
   * completed.
   *
   * @return null after the last records; fails after an engine error or a call to {@link #stop}
   */
  Future<@Nullable RecordBuffer> next() {
    if (stopReason != null) {
      return Future.failedFuture(stopReason);
    }
    Promise<@Nullable RecordBuffer> promise = transferLoop.promise();
    pendingRequest = promise;
    long neededRevision = started.isEmpty() ? 0 : started.element().range.oldestRevision();
    pin.advance(neededRevision, transferLoop.nowNs() + OutgoingSnapshot.PIN_TIMEOUT_NS);
    advance();
    return promise.future();
  }

  /** Stops reading. A read in progress releases its resources when it finishes. */
  void stop(Throwable reason) {
    if (stopReason != null) {
      return;
    }
    stopReason = reason;
    started.forEach(RangeRead::release);
    started.forEach(reading -> reading.adjustBufferedBytes(-reading.bufferedBytes));
    started.clear();
    unstartedRanges.clear();
    unpinIfIdle();
    if (pendingRequest != null) {
      pendingRequest.tryFail(reason);
    }
  }

  /**
   * Releases the pin only once no read is in flight, because a queued read still needs its
   * revisions.
   */
  private void unpinIfIdle() {
    if (stopReason != null && readsInFlight == 0) {
      pin.close();
    }
  }

  private void advance() {
    while (!started.isEmpty() && started.element().isDelivered()) {
      started.remove();
    }
    while (started.size() < SnapshotService.PARALLEL_RANGES && !unstartedRanges.isEmpty()) {
      started.add(new RangeRead(unstartedRanges.remove(), null));
    }
    Promise<@Nullable RecordBuffer> promise = pendingRequest;
    RecordBuffer records = promise == null || started.isEmpty() ? null : started.element().take();
    started.forEach(RangeRead::scheduleRead);
    if (promise != null && (records != null || started.isEmpty())) {
      pendingRequest = null;
      promise.complete(records);
    }
  }

  /** A range that has been started but not fully delivered. */
  private final class RangeRead {
    private final RecordRange range;
    private final ArrayDeque<RecordBuffer> buffered = new ArrayDeque<>();
    private long bufferedBytes;

    /**
     * The original engine snapshot, which the first range needs until that range has been read.
     * Null for all other ranges.
     */
    private @Nullable Snapshot ownedSnapshot;

    /** Whether a reader thread is using the range and its snapshot. */
    private boolean inFlight;

    private boolean complete;

    RangeRead(RecordRange range, @Nullable Snapshot ownedSnapshot) {
      this.range = range;
      this.ownedSnapshot = ownedSnapshot;
    }

    boolean isDelivered() {
      return complete && buffered.isEmpty();
    }

    @Nullable RecordBuffer take() {
      RecordBuffer records = buffered.poll();
      adjustBufferedBytes(records == null ? 0 : -records.heapBytes());
      return records;
    }

    void adjustBufferedBytes(long bytes) {
      bufferedBytes += bytes;
      memory.acquire(bytes);
    }

    private boolean hasCapacity() {
      long capacityBytes = memory.capacityBytes();
      return bufferedBytes < capacityBytes / SnapshotService.PARALLEL_RANGES
          && memory.usedBytes() < capacityBytes;
    }

    void scheduleRead() {
      if (!inFlight && !complete && (buffered.isEmpty() || hasCapacity())) {
        inFlight = true;
        readsInFlight++;
        readers.execute(this::read);
      }
    }

    /** Runs on a reader thread. */
    private void read() {
      RecordBuffer records = new RecordBuffer(CHUNK_BYTES);
      try {
        boolean last = readInto(records);
        transferLoop.execute(() -> onReadSucceeded(records, last));
      } catch (RuntimeException e) {
        if (!(e instanceof EngineException) && !pin.broken()) {
          throw e;
        }
        transferLoop.execute(() -> onReadFailed(e));
      }
    }

    private boolean readInto(RecordBuffer records) {
      if (ownedSnapshot != null) {
        return range.read(ownedSnapshot, records);
      }
      try (Snapshot snapshot = pin.engine().snapshot()) {
        return range.read(snapshot, records);
      }
    }

    private void onReadSucceeded(RecordBuffer records, boolean last) {
      complete = last;
      onReadEnded();
      if (pin.broken()) { // compaction may have removed data that belongs in these records
        stop(new CancellationException("the pin of the snapshot has expired"));
      } else if (stopReason == null) {
        buffered.add(records);
        adjustBufferedBytes(records.heapBytes());
        advance();
      }
    }

    private void onReadFailed(RuntimeException cause) {
      onReadEnded();
      stop(cause);
    }

    private void onReadEnded() {
      inFlight = false;
      readsInFlight--;
      if (complete || stopReason != null) {
        release();
      }
      unpinIfIdle();
    }

    void release() {
      if (ownedSnapshot != null && !inFlight) {
        ownedSnapshot.close();
        ownedSnapshot = null;
      }
    }
  }
}
