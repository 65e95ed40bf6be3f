package io.mooring.backup;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.base.BackPressure;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.Resources;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.RangeQuery;
import io.mooring.read.ReaderPool;
import io.mooring.verify.StoreVerifier;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the whole store for hashes and snapshots, in slices on the reader threads. Between two
 * slices other reads get their turn, and writes never wait. Shared by all client loops.
 */
public final class StoreScans {

  /** How long history is kept for a scan without a further slice. Slices wait only for threads. */
  private static final long PIN_NS = TimeUnit.MINUTES.toNanos(1);

  /** When a closing is tried again that the readers had no place for. */
  private static final long CLOSE_AGAIN_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Answers a call that finds no place, or whose view a compaction has just passed. */
  private static final BackPressure.Reason REFUSAL = BackPressure.Reason.STORE_SCANS;

  private final ReaderPool readers;
  private final PinRegistry pins;
  private final Path directory;
  private final MemoryAccount memory;
  private final int memoryBytes;
  private final AtomicInteger running = new AtomicInteger();
  private final ScanMeter meter = new ScanMeter();
  private Rewrite rewrite = (loop, bytesBefore) -> Future.succeededFuture();

  /**
   * Prepares the scans of a member.
   *
   * @param memory counts what the scans sort; a single scan always runs
   * @param directory for temporary files, which only large stores need
   */
  public StoreScans(
      Resources resources,
      MemoryAccount memory,
      ReaderPool readers,
      PinRegistry pins,
      Path directory) {
    this.readers = readers;
    this.pins = pins;
    this.memory = memory;
    this.directory = directory;
    this.memoryBytes =
        (int) resources.smaller(Limits.STORE_SCAN_BYTES, Limits.STORE_SCAN_BYTES_HEAP_PART);
  }

  /** Gives back the space that an engine cannot, by replacing it with a copy. */
  public interface Rewrite {
    /**
     * Completes on the loop; fails with an {@link EngineException}.
     *
     * @param bytesBefore size of the engine's files when the defragmentation began
     */
    Future<Void> run(Loop loop, long bytesBefore);
  }

  /** Sets the second step of {@link #defragment}. Call it before the scans are shared. */
  public StoreScans rewritingWith(Rewrite storeRewrite) {
    rewrite = storeRewrite;
    return this;
  }

  /** Returns the durations of the scans. */
  public ScanMeter meter() {
    return meter;
  }

  /**
   * Computes etcd's HashKV.
   *
   * @param loop the future completes there
   * @param revision as the client sent it; 0 for the view's own
   * @param ended whether the call has ended; asked on the loop before each slice
   */
  public Future<KvHash> hash(Loop loop, View view, long revision, BooleanSupplier ended) {
    WireError refusal =
        RangeQuery.refuseRevision(revision, view.revision(), view.compactRevision());
    PinnedHistory history = refusal == null ? open(loop, view, "HashKV") : null;
    if (history == null) {
      return Future.failedFuture(refusal == null ? REFUSAL.exception() : refusal.exception());
    }
    long atRevision = revision == 0 ? view.revision() : revision;
    KvHash.Scan scan = new KvHash.Scan(history, atRevision, memoryBytes, directory);
    long beganNs = loop.nowNs();
    return run(loop, ended, history::extend, scan::next, scan::close)
        .onSuccess(done -> meter.keyHashNs.record(loop.nowNs() - beganNs));
  }

  /**
   * Computes etcd's Hash: the CRC-32C of its whole database, without what differs between members.
   *
   * @param loop the future completes there
   * @param version of the cluster, such as {@code 3.7.0}
   * @param ended whether the call has ended; asked on the loop before each slice
   */
  public Future<Integer> databaseHash(Loop loop, View view, String version, BooleanSupplier ended) {
    PinnedHistory history = open(loop, view, "Hash");
    if (history == null) {
      return Future.failedFuture(REFUSAL.exception());
    }
    DatabaseHash hash = new DatabaseHash(history, version, memoryBytes, directory);
    long beganNs = loop.nowNs();
    return run(loop, ended, history::extend, hash::next, hash::close)
        .onSuccess(done -> meter.databaseHashNs.record(loop.nowNs() - beganNs));
  }

