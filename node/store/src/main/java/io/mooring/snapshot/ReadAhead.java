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
 * Reads several ranges of a state at the same time, and delivers their records in order.
 *
 * <p>Most of a store that is larger than the memory is on the disk, and keys that follow each other
 * lie anywhere in its files. One thread would wait for one page after the other, while a disk can
 * fetch many at once. The receiver still needs the order, since its engine appends what it loads.
 *
 * <pre>
 *   delivered | #### | ##.. | ###. | #... | not begun
 *               ^ next      # read, and waiting in the heap
 * </pre>
 *
 * <p>A transfer may take hours, but an engine snapshot that stays open for so long would keep the
 * engine from reusing its pages. Each read therefore opens one of its own, under the pin that
 * {@link RecordRange} demands. The pin follows the delivery. Confined to the transfer loop.
 */
final class ReadAhead {

  /** Size of a chunk; a longer record makes a longer chunk. */
  static final int CHUNK_BYTES = 256 << 10;

  /** Size at which a range should end. A store of 100 GB has ranges of some megabytes. */
  static final long RANGE_BYTES = 1 << 20;

  private final Loop work;
  private final Executor readers;
  private final MovingPin pin;

  private final MemoryAccount memory;

  private final ArrayDeque<RecordRange> notBegun;
  private final ArrayDeque<Reading> begun = new ArrayDeque<>();
  private @Nullable Promise<@Nullable RecordBuffer> wanted;

  private int readsInFlight;

  /** Why nothing is delivered any more. */
  private @Nullable Throwable ended;

  /**
   * Divides a state; reading begins with the first call of {@link #next}.
   *
   * @param readers runs tasks that wait for the disk
   * @param pin holds the compact revision of the state; both belong to this object from now on
   * @param memory counts the records that wait, in all transfers; each range may exceed its part by
   *     one chunk
   */
  ReadAhead(Loop work, Executor readers, Snapshot state, Pin pin, MemoryAccount memory) {
    this.work = work;
    this.readers = readers;
    this.pin = new MovingPin(pin);
    this.memory = memory;
    this.notBegun = new ArrayDeque<>(RecordRange.all(state, RANGE_BYTES));
    begun.add(new Reading(notBegun.remove(), state));
  }

  /**
   * Delivers the records of the next chunk. To be called when the call before has completed.
   *
   * @return null after the last records; fails after a fault of the engine, and after {@link #end}
   */
  Future<@Nullable RecordBuffer> next() {
    if (ended != null) {
      return Future.failedFuture(ended);
    }
    Promise<@Nullable RecordBuffer> promise = work.promise();
    wanted = promise;
    long neededRevision = begun.isEmpty() ? 0 : begun.element().range.oldestRevision();
    pin.advance(neededRevision, work.nowNs() + OutgoingSnapshot.PIN_NS);
    advance();
    return promise.future();
  }

  /** Stops reading. What a read in progress uses is released when it has finished. */
  void end(Throwable reason) {
    if (ended != null) {
      return;
    }
    ended = reason;
    begun.forEach(Reading::release);
    begun.forEach(reading -> reading.count(-reading.waitingBytes));
    begun.clear();
    notBegun.clear();
    unpinIfIdle();
    if (wanted != null) {
      wanted.tryFail(reason);
    }
  }

  /** A read that is queued must still find its revisions. */
  private void unpinIfIdle() {
    if (ended != null && readsInFlight == 0) {
      pin.close();
    }
  }

  private void advance() {
    while (!begun.isEmpty() && begun.element().isDelivered()) {
      begun.remove();
    }
    while (begun.size() < SnapshotService.PARALLEL_RANGES && !notBegun.isEmpty()) {
      begun.add(new Reading(notBegun.remove(), null));
    }
    Promise<@Nullable RecordBuffer> promise = wanted;
    RecordBuffer records = promise == null || begun.isEmpty() ? null : begun.element().take();
    begun.forEach(Reading::readOn);
    if (promise != null && (records != null || begun.isEmpty())) {
      wanted = null;
      promise.complete(records);
    }
  }

  /** A range that has been begun and not delivered completely. */
  private final class Reading {
    private final RecordRange range;
    private final ArrayDeque<RecordBuffer> waiting = new ArrayDeque<>();
    private long waitingBytes;

    /** The snapshot that the first range needs, until it has been read. */
    private @Nullable Snapshot own;

    /** Whether a reader thread uses the range and its snapshot. */
    private boolean inFlight;

    private boolean complete;

    Reading(RecordRange range, @Nullable Snapshot own) {
      this.range = range;
      this.own = own;
    }

    boolean isDelivered() {
      return complete && waiting.isEmpty();
    }

    @Nullable RecordBuffer take() {
      RecordBuffer records = waiting.poll();
      count(records == null ? 0 : -records.heapBytes());
      return records;
    }

    void count(long bytes) {
      waitingBytes += bytes;
      memory.acquire(bytes);
    }

    private boolean hasCapacity() {
      long capacityBytes = memory.capacityBytes();
      return waitingBytes < capacityBytes / SnapshotService.PARALLEL_RANGES
          && memory.usedBytes() < capacityBytes;
    }

    void readOn() {
      if (!inFlight && !complete && (waiting.isEmpty() || hasCapacity())) {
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
        work.execute(() -> finished(records, last));
      } catch (RuntimeException e) {
        if (!(e instanceof EngineException) && !pin.broken()) {
          throw e;
        }
        work.execute(() -> failed(e));
      }
    }

    private boolean readInto(RecordBuffer records) {
      if (own != null) {
        return range.read(own, records);
      }
      try (Snapshot snapshot = pin.engine().snapshot()) {
        return range.read(snapshot, records);
      }
    }

    private void finished(RecordBuffer records, boolean last) {
      complete = last;
      readEnded();
      if (pin.broken()) { // a compaction may have removed what these records should contain
        end(new CancellationException("the pin of the snapshot has expired"));
      } else if (ended == null) {
        waiting.add(records);
        count(records.heapBytes());
        advance();
      }
    }

    private void failed(RuntimeException cause) {
      readEnded();
      end(cause);
    }

    private void readEnded() {
      inFlight = false;
      readsInFlight--;
      if (complete || ended != null) {
        release();
      }
      unpinIfIdle();
    }

    void release() {
      if (own != null && !inFlight) {
        own.close();
        own = null;
      }
    }
  }
}
