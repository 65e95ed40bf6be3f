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
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.CredentialMask;
import io.mooring.machine.mvcc.DeferredReads;
import io.mooring.machine.mvcc.RangeQuery;
import io.mooring.machine.mvcc.RangeScan;
import io.mooring.machine.mvcc.TxnExecutor;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads ranges for one client event loop. There are three paths, from cheapest to most expensive:
 *
 * <ol>
 *   <li>A single key that the engine has in memory is read on the event loop.
 *   <li>If the engine keeps all data in memory, a range starts on the event loop, and moves to a
 *       reader thread after about 0.2 ms.
 *   <li>Anything else may wait for the disk, and runs on a reader thread. Reads requested in the
 *       same event loop iteration share a task, and their responses return together. A range that
 *       takes longer than about 0.2 ms does not delay the others, which continue in another task.
 *       While the engine {@link MvccEngine#isCold is cold}, single-key reads are spread over many
 *       threads.
 * </ol>
 *
 * <p>Compaction may pass a view's revision before the range is read. A request for the latest
 * revision is then retried on a newer view, which satisfies it equally well. A request that names
 * the compacted revision fails with {@link EtcdError#COMPACTED}.
 */
public final class RangeReader {

  /**
   * The maximum number of keys to scan in a range while other work waits, which takes about 0.2 ms.
   */
  private static final int MAX_SHORT_RANGE_KEYS = 1_500;

  /** The maximum number of bytes to copy in the slice that runs on the client event loop. */
  private static final int LOOP_SLICE_BYTES = 512 << 10;

  /**
   * The number of bytes that a reader thread encodes between extensions of the response's
   * reservation.
   */
  private static final int READER_SLICE_BYTES = 256 << 10;

  /**
   * Single-key reads per task: enough to amortize the thread handoff, but few enough to keep all
   * readers busy.
   */
  private static final int MAX_TASK_KEYS = 64;

  /** Single-key reads per task while the engine is cold. */
  private static final int MAX_COLD_TASK_KEYS = 8;

  /** The weight of a range when filling a task, where a single-key read weighs 1. */
  private static final int RANGE_WEIGHT = 8;

  private static final int RANGE_CHUNK_BYTES = 16 << 10;
  private static final int POINT_CHUNK_BYTES = 512;

  /**
   * Signals from a reader thread that the revision was compacted after the view was taken. It is
   * compared by identity, so that only this failure is retried on a newer view. A transaction that
   * explicitly requests a compacted revision is not retried.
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

  /** The reads requested in this event loop iteration that need a reader thread. */
  private List<StoreRead> reads = new ArrayList<>();

  /**
   * A validated and authorized range request.
   *
   * @param requestedRevision as sent by the client; 0 or less means the latest
   * @param view at least as recent as the request requires
   * @param deadlineNs on the client event loop's clock, or {@link Long#MAX_VALUE} for none
   */
  record Request(
      RangeQuery query, long requestedRevision, View view, long deadlineNs, ClientIdentity client) {

    /** The main revision to read at. */
    long atRevision() {
      return requestedRevision > 0 ? requestedRevision : view.revision();
    }
  }

  /** A read that is handed to a reader thread, and comes back with a response or a failure. */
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
   * Creates the reader for an event loop.
   *
   * @param readers shared by all event loops
   * @param budget accounts for the responses of all event loops
   * @param chunks pooled memory for large responses, shared by all event loops
   * @param newestView supplies this member's latest view; called on any thread, and must not block
   * @param pins the engine's pin registry, for streamed ranges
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
   * Reads a range. Must be called on the event loop, where the future also completes.
   *
   * @param requestedRevision as sent by the client; 0 or less means the latest
   * @param view at least as recent as the request requires
   * @param deadlineNs on the event loop's clock, or {@link Long#MAX_VALUE} for none. A read that is
   *     still waiting for a reader thread at its deadline fails without running
   * @param client the client whose share the response is charged to
   * @return the encoded {@code RangeResponse}, which the caller owns
   */
  public Future<ReplyBuffer> read(
      RangeQuery query, long requestedRevision, View view, long deadlineNs, ClientIdentity client) {
    WireError rejection =
        RangeQuery.checkRevision(
            requestedRevision, view.revision(), view.compactRevision(), view.gaps());
    if (rejection != null) {
      return Future.failedFuture(rejection.exception());
    }
    Request request = new Request(query, requestedRevision, view, deadlineNs, client);
    if (query.keys().point()) {
      return readPoint(request);
    }
    return view.engine().heapResident() ? readOnLoop(request) : queueStoreRead(request);
  }

  private Future<ReplyBuffer> readPoint(Request request) {
    MvccEngine engine = request.view().engine();
    Peek peek = engine.peek(request.query().keys().from(), request.atRevision());
    if (peek.known()) {
      // The engine may have compacted the revision during the peek, so check its state afterward.
      return engine.state().compactRevision() <= request.atRevision()
          ? encodePoint(request, peek)
          : readAfterCompaction(request);
    }
    return queueStoreRead(request);
  }

  /**
   * Queues a read for a reader thread, batched with the other reads from this event loop iteration.
   */
  private Future<ReplyBuffer> queueStoreRead(Request request) {
    Promise<ReplyBuffer> promise = loop.promise();
    if (reads.isEmpty()) {
      loop.execute(this::submitReads);
    }
    reads.add(new StoreRead(request, promise));
    return promise.future();
  }

  private Future<ReplyBuffer> encodePoint(Request request, Peek peek) {
    int payloadBytes =
        peek.version() == null || peek.version().payload() == null
            ? 0
            : peek.version().payload().length;
    ReplyBuffer reply = beginReply(request, HeaderWriter.MAX_BYTES + 32 + payloadBytes);
    reply.endRange(request.query().runPoint(peek.version(), reply));
    return reserveOrFail(reply);
  }

  /** Submits the batched reads to the reader threads. */
  private void submitReads() {
    boolean cold = reads.get(0).request.view().engine().base().isCold();
    List<StoreRead> all = cold ? submitColdPoints(reads) : reads;
    reads = new ArrayList<>();
    int from = 0;
    int weight = 0;
    for (int i = 0; i < all.size(); i++) {
      weight += all.get(i).request.query().keys().point() ? 1 : RANGE_WEIGHT;
      if (weight >= MAX_TASK_KEYS || i == all.size() - 1) {
        submit(all.subList(from, i + 1));
        from = i + 1;
        weight = 0;
      }
    }
  }

  /** Submits single-key reads to the cold reader threads, and returns the remaining reads. */
  private List<StoreRead> submitColdPoints(List<StoreRead> all) {
    List<StoreRead> remaining = new ArrayList<>();
    List<StoreRead> points = new ArrayList<>();
    for (StoreRead read : all) {
      (read.request.query().keys().point() ? points : remaining).add(read);
    }
    for (int from = 0; from < points.size(); from += MAX_COLD_TASK_KEYS) {
      List<StoreRead> taskReads =
          points.subList(from, Math.min(points.size(), from + MAX_COLD_TASK_KEYS));
      if (!readers.offerCold(new ReadTask(taskReads))) {
        remaining.addAll(taskReads);
      }
    }
    return remaining;
  }

  private void submit(List<StoreRead> taskReads) {
    if (!readers.offer(new ReadTask(taskReads))) {
      taskReads.forEach(read -> read.promise.fail(BackPressure.Reason.READERS.exception()));
    }
  }

  /** Runs reads sequentially on a reader thread, using a shared snapshot. */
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
            @SuppressWarnings("ReferenceEquality") // engines are compared by identity
            boolean sameEngine = request.view().engine() == engine;
            read.reply =
                sameEngine ? scan(request, snapshot, this::handOffOtherReads) : scan(request);
          } catch (EtcdException rejection) {
            read.failure = rejection;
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

    /**
     * Completes the finished reads and resubmits the waiting ones, so that they do not wait for the
     * current, long read.
     */
    private void handOffOtherReads() {
      List<StoreRead> all = batch;
      int current = position;
      batch = all.subList(current, current + 1);
      position = 0;
      if (current > 0) {
        complete(all.subList(0, current));
      }
      if (current + 1 < all.size()) {
        submit(all.subList(current + 1, all.size()));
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
      Throwable failure =
          Check.present(read.failure, "read finished with neither a reply nor a failure");
      retryIfCompacted(read.request, failure).onComplete(read.promise);
    }
  }

  /** Reads the first slice on the event loop. A longer range continues on a reader thread. */
  private Future<ReplyBuffer> readOnLoop(Request request) {
    Snapshot snapshot = request.view().engine().snapshot();
    if (snapshot.state().compactRevision() > request.atRevision()) {
      snapshot.close();
      return readAfterCompaction(request);
    }
    ReplyBuffer reply = beginReply(request, RANGE_CHUNK_BYTES);
    RangeScan scan = new RangeScan(request.query(), snapshot, request.atRevision(), reply);
    boolean submitted = false;
    try {
      if (!scan.isCountPending() && scan.advance(MAX_SHORT_RANGE_KEYS, LOOP_SLICE_BYTES)) {
        reply.endRange(scan.result());
        return reserveOrFail(reply);
      }
      // Bytes that are waiting for a reader thread also count toward the budget.
      if (!reply.reserve(reply.size() + scan.heldBytes())) {
        reply.close();
        return Future.failedFuture(ReplyBuffer.TOO_MANY_REPLY_BYTES.exception());
      }
      Promise<ReplyBuffer> promise = loop.promise();
      submitted = readers.offer(() -> finishOnReader(request, snapshot, scan, reply, promise));
      if (submitted) {
        return promise.future();
      }
      reply.close();
      return Future.failedFuture(BackPressure.Reason.READERS.exception());
    } finally {
      if (!submitted) {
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
      checkDeadline(request.deadlineNs());
      finish(scan, reply, () -> {});
    } catch (Throwable e) {
      reply.close();
      promise.fail(e);
      return;
    }
    promise.complete(reply);
  }

  /** Reads a whole range from its own snapshot. Runs on a reader thread. */
  private ReplyBuffer scan(Request request) {
    try (Snapshot snapshot = request.view().engine().snapshot()) {
      return scan(request, snapshot, () -> {});
    }
  }

  /**
   * Reads a whole range from a snapshot.
   *
   * @param onLongRead runs if the range turns out to be long, before the rest is read
   */
  private ReplyBuffer scan(Request request, Snapshot snapshot, Runnable onLongRead) {
    checkDeadline(request.deadlineNs());
    if (snapshot.state().compactRevision() > request.atRevision()) {
      throw COMPACTED_DURING_READ;
    }
    boolean point = request.query().keys().point();
    ReplyBuffer reply = beginReply(request, point ? POINT_CHUNK_BYTES : RANGE_CHUNK_BYTES);
    try (RangeScan scan = new RangeScan(request.query(), snapshot, request.atRevision(), reply)) {
      finish(scan, reply, onLongRead);
      return reply;
    } catch (Throwable e) {
      reply.close();
      throw e;
    }
  }

  private static void finish(RangeScan scan, ReplyBuffer reply, Runnable onLongRead) {
    if (scan.isCountPending() || !advance(scan, reply, MAX_SHORT_RANGE_KEYS)) {
      onLongRead.run();
      while (!advance(scan, reply, Integer.MAX_VALUE)) {}
    }
    reply.endRange(scan.result());
  }

  private static boolean advance(RangeScan scan, ReplyBuffer reply, int maxKeys) {
    boolean done = scan.advance(maxKeys, READER_SLICE_BYTES);
    if (!reply.reserve(reply.size() + scan.heldBytes())) {
      throw ReplyBuffer.TOO_MANY_REPLY_BYTES.exception();
    }
    return done;
  }

  private ReplyBuffer beginReply(Request request, int firstChunkBytes) {
    WireBuffer bytes = new WireBuffer(firstChunkBytes, chunks);
    ReplyBuffer reply = ReplyBuffer.forRead(bytes, budget, request.client());
    headers.write(reply.bytes(), request.view().revision());
    return reply;
  }

  private static Future<ReplyBuffer> reserveOrFail(ReplyBuffer reply) {
    if (reply.reserve()) {
      return Future.succeededFuture(reply);
    }
    reply.close();
    return Future.failedFuture(ReplyBuffer.TOO_MANY_REPLY_BYTES.exception());
  }

  private void checkDeadline(long deadlineNs) {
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
   * Executes a validated read-only transaction.
   *
   * @param view at least as recent as the request requires
   * @param deadlineNs as in {@link #read(RangeQuery, long, View, long, ClientIdentity)}
   * @return the encoded {@code TxnResponse}, which the caller owns
   */
  public Future<ReplyBuffer> read(
      TxnRequest request, CredentialMask mask, View view, long deadlineNs, ClientIdentity client) {
    return runOnReader(
            () -> {
              checkDeadline(deadlineNs);
              return readTxn(request, mask, view, client);
            })
        .recover(cause -> {
          View newer = newestView.get();
          return cause == COMPACTED_DURING_READ && newer.revision() > view.revision()
              ? read(request, mask, newer, deadlineNs, client)
              : Future.failedFuture(cause);
        });
  }

  private ReplyBuffer readTxn(
      TxnRequest request, CredentialMask mask, View view, ClientIdentity client) {
    try (Snapshot snapshot = view.engine().snapshot()) {
      long compactRevision = snapshot.state().compactRevision();
      if (compactRevision > view.revision()) {
        throw COMPACTED_DURING_READ;
      }
      TxnExecutor.Result result =
          TxnExecutor.read(request, snapshot, view.revision(), compactRevision, mask);
      DeferredReads reads = result.deferred();
      if (reads == null) {
        throw Check.present(
                result.rejection(), "transaction result has neither reads nor a rejection")
            .exception();
      }
      ReplyBuffer reply = ReplyBuffer.forRead(new WireBuffer(POINT_CHUNK_BYTES), budget, client);
      return encode(reply, view.revision(), reads, snapshot, ReplyBuffer.TOO_MANY_REPLY_BYTES);
    }
  }

  /**
   * Reads the key-values that are still missing from the response to an applied write. If the
   * reader queue is full, the budget is exhausted, the pin has expired or the data is gone, the
   * client gets {@link ReplyBuffer#WRITE_APPLIED}, because the write itself remains applied.
   *
   * @param outcome has deferred reads and their pin, which this method closes
   * @return the encoded response, which the caller owns
   */
  public Future<ReplyBuffer> readDeferred(Outcome outcome) {
    DeferredReads reads = Check.present(outcome.deferred(), "the outcome has no deferred reads");
    PinRegistry.Pin pin = Check.present(outcome.pin(), "deferred reads without a pin");
    return readers
        .submit(loop, () -> readPinned(reads, outcome.revision(), pin), ReplyBuffer.WRITE_APPLIED)
        .onComplete(done -> pin.close());
  }

  private ReplyBuffer readPinned(DeferredReads reads, long revision, PinRegistry.Pin pin) {
    try (Snapshot snapshot = pin.engine().snapshot()) {
      ReplyBuffer reply = ReplyBuffer.forWrite(new WireBuffer(POINT_CHUNK_BYTES), budget);
      encode(reply, revision, reads, snapshot, ReplyBuffer.WRITE_APPLIED);
      if (pin.broken()) {
        reply.close();
        throw ReplyBuffer.WRITE_APPLIED.exception();
      }
      return reply;
    } catch (EngineException e) {
      if (e.kind() != EngineException.Kind.CLOSED) {
        throw e;
      }
      // The member has installed a Raft snapshot, and closed the engine that the write went to.
      throw ReplyBuffer.WRITE_APPLIED.exception();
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
   * Starts a streamed range, and pins its revision.
   *
   * @param chunkBytes the target chunk size
   * @return the range, which the caller must close
   */
  public Future<StreamedRange> stream(
      RangeQuery query, long requestedRevision, View view, int chunkBytes, ClientIdentity client) {
    WireError rejection =
        RangeQuery.checkRevision(
            requestedRevision, view.revision(), view.compactRevision(), view.gaps());
    if (rejection != null) {
      return Future.failedFuture(rejection.exception());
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

  /**
   * Reads the next chunk of a streamed range. The caller must wait for each chunk before requesting
   * the next.
   */
  public Future<StreamedRange.Chunk> next(StreamedRange range) {
    long nowNs = loop.nowNs();
    return runOnReader(() -> range.next(nowNs));
  }

  private <T> Future<T> runOnReader(Supplier<T> work) {
    return readers.submit(loop, work, EtcdError.TOO_MANY_REQUESTS);
  }
}
