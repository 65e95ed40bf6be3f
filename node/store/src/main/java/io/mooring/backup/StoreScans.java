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
 * Scans the whole store for hashes and backups, in slices on the reader threads. Other reads can
 * run between slices, and writes never wait. Shared by all client event loops.
 */
public final class StoreScans {

  /**
   * How long a scan's history stays pinned after a slice is submitted. A slice only ever waits for
   * a free thread.
   */
  private static final long PIN_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(1);

  /** The delay before retrying a close that the reader pool rejected. */
  private static final long CLOSE_RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The rejection for a call when no scan slot is free, or when a newer compaction has just made
   * its view's history unreadable.
   */
  private static final BackPressure.Reason REJECTION = BackPressure.Reason.STORE_SCANS;

  private final ReaderPool readers;
  private final PinRegistry pins;
  private final Path directory;
  private final MemoryAccount memory;
  private final int sortBufferBytes;
  private final AtomicInteger running = new AtomicInteger();
  private final ScanMeter meter = new ScanMeter();
  private Rewrite rewrite = (loop, bytesBefore) -> Future.succeededFuture();

  /**
   * Creates the member's scanner.
   *
   * @param memory accounts for the scans' sort buffers. One scan is always admitted
   * @param directory where to create temporary files, which only large stores need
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
    this.sortBufferBytes =
        (int)
            resources.capToHeapFraction(Limits.STORE_SCAN_BYTES, Limits.STORE_SCAN_BYTES_HEAP_PART);
  }

  /**
   * Reclaims the space that an engine cannot release in place, by replacing the engine with a copy.
   */
  public interface Rewrite {
    /**
     * Runs the rewrite. The future completes on {@code loop}, and fails with an {@link
     * EngineException}.
     *
     * @param bytesBefore the size of the engine's files when the defragmentation began
     */
    Future<Void> run(Loop loop, long bytesBefore);
  }

  /**
   * Sets the second step of {@link #defragment}. Must be called before this object is shared
   * between threads.
   */
  public StoreScans withRewrite(Rewrite storeRewrite) {
    rewrite = storeRewrite;
    return this;
  }

  public ScanMeter meter() {
    return meter;
  }

  /**
   * Computes etcd's HashKV.
   *
   * @param loop the event loop on which the future completes
   * @param revision as sent by the client; 0 means the view's revision
   * @param isCallEnded whether the call has ended; checked on the event loop before each slice
   */
  public Future<KvHash> hashKv(Loop loop, View view, long revision, BooleanSupplier isCallEnded) {
    WireError rejection =
        RangeQuery.checkRevision(revision, view.revision(), view.compactRevision(), view.gaps());
    PinnedHistory history = rejection == null ? tryBeginScan(loop, view, "HashKV") : null;
    if (history == null) {
      return Future.failedFuture(rejection == null ? REJECTION.exception() : rejection.exception());
    }
    long atRevision = revision == 0 ? view.revision() : revision;
    KvHash.Scan scan = new KvHash.Scan(history, atRevision, sortBufferBytes, directory);
    long beganNs = loop.nowNs();
    return run(loop, isCallEnded, history::extendPin, scan::next, scan::close)
        .onSuccess(done -> meter.keyHashNs.record(loop.nowNs() - beganNs));
  }

  /**
   * Computes etcd's Hash: the CRC-32C of the whole database, excluding entries that differ between
   * members.
   *
   * @param loop the event loop on which the future completes
   * @param version the cluster version, such as {@code 3.7.0}
   * @param isCallEnded whether the call has ended; checked on the event loop before each slice
   */
  public Future<Integer> databaseHash(
      Loop loop, View view, String version, BooleanSupplier isCallEnded) {
    PinnedHistory history = tryBeginScan(loop, view, "Hash");
    if (history == null) {
      return Future.failedFuture(REJECTION.exception());
    }
    DatabaseHash hash = new DatabaseHash(history, version, sortBufferBytes, directory);
    long beganNs = loop.nowNs();
    return run(loop, isCallEnded, history::extendPin, hash::next, hash::close)
        .onSuccess(done -> meter.databaseHashNs.record(loop.nowNs() - beganNs));
  }

  /**
   * Verifies the store, and then starts a backup of a view in a format that etcd can open.
   *
   * @param loop the event loop on which the future completes
   * @param version the version to report in the messages, such as {@code 3.7.0}. The file itself
   *     contains no version
   * @param isCallEnded whether the call has ended; checked on the event loop before each slice
   * @return the backup, once its size is known. The caller must close it
   */
  public Future<OutgoingBackup> startBackup(
      Loop loop, View view, String version, BooleanSupplier isCallEnded) {
    PinnedHistory history = tryBeginScan(loop, view, "snapshot for a client");
    if (history == null) {
      return Future.failedFuture(REJECTION.exception());
    }
    StoreVerifier verifier = new StoreVerifier(view.engine(), pins, loop::nowNs);
    BackupStream stream =
        new BackupStream(new EtcdDatabase(history, verifier, sortBufferBytes, directory), version);
    long beganNs = loop.nowNs();
    return run(loop, isCallEnded, history::extendPin, () -> stream.prepare() ? stream : null)
        .map(ready ->
            new OutgoingBackup(
                loop, readers, ready, () -> meter.backupNs.record(loop.nowNs() - beganNs)))
        .onFailure(cause -> close(loop, readers, stream::close));
  }

