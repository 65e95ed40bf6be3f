package io.mooring.read;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Peek;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.base.ChunkPool;
import io.mooring.base.MemoryAccount;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.Holder;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.DeferredReads;
import io.mooring.machine.mvcc.RangeQuery;
import io.mooring.machine.mvcc.RangeScan;
import io.mooring.machine.mvcc.Transaction;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads ranges for one client loop. There are three ways, the cheapest first:
 *
 * <ol>
 *   <li>A single key that the engine has in memory is read on the loop.
 *   <li>A range of an engine that keeps all data in memory begins on the loop. After about 0.2 ms
 *       the rest moves to a reader thread.
 *   <li>Everything else may wait for a disk and runs on a reader thread. Reads requested in the
 *       same turn of the loop share a task, and their replies return together. A range that takes
 *       longer than about 0.2 ms does not hold up the others: they go on in another task. While the
 *       engine {@link MvccEngine#isCold is cold}, single keys are spread over many threads.
 * </ol>
 *
 * <p>Compaction may pass the revision of a view before the range is read. A request for the newest
 * revision is then repeated on a newer view, which satisfies it as well. A request that names the
 * revision fails with {@link EtcdError#COMPACTED}.
 */
public final class RangeReader {

  /** Keys of a short range, which others may wait for: about 0.2 ms. */
  private static final int SHORT_RANGE_KEYS = 1_500;

  /** Bytes copied in the slice on the client loop. */
  private static final int LOOP_SLICE_BYTES = 512 << 10;

  /** Bytes that a reader thread encodes between two extensions of the reply's share. */
  private static final int READER_SLICE_BYTES = 256 << 10;

  /** Single keys in one task: enough to hide the hand-over, few enough to occupy all readers. */
  private static final int TASK_KEYS = 64;

  /** Single keys in a task that waits for the disk. */
  private static final int COLD_TASK_KEYS = 8;

  /** A range counts as this many single keys. */
  private static final int RANGE_WEIGHT = 8;

  private static final int RANGE_CHUNK_BYTES = 16 << 10;
  private static final int POINT_CHUNK_BYTES = 512;

  /**
   * Fails a read on a reader thread whose revision was compacted after the view was taken. It is
   * compared by identity: only this failure is repeated on a newer view, not a transaction that
   * itself names a compacted revision.
   */
  @SuppressWarnings("StaticAssignmentOfThrowable")
  private static final EtcdException COMPACTED_DURING_READ = EtcdError.COMPACTED.exception();

  private final Loop loop;
  private final ReaderPool readers;
  private final MemoryAccount budget;
  private final ChunkPool chunks;
  private final HeaderWriter headers;
  private final Supplier<View> newestView;
  private final PinRegistry pins;

  /** Reads requested in this turn of the loop that need a reader thread. */
  private List<StoreRead> reads = new ArrayList<>();

  /**
   * A range that is valid and authorized.
   *
   * @param requestedRevision as the client sent it; 0 or below for the newest
   * @param view at least as fresh as the request demands
   * @param deadlineNs on the clock of the client loop; {@link Long#MAX_VALUE} for none
   */
  record Request(
      RangeQuery query, long requestedRevision, View view, long deadlineNs, Holder client) {

    /** The main revision to read at. */
    long atRevision() {
      return requestedRevision > 0 ? requestedRevision : view.revision();
    }
  }

  /** A read on its way to a reader thread and back, with a reply or a failure. */
  private static final class StoreRead {
    private final Request request;
    private final Promise<ReplyBuffer> promise;
    private @Nullable ReplyBuffer reply;
    private @Nullable Throwable failure;

    StoreRead(Request request, Promise<ReplyBuffer> promise) {
      this.request = request;
      this.promise = promise;
    }
  }

  /**
   * Creates the reader of a loop.
   *
   * @param readers shared by all loops
   * @param budget counts the replies of all loops
   * @param chunks memory for large replies, which all loops reuse
   * @param newestView the newest view of this member; called on any thread, must not block
   * @param pins of the engine, for ranges that are answered in chunks
   */
  public RangeReader(
      Loop loop,
      ReaderPool readers,
      MemoryAccount budget,
      ChunkPool chunks,
      HeaderWriter headers,
      Supplier<View> newestView,
      PinRegistry pins) {
    this.loop = loop;
    this.readers = readers;
    this.budget = budget;
    this.chunks = chunks;
    this.headers = headers;
    this.newestView = newestView;
    this.pins = pins;
  }

  /**
   * Reads a range. Called on the loop, where the future completes.
   *
   * @param requestedRevision as the client sent it; 0 or below for the newest
   * @param view at least as fresh as the request demands
   * @param deadlineNs on the loop's clock; {@link Long#MAX_VALUE} for none. A read that still waits
   *     for a reader thread by then fails without being read
   * @param client its share covers the reply
   * @return the encoded {@code RangeResponse}; the caller owns it
   */
  public Future<ReplyBuffer> read(
      RangeQuery query, long requestedRevision, View view, long deadlineNs, Holder client) {
    WireError refusal =
        RangeQuery.refuseRevision(requestedRevision, view.revision(), view.compactRevision());
    if (refusal != null) {
      return Future.failedFuture(refusal.exception());
    }
    Request request = new Request(query, requestedRevision, view, deadlineNs, client);
    if (query.keys().point()) {
      return readPoint(request);
    }
    return view.engine().heapResident() ? readOnLoop(request) : readStore(request);
  }

  private Future<ReplyBuffer> readPoint(Request request) {
    MvccEngine engine = request.view().engine();
    Peek peek = engine.peek(request.query().keys().from(), request.atRevision());
    if (peek.known()) {
      // The engine may have compacted the revision during the peek. Its state would show that now.
      return engine.state().compactRevision() <= request.atRevision()
          ? encodePoint(request, peek)
          : readAfterCompaction(request);
    }
    return readStore(request);
  }

  /** Reads on a reader thread, together with the other reads of this turn. */
  private Future<ReplyBuffer> readStore(Request request) {
    Promise<ReplyBuffer> promise = loop.promise();
    if (reads.isEmpty()) {
      loop.execute(this::sendReads);
    }
    reads.add(new StoreRead(request, promise));
    return promise.future();
  }

  private Future<ReplyBuffer> encodePoint(Request request, Peek peek) {
    int payloadBytes =
        peek.version() == null || peek.version().payload() == null
            ? 0
            : peek.version().payload().length;
    ReplyBuffer reply = begin(request, HeaderWriter.MAX_BYTES + 32 + payloadBytes);
    reply.endRange(request.query().answerPoint(peek.version(), reply));
    return withinBudget(reply);
  }

  /** Passes the reads of this turn to the reader threads. */
  private void sendReads() {
    boolean cold = reads.get(0).request.view().engine().base().isCold();
    List<StoreRead> all = cold ? spreadPoints(reads) : reads;
    reads = new ArrayList<>();
    int from = 0;
    int weight = 0;
    for (int i = 0; i < all.size(); i++) {
      weight += all.get(i).request.query().keys().point() ? 1 : RANGE_WEIGHT;
      if (weight >= TASK_KEYS || i == all.size() - 1) {
        send(all.subList(from, i + 1));
        from = i + 1;
        weight = 0;
      }
    }
  }

  /** Passes single keys to the threads for cold reads, and returns the reads that remain. */
  private List<StoreRead> spreadPoints(List<StoreRead> all) {
    List<StoreRead> kept = new ArrayList<>();
    List<StoreRead> points = new ArrayList<>();
    for (StoreRead read : all) {
      (read.request.query().keys().point() ? points : kept).add(read);
    }
    for (int from = 0; from < points.size(); from += COLD_TASK_KEYS) {
      List<StoreRead> some = points.subList(from, Math.min(points.size(), from + COLD_TASK_KEYS));
      if (!readers.offerCold(new ReadTask(some))) {
        kept.addAll(some);
      }
    }
    return kept;
  }

  private void send(List<StoreRead> some) {
    if (!readers.offer(new ReadTask(some))) {
      some.forEach(read -> read.promise.fail(BackPressure.Reason.READERS.exception()));
    }
  }

  /** Reads that share a snapshot, one after another; on a reader thread. */
  private final class ReadTask implements Runnable {
    private List<StoreRead> batch;
    private int position;

    ReadTask(List<StoreRead> batch) {
      this.batch = batch;
    }

    @Override
    public void run() {
      MvccEngine engine = batch.get(0).request.view().engine();
      try (Snapshot snapshot = engine.snapshot()) {
        for (; position < batch.size(); position++) {
          StoreRead read = batch.get(position);
          Request request = read.request;
          try {
            boolean sameEngine = request.view().engine() == engine;
            read.reply = sameEngine ? scan(request, snapshot, this::passOn) : scan(request);
          } catch (EtcdException refusal) {
            read.failure = refusal;
          }
        }
      } catch (Throwable fault) {
        for (StoreRead read : batch) {
          if (read.reply == null && read.failure == null) {
            read.failure = fault;
          }
        }
      }
      complete(batch);
    }

    /** Lets the others go on, since the current read takes longer. */
    private void passOn() {
      List<StoreRead> all = batch;
      int current = position;
      batch = all.subList(current, current + 1);
      position = 0;
      if (current > 0) {
        complete(all.subList(0, current));
      }
      if (current + 1 < all.size()) {
        send(all.subList(current + 1, all.size()));
      }
    }

    private void complete(List<StoreRead> done) {
      loop.execute(() -> done.forEach(RangeReader.this::complete));
    }
  }

  private void complete(StoreRead read) {
    if (read.reply != null) {
      read.promise.complete(read.reply);
    } else {
      Throwable failure = Check.present(read.failure, "a read without reply or failure");
      retryIfCompacted(read.request, failure).onComplete(read.promise);
    }
  }

  /** Reads a first slice on the loop; a range that needs more continues on a reader thread. */
  private Future<ReplyBuffer> readOnLoop(Request request) {
    Snapshot snapshot = request.view().engine().snapshot();
    if (snapshot.state().compactRevision() > request.atRevision()) {
      snapshot.close();
      return readAfterCompaction(request);
    }
    ReplyBuffer reply = begin(request, RANGE_CHUNK_BYTES);
    RangeScan scan = new RangeScan(request.query(), snapshot, request.atRevision(), reply);
    boolean handedOver = false;
    try {
      if (!scan.countPending() && scan.advance(SHORT_RANGE_KEYS, LOOP_SLICE_BYTES)) {
        reply.endRange(scan.result());
        return withinBudget(reply);
      }
      // Bytes that wait for a reader thread count towards the budget too.
      if (!reply.reserve(reply.size() + scan.heldBytes())) {
        reply.close();
        return Future.failedFuture(ReplyBuffer.REFUSAL.exception());
      }
      Promise<ReplyBuffer> promise = loop.promise();
      handedOver = readers.offer(() -> finishOnReader(request, snapshot, scan, reply, promise));
      if (handedOver) {
        return promise.future();
      }
      reply.close();
      return Future.failedFuture(BackPressure.Reason.READERS.exception());
    } finally {
      if (!handedOver) {
        scan.close();
        snapshot.close();
      }
    }
  }

  private void finishOnReader(
      Request request,
      Snapshot snapshot,
      RangeScan scan,
      ReplyBuffer reply,
      Promise<ReplyBuffer> promise) {
    try (snapshot;
        scan) {
      refuseIfExpired(request.deadlineNs());
      finish(scan, reply, () -> {});
    } catch (Throwable e) {
      reply.close();
      promise.fail(e);
      return;
    }
    promise.complete(reply);
  }

  /** Reads a whole range; on a reader thread. */
  private ReplyBuffer scan(Request request) {
    try (Snapshot snapshot = request.view().engine().snapshot()) {
      return scan(request, snapshot, () -> {});
    }
  }

  /**
   * Reads a whole range from a snapshot.
   *
   * @param beforeLong runs before the rest of a range that is not short
   */
  private ReplyBuffer scan(Request request, Snapshot snapshot, Runnable beforeLong) {
    refuseIfExpired(request.deadlineNs());
    if (snapshot.state().compactRevision() > request.atRevision()) {
      throw COMPACTED_DURING_READ;
    }
    boolean point = request.query().keys().point();
    ReplyBuffer reply = begin(request, point ? POINT_CHUNK_BYTES : RANGE_CHUNK_BYTES);
    try (RangeScan scan = new RangeScan(request.query(), snapshot, request.atRevision(), reply)) {
      finish(scan, reply, beforeLong);
      return reply;
    } catch (Throwable e) {
      reply.close();
      throw e;
    }
  }

  private static void finish(RangeScan scan, ReplyBuffer reply, Runnable beforeLong) {
    if (scan.countPending() || !advance(scan, reply, SHORT_RANGE_KEYS)) {
      beforeLong.run();
      while (!advance(scan, reply, Integer.MAX_VALUE)) {}
    }
    reply.endRange(scan.result());
  }

  private static boolean advance(RangeScan scan, ReplyBuffer reply, int maxKeys) {
    boolean done = scan.advance(maxKeys, READER_SLICE_BYTES);
    if (!reply.reserve(reply.size() + scan.heldBytes())) {
      throw ReplyBuffer.REFUSAL.exception();
    }
    return done;
  }

  private ReplyBuffer begin(Request request, int firstChunkBytes) {
    WireBuffer bytes = new WireBuffer(firstChunkBytes, chunks);
    ReplyBuffer reply = ReplyBuffer.toRead(bytes, budget, request.client());
    headers.write(reply.bytes(), request.view().revision());
    return reply;
  }

  private static Future<ReplyBuffer> withinBudget(ReplyBuffer reply) {
    if (reply.reserve()) {
      return Future.succeededFuture(reply);
    }
    reply.close();
    return Future.failedFuture(ReplyBuffer.REFUSAL.exception());
  }

  private void refuseIfExpired(long deadlineNs) {
    if (deadlineNs != Long.MAX_VALUE && loop.nowNs() - deadlineNs >= 0) {
      throw EtcdError.DEADLINE_EXCEEDED.exception();
    }
  }

  private Future<ReplyBuffer> retryIfCompacted(Request request, Throwable cause) {
    return cause == COMPACTED_DURING_READ
        ? readAfterCompaction(request)
        : Future.failedFuture(cause);
  }

  private Future<ReplyBuffer> readAfterCompaction(Request request) {
    View newer = newestView.get();
    if (request.requestedRevision() > 0 || newer.revision() <= request.view().revision()) {
      return Future.failedFuture(EtcdError.COMPACTED.exception());
    }
    return read(
        request.query(),
        request.requestedRevision(),
        newer,
        request.deadlineNs(),
        request.client());
  }

  /**
   * Reads a valid transaction that only reads.
   *
   * @param view at least as fresh as the request demands
   * @param deadlineNs as in {@link #read(RangeQuery, long, View, long, Holder)}
   * @return the encoded {@code TxnResponse}; the caller owns it
   */
  public Future<ReplyBuffer> read(TxnRequest request, View view, long deadlineNs, Holder client) {
    return onReader(
            () -> {
              refuseIfExpired(deadlineNs);
              return readTxn(request, view, client);
            })
        .recover(
            cause -> {
              View newer = newestView.get();
              return cause == COMPACTED_DURING_READ && newer.revision() > view.revision()
                  ? read(request, newer, deadlineNs, client)
                  : Future.failedFuture(cause);
            });
  }

  private ReplyBuffer readTxn(TxnRequest request, View view, Holder client) {
    try (Snapshot snapshot = view.engine().snapshot()) {
      long compactRevision = snapshot.state().compactRevision();
      if (compactRevision > view.revision()) {
        throw COMPACTED_DURING_READ;
      }
      Transaction.Result result =
          Transaction.read(request, snapshot, view.revision(), compactRevision);
      DeferredReads reads = result.deferred();
      if (reads == null) {
        throw Check.present(result.refusal(), "result with neither form").exception();
      }
      ReplyBuffer reply = ReplyBuffer.toRead(new WireBuffer(POINT_CHUNK_BYTES), budget, client);
      return encode(reply, view.revision(), reads, snapshot, ReplyBuffer.REFUSAL);
    }
  }

  /**
   * Reads the key-values that the reply to an applied write still lacks. If that fails for want of
   * budget, time or data, the client gets {@link ReplyBuffer#WRITTEN}, because the write itself
   * stays applied.
   *
   * @param outcome has deferred reads and their pin, which is closed here
   * @return the encoded response; the caller owns it
   */
  public Future<ReplyBuffer> readDeferred(Outcome outcome) {
    DeferredReads reads = Check.present(outcome.deferred(), "the reply is complete already");
    PinRegistry.Pin pin = Check.present(outcome.pin(), "deferred reads without a pin");
    return readers
        .submit(loop, () -> readPinned(reads, outcome.revision(), pin), ReplyBuffer.WRITTEN)
        .onComplete(done -> pin.close());
  }

  private ReplyBuffer readPinned(DeferredReads reads, long revision, PinRegistry.Pin pin) {
    try (Snapshot snapshot = pin.engine().snapshot()) {
      ReplyBuffer reply = ReplyBuffer.toWrite(new WireBuffer(POINT_CHUNK_BYTES), budget);
      encode(reply, revision, reads, snapshot, ReplyBuffer.WRITTEN);
      if (pin.broken()) {
        reply.close();
        throw ReplyBuffer.WRITTEN.exception();
      }
      return reply;
    } catch (EngineException e) {
      if (e.kind() != EngineException.Kind.CLOSED) {
        throw e;
      }
      // The member has installed a snapshot from its leader and closed the engine of the write.
      throw ReplyBuffer.WRITTEN.exception();
    }
  }

  private ReplyBuffer encode(
      ReplyBuffer reply,
      long revision,
      DeferredReads reads,
      Snapshot snapshot,
      WireError overBudget) {
    headers.write(reply.bytes(), revision);
    try {
      if (!DeferredReplyWriter.write(reply, reads, snapshot)) {
        throw overBudget.exception();
      }
      return reply;
    } catch (Throwable e) {
      reply.close();
      throw e;
    }
  }

  /**
   * Begins a range that is answered in chunks, and pins its revision.
   *
   * @param chunkBytes the size that chunks approach
   * @return the range; the caller closes it
   */
  public Future<StreamedRange> stream(
      RangeQuery query, long requestedRevision, View view, int chunkBytes, Holder client) {
    WireError refusal =
        RangeQuery.refuseRevision(requestedRevision, view.revision(), view.compactRevision());
    if (refusal != null) {
      return Future.failedFuture(refusal.exception());
    }
    Request request = new Request(query, requestedRevision, view, Long.MAX_VALUE, client);
    long pinUntilNs = loop.nowNs() + StreamedRange.PIN_NS;
    PinRegistry.Pin pin =
        pins.tryPin(view.engine(), request.atRevision(), "range stream", pinUntilNs);
    if (pin == null) {
      View newer = newestView.get();
      return requestedRevision <= 0 && newer.revision() > view.revision()
          ? stream(query, requestedRevision, newer, chunkBytes, client)
          : Future.failedFuture(EtcdError.COMPACTED.exception());
    }
    return Future.succeededFuture(
        new StreamedRange(request, pin, pinUntilNs, chunkBytes, budget, headers));
  }

  /** Reads the next chunk of a streamed range. The caller waits for one before the next. */
  public Future<StreamedRange.Chunk> next(StreamedRange range) {
    long nowNs = loop.nowNs();
    return onReader(() -> range.next(nowNs));
  }

  private <T> Future<T> onReader(Supplier<T> work) {
    return readers.submit(loop, work, EtcdError.TOO_MANY_REQUESTS);
  }
}
