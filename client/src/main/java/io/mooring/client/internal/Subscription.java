package io.mooring.client.internal;

import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.Event;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One watch, which outlives individual streams and members. Its position, {@link #nextRevision},
 * advances only by whole revisions, so the watch can be recreated from there at any time. Public
 * methods may be called on any thread, and the others only on the event loop.
 *
 * <p>The watch is attached to the stream except while it is reading its range, waiting for a
 * lagging listener, or backing off. Each of those states ends with a call to {@link #proceed}. If
 * events are no longer available, a watch with a listing lists the range again, and any other watch
 * fails.
 */
public final class Subscription {

  /** The approximate heap overhead of an event's objects, in addition to its serialized size. */
  private static final int EVENT_OVERHEAD_BYTES = 256;

  /** Called on a callback thread, one call at a time. */
  public interface Sink {
    void onEvents(List<Event> events, long revision, boolean listing);

    void onError(MooringException error);
  }

  boolean attached;

  boolean retriedWithNewToken;

  private final WatchMultiplexer watches;
  private final Transport transport;
  private final WatchedRange range;
  private final boolean withPrevKv;
  private final Sink sink;
  private final CallbackMailbox mailbox;
  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final CompletableFuture<Void> outcome = new CompletableFuture<>();
  private final AtomicLong bufferedBytes = new AtomicLong();

  /**
   * The first revision that has not been handed to the mailbox, or 0 to start at the current
   * revision.
   */
  private long nextRevision;

  /** The events of a revision whose last fragment has not arrived yet. */
  private final List<Event> partialEvents = new ArrayList<>();

  private long partialBytes;
  private long clusterId;

  /**
   * A revision that the store is known to have reached. The position, in contrast, may be in the
   * future.
   */
  private long reachedRevision;

  /**
   * The {@link RestoreDetector#interruptions} count at which the position was last known to be
   * valid.
   */
  private long verifiedAtInterruptions;

  /**
   * The revision at which the next create request starts instead of the position, or 0 for none.
   */
  private long earlyStartRevision;

  private boolean startedEarly;
  private boolean mustList;
  private boolean ended;
  private int failures;
  private volatile boolean lagging;
  private volatile boolean closed;
  private volatile long seenRevision;

  Subscription(
      WatchMultiplexer watches, WatchedRange range, long revision, boolean withPrevKv, Sink sink) {
    this.watches = watches;
    this.transport = watches.transport;
    this.range = range;
    this.withPrevKv = withPrevKv;
    this.sink = sink;
    mailbox = transport.newMailbox();
    nextRevision = revision;
    mustList = range.withListing;
  }

  /**
   * Returns a future that completes when the watch has started, subject to the client's timeout.
   */
  public CompletableFuture<Void> ready() {
    CompletableFuture<Void> timed = started.copy();
    if (!timed.isDone()) {
      transport.loop.execute(() -> {
        Runnable cancel =
            transport.loop.schedule(
                transport.settings.timeoutNs,
                () -> timed.completeExceptionally(watches.notStartedError()));
        var _ = timed.whenComplete((nothing, error) -> cancel.run());
      });
    }
    return transport.publish(timed);
  }

  /**
   * Lets a watch with a listing start from a serializable read if its first listing is overdue for
   * lack of a leader. That listing stays pending, and later delivers the difference.
   */
  public void allowStaleStart() {
    transport.loop.execute(() -> {
      // Time already spent without a leader counts, so that lookups during a partition are quick.
      // The listing always gets a head start, because the outage may have ended unnoticed.
      long timeoutNs = transport.settings.failoverTimeoutNs;
      long remainingNs = timeoutNs - transport.connectionManager.leaderlessNs();
      transport.loop.schedule(Math.max(remainingNs, timeoutNs / 8), this::startStale);
    });
  }

  private void retryStaleStart() {
    transport.loop.schedule(transport.settings.failoverTimeoutNs, this::startStale);
  }

  private void startStale() {
    if (ended || reachedRevision != 0) {
      return;
    }
    if (transport.connectionManager.isLeaderless()) {
      RangeRequest request = range.rangeRequest().setSerializable(true).build();
      listStale(new Pager(transport, request, true), range.new Listing());
    } else {
      retryStaleStart();
    }
  }

  private void listStale(Pager pager, WatchedRange.Listing listing) {
    var _ =
        pager
            .next()
            .whenComplete((page, error) -> {
              if (ended || reachedRevision != 0) {
                return;
              }
              if (error != null) {
                retryStaleStart(); // only the pending listing may fail the watch
                return;
              }
              page.forEach(listing::add);
              if (pager.hasNext()) {
                listStale(pager, listing);
              } else {
                deliver(listing.finish(pager.revision()), pager.revision(), true);
              }
            });
  }

  /** Returns the revision up to which the listener has seen everything. */
  public long revision() {
    return seenRevision;
  }

  /**
   * Returns a future that completes on {@link #close}, or fails after the sink has received the
   * error.
   */
  public CompletableFuture<Void> ended() {
    return transport.publish(outcome);
  }

  /** Closes the watch. The future completes when the last call to the sink has returned. */
  public CompletableFuture<Void> closeAsync() {
    close();
    return transport.publish(mailbox.drained());
  }

  /** Ends the watch without notifying the sink. */
  public void close() {
    closed = true;
    outcome.complete(null);
    if (!started.isDone()) {
      started.completeExceptionally(new MooringException(Reason.CLOSED, "the watch is closed"));
    }
    transport.loop.execute(this::end);
  }

  private void end() {
    ended = true;
    watches.remove(this);
  }

  void fail(MooringException error) {
    if (!ended) {
      end();
      report(error);
    }
  }

  /** Reports an error to the sink, after all pending events. May be called on any thread. */
  void report(MooringException error) {
    started.completeExceptionally(error);
    mailbox.execute(() -> {
      try {
        if (!closed) {
          sink.onError(error);
        }
      } finally {
        outcome.completeExceptionally(error);
      }
    });
  }

  /** Resumes from the current position. */
  void proceed() {
    if (ended) {
      return;
    }
    if (mustList) {
      watches.requestRead(this);
    } else {
      watches.attach(this);
    }
  }

  void retryLater() {
    watches.detach(this);
    transport.loop.schedule(Backoff.delayNs(++failures), this::proceed);
  }

  WatchCreateRequest createRequest(long id) {
    clearPartial();
    startedEarly = earlyStartRevision != 0;
    long start = startedEarly ? earlyStartRevision : nextRevision;
    earlyStartRevision = 0;
    return WatchCreateRequest.newBuilder()
        .setWatchId(id)
        .setKey(range.key)
        .setRangeEnd(range.end)
        .setStartRevision(start)
        .setPrevKv(withPrevKv)
        .setProgressNotify(true)
        .setFragment(true)
        .build();
  }

  void onCreated(ResponseHeader header) {
    retriedWithNewToken = false;
    if (detectClusterChange(header)) {
      onGap(Reason.COMPACTED, RestoreDetector.HISTORY_REPLACED_MESSAGE);
      return;
    }
    long revision = header.getRevision();
    if (nextRevision == 0) {
      nextRevision = revision + 1;
    }
    reachedRevision = Math.max(reachedRevision, Math.min(revision, nextRevision - 1));
    verifiedAtInterruptions = transport.restoreDetector.interruptions();
    if (reachedRevision < nextRevision - 1 && !startedEarly) {
      // A watch that starts at a future revision stops progress responses for its whole stream, so
      // recreate it at the member's next revision.
      earlyStartRevision = revision + 1;
      watches.detach(this);
      watches.attach(this);
      return;
    }
    publishPosition();
    if (!range.withListing) {
      started.complete(null);
    }
  }

  private boolean detectClusterChange(ResponseHeader header) {
    long before = clusterId;
    if (header.getClusterId() != 0) { // etcd's gRPC proxy sometimes omits it
      clusterId = header.getClusterId();
    }
    return before != 0 && before != clusterId;
  }

  void onProgress(long revision) {
    if (partialEvents.isEmpty()) {
      nextRevision = Math.max(nextRevision, revision + 1);
      reachedRevision = Math.max(reachedRevision, revision);
      publishPosition();
    }
  }

  private void publishPosition() {
    if (bufferedBytes.get() == 0 && !closed) {
      seenRevision = nextRevision - 1;
    }
  }

  void onCompacted(long revision) {
    if (startedEarly && revision <= nextRevision) {
      retryLater();
    } else {
      onGap(Reason.COMPACTED, "history before revision " + revision + " has been compacted");
    }
  }

  void onHistoryReplaced() {
    if (reachedRevision != 0) {
      onGap(Reason.COMPACTED, RestoreDetector.HISTORY_REPLACED_MESSAGE);
    }
  }

  /** Handles the case where the events from the current position onward are unavailable. */
  private void onGap(Reason reason, String message) {
    if (!range.withListing) {
      fail(new MooringException(reason, message + "; the watch needs revision " + nextRevision));
      return;
    }
    mustList = true;
    if (attached) {
      retryLater();
    }
  }

  /** Delivers the complete revisions, and buffers the rest until the next fragment. */
  void onResponse(WatchResponse response) {
    if (response.getEventsCount() == 0) {
      onProgress(response.getHeader().getRevision());
      return;
    }
    failures = 0;
    List<Event> complete = new ArrayList<>(response.getEventsCount());
    for (Event event : response.getEventsList()) {
      if (!partialEvents.isEmpty() && revisionOf(event) != revisionOf(partialEvents.get(0))) {
        complete.addAll(partialEvents);
        clearPartial();
      }
      if (revisionOf(event) >= nextRevision) {
        partialEvents.add(event);
        partialBytes += event.getSerializedSize();
      }
      if (partialBytes > transport.settings.maxResponseBytes) {
        clearPartial();
        deliverEvents(complete);
        onGap(
            Reason.LIMIT_EXCEEDED,
            "the events of revision " + revisionOf(event) + " exceed maxResponseBytes");
        return;
      }
    }
    if (!response.getFragment()) {
      complete.addAll(partialEvents);
      clearPartial();
    }
    deliverEvents(complete);
  }

  private void clearPartial() {
    partialEvents.clear();
    partialBytes = 0;
  }

  private void deliverEvents(List<Event> events) {
    if (!events.isEmpty()) {
      range.apply(events);
      deliver(events, revisionOf(events.getLast()), false);
    }
  }

  /**
   * Queues an update for the listener. Returns false if the listener is lagging, in which case
   * {@link #proceed} is called once it has caught up.
   */
  private boolean deliver(List<Event> events, long revision, boolean listing) {
    nextRevision = revision + 1;
    reachedRevision = revision;
    long bytes = size(events) + (long) EVENT_OVERHEAD_BYTES * (events.size() + 1);
    long thisWatchBytes = bufferedBytes.addAndGet(bytes);
    long allWatchesBytes = watches.bufferedBytes.addAndGet(bytes);
    // A watch may always buffer one update, so it is never detached while its listener keeps up.
    ClientSettings limits = transport.settings;
    boolean full =
        thisWatchBytes > bytes
            && (thisWatchBytes > limits.maxWatchBufferBytes
                || allWatchesBytes > limits.maxTotalWatchBufferBytes);
    if (full) {
      lagging = true; // set before this update's task is queued, so that the task is sure to see it
      watches.detach(this);
    }
    transport.stats.watchEvents.add(events.size());
    mailbox.execute(() -> {
      try {
        if (!closed) {
          sink.onEvents(events, revision, listing);
        }
      } finally {
        onConsumed(revision, bytes);
      }
    });
    return !full;
  }

  /** Runs on the callback thread. */
  private void onConsumed(long revision, long bytes) {
    if (!closed) {
      seenRevision = revision;
    }
    started.complete(null);
    watches.bufferedBytes.addAndGet(-bytes);
    if (bufferedBytes.addAndGet(-bytes) == 0 && lagging) {
      lagging = false;
      transport.loop.execute(this::proceed);
    }
  }

  /**
   * Returns whether the position may come from a different store than the one behind the current
   * stream.
   */
  boolean mustVerify() {
    return reachedRevision != 0
        && verifiedAtInterruptions != transport.restoreDetector.interruptions();
  }

  void verifyFirst() {
    watches.detach(this);
    watches.requestRead(this);
  }

  /** Returns a request for the watched keys. */
  RangeRequest rangeRequest() {
    return range.rangeRequest().build();
  }

  /** Performs the read that this watch requested: a listing or a verification. */
  void read() {
    if (ended) {
      watches.onReadEnded();
    } else if (mustList) {
      clusterId = 0;
      verifiedAtInterruptions = transport.restoreDetector.interruptions();
      list(new Pager(transport, rangeRequest(), true), range.new Listing());
    } else {
      verify();
    }
  }

  /**
   * Reads the range as of {@link #reachedRevision}, and compares it with what the listener has
   * seen.
   */
  private void verify() {
    long interruptions = transport.restoreDetector.interruptions();
    var call =
        new Call<>(
            Rpc.READ_TXN, range.verificationRequest(reachedRevision), range::matchesDelivered);
    var _ =
        transport
            .restoreDetector
            .reportIfReplaced(transport.callInternal(call))
            .whenComplete((same, error) -> {
              watches.onReadEnded();
              if (error != null && AttemptFailure.isNoResponse(error)) {
                retryLater();
                return;
              }
              // If the revision is compacted or permission is denied, the create request will
              // report it.
              verifiedAtInterruptions = interruptions;
              proceed();
            });
  }

  /** Reads the remaining pages, and delivers the difference from what the listener has seen. */
  private void list(Pager pager, WatchedRange.Listing listing) {
    var _ =
        pager
            .next()
            .whenComplete((page, error) -> {
              if (error != null) {
                watches.onReadEnded();
                onListingFailed(Transport.unwrap(error));
                return;
              }
              page.forEach(listing::add);
              if (ended) {
                watches.onReadEnded();
              } else if (pager.hasNext()) {
                list(pager, listing);
              } else {
                watches.onReadEnded();
                onListed(listing.finish(pager.revision()), pager.revision());
              }
            });
  }

  private void onListed(List<Event> changes, long revision) {
    mustList = false;
    failures = 0;
    if (deliver(changes, revision, true)) {
      proceed();
    }
  }

  private void onListingFailed(Throwable error) {
    if (!(error instanceof MooringException failure)) {
      fail(new MooringException(Reason.REFUSED, "cannot list the range: " + error, error));
    } else if (failure.reason() == Reason.UNAVAILABLE || failure.reason() == Reason.COMPACTED) {
      retryLater();
    } else {
      fail(failure);
    }
  }

  private static long revisionOf(Event event) {
    return event.getKv().getModRevision();
  }

  private static long size(List<Event> events) {
    long bytes = 0;
    for (Event event : events) {
      bytes += event.getSerializedSize();
    }
    return bytes;
  }
}