  /**
   * Defragments the engine, occupying a scan slot while it runs.
   *
   * @param loop the event loop on which the future completes
   */
  public Future<Void> defragment(Loop loop, View view) {
    if (running.incrementAndGet() > Limits.STORE_SCANS) {
      running.decrementAndGet();
      return Future.failedFuture(REJECTION.exception());
    }
    ReaderPool coldReaders = readers::offerCold; // there may be only two regular reader threads
    long beganNs = loop.nowNs();
    meter.recordDefragmentationStart();
    return coldReaders
        .submit(loop, () -> defragment(view.engine()), EtcdError.TOO_MANY_REQUESTS)
        .compose(bytesBefore -> rewrite.run(loop, bytesBefore))
        .recover(cause -> Future.failedFuture(toClientError(cause)))
        .andThen(done -> {
          running.decrementAndGet();
          meter.recordDefragmentationEnd(loop.nowNs() - beganNs, done.succeeded());
        });
  }

  /** Defragments the engine in place, and returns the previous size of its files. */
  private static long defragment(MvccEngine engine) {
    long bytesBefore = engine.stats().diskBytes();
    engine.defragment();
    return bytesBefore;
  }

  private static Throwable toClientError(Throwable cause) {
    if (!(cause instanceof EngineException e)) {
      return cause;
    }
    return switch (e.kind()) {
      case FULL ->
          new TransportError(Code.RESOURCE_EXHAUSTED, "mooring: " + e.getMessage()).exception();
      // A Raft snapshot replaced the engine, or the member is stopping.
      case CLOSED -> REJECTION.exception();
      case CORRUPT, IO, INCOMPATIBLE -> e;
    };
  }

  /**
   * Closes a scan on a reader thread. A file system may take seconds to free a large temporary
   * file, which would stall every client of an event loop.
   */
  static void close(Loop loop, ReaderPool readers, Runnable close) {
    if (!readers.offer(close)) {
      loop.timer(CLOSE_RETRY_NS, () -> close(loop, readers, close));
    }
  }

  /** Acquires a scan slot and pins the view's history. Returns null if either is unavailable. */
  private @Nullable PinnedHistory tryBeginScan(Loop loop, View view, String owner) {
    if (running.incrementAndGet() > Limits.STORE_SCANS
        || !memory.tryAcquireOrIfEmpty(sortBufferBytes)) {
      running.decrementAndGet();
      return null;
    }
    PinnedHistory history =
        PinnedHistory.of(
            view, pins, readers, owner, loop.nowNs() + PIN_TIMEOUT_NS, this::releaseSlot);
    if (history == null) {
      releaseSlot();
    }
    return history;
  }

  private void releaseSlot() {
    memory.release(sortBufferBytes);
    running.decrementAndGet();
  }

  /** Runs slices until one returns a result, and then closes the scan. */
  private <T> Future<T> run(
      Loop loop,
      BooleanSupplier isCallEnded,
      LongConsumer extendPin,
      Supplier<@Nullable T> slice,
      Runnable close) {
    Supplier<@Nullable T> closingSlice =
        () -> {
          T result = slice.get();
          if (result != null) {
            close.run(); // immediately, so that the client's next call finds a free slot
          }
          return result;
        };
    return run(loop, isCallEnded, extendPin, closingSlice)
        .onFailure(cause -> close(loop, readers, close));
  }

  /** Runs slices until one returns a result. */
  private <T> Future<T> run(
      Loop loop, BooleanSupplier isCallEnded, LongConsumer extendPin, Supplier<@Nullable T> slice) {
    Promise<T> promise = loop.promise();
    submitSlice(loop, isCallEnded, extendPin, slice, promise);
    return promise.future();
  }

  private <T> void submitSlice(
      Loop loop,
      BooleanSupplier isCallEnded,
      LongConsumer extendPin,
      Supplier<@Nullable T> slice,
      Promise<T> promise) {
    if (isCallEnded.getAsBoolean()) {
      promise.fail(EtcdError.REQUEST_CANCELED.exception());
      return;
    }
    extendPin.accept(loop.nowNs() + PIN_TIMEOUT_NS);
    readers
        .submit(loop, slice, EtcdError.TOO_MANY_REQUESTS)
        .onFailure(promise::fail)
        .onSuccess(result -> {
          if (result == null) {
            submitSlice(loop, isCallEnded, extendPin, slice, promise);
          } else {
            promise.complete(result);
          }
        });
  }
}
