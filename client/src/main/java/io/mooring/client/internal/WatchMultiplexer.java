package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Multiplexes all of a client's watches on one stream, and recreates them on a new stream when the
 * stream ends. The stream is never paused; if a listener lags, only its watch is canceled on the
 * stream. Confined to the event loop.
 */
public final class WatchMultiplexer {

  private static final int MAX_CONCURRENT_READS = 32;

  final Transport transport;

  /** The total size of the events queued for all listeners. */
  final AtomicLong bufferedBytes = new AtomicLong();

  private final Set<Subscription> subscriptions = new LinkedHashSet<>();

  private final Queue<Subscription> pendingReads = new ArrayDeque<>();
  private int readsInFlight;
  private @Nullable WatchStream stream;
  private boolean backingOff;
  private int failures;
  private @Nullable MooringException lastError;
  private boolean closed;

  public WatchMultiplexer(Transport transport) {
    this.transport = transport;
    transport.restoreDetector.addReplacementListener(
        () -> List.copyOf(subscriptions).forEach(Subscription::onHistoryReplaced));
    transport.addCloseHook(() -> {
      closed = true;
      closeStream(); // avoids sending a cancel request for each watch
      List.copyOf(subscriptions).forEach(watch -> watch.fail(Transport.closedError()));
      return CompletableFuture.completedFuture(null);
    });
  }

  /**
   * Starts a watch. May be called on any thread.
   *
   * @param revision the revision of the first event, or 0 to start at the current revision
   */
  public Subscription subscribe(
      ByteString key,
      ByteString end,
      long revision,
      boolean withPrevKv,
      boolean withListing,
      Subscription.Sink sink) {
    Subscription watch =
        new Subscription(this, new WatchedRange(key, end, withListing), revision, withPrevKv, sink);
    if (transport.isClosing() || !transport.loop.execute(() -> add(watch))) {
      watch.report(Transport.closedError());
    }
    return watch;
  }

  private void add(Subscription watch) {
    if (closed) {
      watch.report(Transport.closedError());
    } else {
      subscriptions.add(watch);
      transport.stats.watches.set(subscriptions.size());
      watch.proceed();
    }
  }

  void remove(Subscription watch) {
    subscriptions.remove(watch);
    transport.stats.watches.set(subscriptions.size());
    detach(watch);
    if (subscriptions.isEmpty()) {
      closeStream();
    }
  }

  void attach(Subscription watch) {
    if (!watch.attached) {
      watch.attached = true;
      if (stream != null) {
        stream.create(watch);
      } else if (!backingOff) {
        open();
      }
    }
  }

  List<Subscription> attached() {
    return subscriptions.stream().filter(watch -> watch.attached).toList();
  }

  void detach(Subscription watch) {
    watch.attached = false;
    if (stream != null) {
      stream.cancel(watch);
    }
  }

  /**
   * Queues a watch to read its range. Only a few reads run concurrently, because thousands of
   * watches may need one after an outage.
   */
  void requestRead(Subscription watch) {
    pendingReads.add(watch);
    startReads();
  }

  void onReadEnded() {
    readsInFlight--;
    transport.loop.execute(this::startReads);
  }

  private void startReads() {
    while (readsInFlight < MAX_CONCURRENT_READS && !pendingReads.isEmpty()) {
      readsInFlight++;
      pendingReads.remove().read();
    }
  }

  /** Returns an error that explains why a watch has not started. */
  MooringException notStartedError() {
    String prefix = "the watch has not started yet: ";
    return transport.connectionManager.connection() != null && lastError != null
        ? new MooringException(Reason.UNAVAILABLE, prefix + lastError.getMessage(), lastError)
        : transport.unreachableError(prefix);
  }

  private void open() {
    backingOff = false;
    if (stream == null && subscriptions.stream().anyMatch(watch -> watch.attached)) {
      stream = new WatchStream(this);
      stream.open();
    }
  }

  private void closeStream() {
    if (stream != null) {
      stream.close();
      stream = null;
    }
  }

  void onStreamServed() {
    failures = 0;
    lastError = null;
  }

  void onStreamEnded(@Nullable MooringException error) {
    lastError = error;
    reopenLater();
    // Behind a proxy, the store can change while the connection stays open.
    transport.restoreDetector.onInterrupted();
  }

  void reopenLater() {
    closeStream();
    backingOff = true;
    transport.loop.schedule(Backoff.delayNs(++failures), this::open);
  }
}