  /**
   * Begins a snapshot of a view, as a file that etcd can open. The store is verified first.
   *
   * @param loop the future completes there
   * @param version for the messages, such as {@code 3.7.0}; the file names none
   * @param ended whether the call has ended; asked on the loop before each slice
   * @return once the size of the file is known; the caller closes it
   */
  public Future<OutgoingDatabase> database(
      Loop loop, View view, String version, BooleanSupplier ended) {
    PinnedHistory history = open(loop, view, "snapshot for a client");
    if (history == null) {
      return Future.failedFuture(REFUSAL.exception());
    }
    DatabaseStream stream =
        new DatabaseStream(new EtcdDatabase(history, memoryBytes, directory), version);
    long beganNs = loop.nowNs();
    StoreVerifier verifier = new StoreVerifier(view.engine(), pins, loop::nowNs);
    return run(
            loop,
            ended,
            history::extend,
            () -> history.verify(verifier) ? verifier : null,
            verifier::close)
        .compose(sound -> run(loop, ended, history::extend, () -> stream.prepare() ? stream : null))
        .map(
            ready ->
                new OutgoingDatabase(
                    loop, readers, ready, () -> meter.snapshotNs.record(loop.nowNs() - beganNs)))
        .onFailure(cause -> close(loop, readers, stream::close));
  }

  /**
   * Defragments the engine, which takes the place of a scan meanwhile.
   *
   * @param loop the future completes there
   */
  public Future<Void> defragment(Loop loop, View view) {
    if (running.incrementAndGet() > Limits.STORE_SCANS) {
      running.decrementAndGet();
      return Future.failedFuture(REFUSAL.exception());
    }
    ReaderPool waiting = readers::offerCold; // there may be only two of the others
    long beganNs = loop.nowNs();
    meter.defragmentationBegan();
    return waiting
        .submit(loop, () -> defragment(view.engine()), EtcdError.TOO_MANY_REQUESTS)
        .compose(bytesBefore -> rewrite.run(loop, bytesBefore))
        .recover(cause -> Future.failedFuture(refusalOf(cause)))
        .andThen(
            done -> {
              running.decrementAndGet();
              meter.defragmentationEnded(loop.nowNs() - beganNs, done.succeeded());
            });
  }

  /** Returns the previous size of the engine's files. */
  private static long defragment(MvccEngine engine) {
    long bytesBefore = engine.stats().diskBytes();
    engine.defragment();
    return bytesBefore;
  }

  private static Throwable refusalOf(Throwable cause) {
    if (!(cause instanceof EngineException e)) {
      return cause;
    }
    return switch (e.kind()) {
      case FULL ->
          new TransportError(Code.RESOURCE_EXHAUSTED, "mooring: " + e.getMessage()).exception();
      case CLOSED -> REFUSAL.exception(); // a snapshot replaces it, or the member stops
      case CORRUPT, IO, INCOMPATIBLE -> e;
    };
  }

  /**
   * Closes a scan on a reader thread. A file system may need seconds to free a large temporary
   * file, in which a loop would serve no client.
   */
  static void close(Loop loop, ReaderPool readers, Runnable close) {
    if (!readers.offer(close)) {
      loop.timer(CLOSE_AGAIN_NS, () -> close(loop, readers, close));
    }
  }

  /** Takes a place for a scan and pins its history; null if there is no place. */
  private @Nullable PinnedHistory open(Loop loop, View view, String owner) {
    if (running.incrementAndGet() > Limits.STORE_SCANS || !memory.tryAcquireOrFirst(memoryBytes)) {
      running.decrementAndGet();
      return null;
    }
    PinnedHistory history =
        PinnedHistory.of(view, pins, readers, owner, loop.nowNs() + PIN_NS, this::leave);
    if (history == null) {
      leave();
    }
    return history;
  }

  private void leave() {
    memory.release(memoryBytes);
    running.decrementAndGet();
  }

  /** Runs slices until one returns a result, and closes the scan. */
  private <T> Future<T> run(
      Loop loop,
      BooleanSupplier ended,
      LongConsumer extendPin,
      Supplier<@Nullable T> slice,
      Runnable close) {
    Supplier<@Nullable T> closingSlice =
        () -> {
          T result = slice.get();
          if (result != null) {
            close.run(); // at once, so that the client's next call finds a place
          }
          return result;
        };
    return run(loop, ended, extendPin, closingSlice)
        .onFailure(cause -> close(loop, readers, close));
  }

  /** Runs slices until one returns a result. */
  private <T> Future<T> run(
      Loop loop, BooleanSupplier ended, LongConsumer extendPin, Supplier<@Nullable T> slice) {
    Promise<T> promise = loop.promise();
    next(loop, ended, extendPin, slice, promise);
    return promise.future();
  }

  private <T> void next(
      Loop loop,
      BooleanSupplier ended,
      LongConsumer extendPin,
      Supplier<@Nullable T> slice,
      Promise<T> promise) {
    if (ended.getAsBoolean()) {
      promise.fail(EtcdError.REQUEST_CANCELED.exception());
      return;
    }
    extendPin.accept(loop.nowNs() + PIN_NS);
    readers
        .submit(loop, slice, EtcdError.TOO_MANY_REQUESTS)
        .onFailure(promise::fail)
        .onSuccess(
            result -> {
              if (result == null) {
                next(loop, ended, extendPin, slice, promise);
              } else {
                promise.complete(result);
              }
            });
  }
}
