package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One watch across streams and members. Its position, {@link #next}, moves only by whole revisions,
 * so it can be created anew from there at any moment. Public methods are for any thread, the others
 * for the event loop.
 */
public final class Subscription {

  /** About what the objects of an event take beside its bytes. */
  private static final int EVENT_OVERHEAD_BYTES = 256;

  /** Is called on a callback thread, one call at a time. */
  public interface Sink {
    void onEvents(List<Event> events, long revision, boolean listing);

    void onError(MooringException error);
  }

  /** The id on the present stream. */
  long id;

  /** How many progress requests the stream had sent when the member confirmed the watch. */
  long createdAtProgress;

  /** The revision of the member at that moment. */
  long createdAtRevision;

  /** Whether it wants events: not while it lists, lags or backs off. */
  boolean attached;

  boolean deniedBefore;

  private final Watches watches;
  private final Transport transport;
  private final ByteString key;
  private final ByteString end;
  private final boolean previous;
  private final Sink sink;
  private final Mailbox mailbox;
  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private final AtomicLong bufferedBytes = new AtomicLong();

  /** The mod revision of each key that the listener knows; null unless the watch lists. */
  private @Nullable Map<ByteString, Long> known;

  /** The first revision that has not been handed to the mailbox; 0 for now. */
  private long next;

  /** The events of a revision whose last fragment has not come. */
  private List<Event> partial = List.of();

  private long partialBytes;
  private long clusterId;

  /** A revision that the store is known to have had. The position may lie in the future. */
  private long reached;

  private boolean mustList;
  private boolean ended;
  private int failures;
  private volatile boolean lagging;
  private volatile boolean closed;
  private volatile long seen;

  Subscription(
      Watches watches,
      ByteString key,
      ByteString end,
      long revision,
      boolean previous,
      boolean listing,
      Sink sink) {
    this.watches = watches;
    this.transport = watches.transport;
    this.key = key;
    this.end = end;
    this.previous = previous;
    this.sink = sink;
    mailbox = transport.newMailbox();
    next = revision;
    known = listing ? new HashMap<>() : null;
    mustList = listing;
  }

  /** Returns a future for the start, with the client's timeout. */
  public CompletableFuture<Void> ready() {
    CompletableFuture<Void> limited = started.copy();
    if (!limited.isDone()) {
      transport.loop.execute(
          () -> {
            Runnable cancel =
                transport.loop.schedule(
                    transport.settings.timeoutNs,
                    () -> limited.completeExceptionally(watches.whyNotReady()));
            var unused = limited.whenComplete((nothing, error) -> cancel.run());
          });
    }
    return transport.publish(limited);
  }

  /** Returns the revision up to which the listener has seen everything. */
  public long revision() {
    return seen;
  }

  /** Ends the watch without telling the sink. */
  public void close() {
    closed = true;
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

  /** Tells the sink, after all events. Any thread. */
  void report(MooringException error) {
    started.completeExceptionally(error);
    mailbox.execute(
        () -> {
          if (!closed) {
            sink.onError(error);
          }
        });
  }

  /** Goes on from the position. */
  void proceed() {
    if (ended) {
      return;
    }
    if (mustList) {
      watches.requestListing(this);
    } else {
      watches.attach(this);
    }
  }

  void retryLater() {
    watches.detach(this);
    transport.loop.schedule(Backoff.delayNs(++failures), this::proceed);
  }

  WatchCreateRequest createRequest() {
    partial = List.of();
    partialBytes = 0;
    return WatchCreateRequest.newBuilder()
        .setWatchId(id)
        .setKey(key)
        .setRangeEnd(end)
        .setStartRevision(next)
        .setPrevKv(previous)
        .setProgressNotify(true)
        .setFragment(true)
        .build();
  }

  void onCreated(ResponseHeader header) {
    deniedBefore = false;
    boolean replaced = clusterId != 0 && clusterId != header.getClusterId();
    clusterId = header.getClusterId();
    if (replaced) {
      onHistoryReplaced();
      return;
    }
    if (header.getRevision() < reached) {
      checkForRestore();
    }
    reached =
        Math.max(reached, Math.min(header.getRevision(), next == 0 ? Long.MAX_VALUE : next - 1));
    if (next == 0) {
      next = header.getRevision() + 1;
    }
    publishPosition();
    if (known == null) {
      started.complete(null);
    }
  }

  /** The member is behind this watch. Either it lags, or the store was restored from a backup. */
  private void checkForRestore() {
    long existed = reached;
    long askedFor = id;
    RangeRequest any = RangeRequest.newBuilder().setKey(key).setCountOnly(true).build();
    var unused =
        transport
            .send(Call.of(Rpc.RANGE, any))
            .whenComplete(
                (read, error) -> {
                  if (ended || id != askedFor || !attached) {
                    return;
                  }
                  if (error == null && read.getHeader().getRevision() < existed) {
                    onHistoryReplaced();
                  } else if (error != null && Failure.isUnanswered(error)) {
                    retryLater();
                  }
                });
  }

  private void onHistoryReplaced() {
    if (known != null) {
      known.replaceAll((each, revision) -> -1L); // equal revisions no longer mean equal values
    }
    onCompacted("the store has been replaced by one with another history");
  }

  void onProgress(long revision) {
    if (partial.isEmpty()) {
      next = Math.max(next, revision + 1);
      reached = Math.max(reached, revision);
      publishPosition();
    }
  }

  private void publishPosition() {
    if (bufferedBytes.get() == 0 && !closed) {
      seen = next - 1;
    }
  }

  void onCompacted(String why) {
    if (known == null) {
      fail(new MooringException(Reason.COMPACTED, why + "; the watch needs revision " + next));
    } else {
      mustList = true;
      retryLater();
    }
  }

  void onResponse(WatchResponse response) {
    if (response.getEventsCount() == 0) {
      onProgress(response.getHeader().getRevision());
      return;
    }
    failures = 0;
    List<Event> events = response.getEventsList();
    if (response.getFragment() || !partial.isEmpty()) {
      events = joinFragment(events, response.getFragment());
    }
    if (partialBytes > transport.settings.maxResponseBytes) {
      fail(
          new MooringException(
              Reason.LIMIT_EXCEEDED,
              "the events of revision " + revisionOf(partial.get(0)) + " exceed maxResponseBytes"));
      return;
    }
    if (!events.isEmpty() && revisionOf(events.get(0)) < next) {
      events = events.stream().filter(event -> revisionOf(event) >= next).toList();
    }
    if (!events.isEmpty()) {
      remember(events);
      deliver(events, revisionOf(events.get(events.size() - 1)), false);
    }
  }

  /** Returns the events of the revisions that are complete, and keeps the rest. */
  private List<Event> joinFragment(List<Event> events, boolean more) {
    List<Event> joined = partial.isEmpty() ? new ArrayList<>() : partial;
    int before = joined.size();
    joined.addAll(events);
    long last = revisionOf(joined.get(joined.size() - 1));
    if (more && revisionOf(joined.get(0)) == last) {
      partial = joined;
      partialBytes += size(joined.subList(before, joined.size()));
      return List.of();
    }
    int cut = joined.size();
    while (more && revisionOf(joined.get(cut - 1)) == last) {
      cut--;
    }
    partial = new ArrayList<>(joined.subList(cut, joined.size()));
    partialBytes = size(partial);
    return joined.subList(0, cut);
  }

  private void remember(List<Event> events) {
    if (known != null) {
      for (Event event : events) {
        if (event.getType() == Event.EventType.DELETE) {
          known.remove(event.getKv().getKey());
        } else {
          known.put(event.getKv().getKey(), revisionOf(event));
        }
      }
    }
  }

  private void deliver(List<Event> events, long revision, boolean listing) {
    next = revision + 1;
    reached = revision;
    long bytes = size(events) + (long) EVENT_OVERHEAD_BYTES * (events.size() + 1);
    long own = bufferedBytes.addAndGet(bytes);
    long ofAll = watches.bufferedBytes.addAndGet(bytes);
    // One update is always allowed, so that a listener that keeps up is never cancelled.
    Settings limits = transport.settings;
    if (own > bytes && (own > limits.watchBufferBytes || ofAll > limits.allWatchBuffersBytes)) {
      lagging = true; // seen by this update's own task at the latest
      watches.detach(this);
    }
    transport.stats.watchEvents.add(events.size());
    mailbox.execute(
        () -> {
          try {
            if (!closed) {
              sink.onEvents(events, revision, listing);
            }
          } finally {
            onConsumed(revision, bytes);
          }
        });
  }

  /** On the callback thread. */
  private void onConsumed(long revision, long bytes) {
    if (!closed) {
      seen = revision;
    }
    started.complete(null);
    watches.bufferedBytes.addAndGet(-bytes);
    if (bufferedBytes.addAndGet(-bytes) == 0 && lagging) {
      lagging = false;
      transport.loop.execute(this::proceed);
    }
  }

  /** Reads the range, and delivers how it differs from what the listener knows. */
  void list() {
    RangeRequest range = RangeRequest.newBuilder().setKey(key).setRangeEnd(end).build();
    listPage(new Pager(transport, range, true), new HashMap<>(2), new ArrayList<>());
  }

  private void listPage(Pager pager, Map<ByteString, Long> found, List<Event> changes) {
    Map<ByteString, Long> before = known;
    if (ended || before == null) {
      watches.onListingEnded();
      return;
    }
    if (!pager.hasNext()) {
      watches.onListingEnded();
      onListed(before, found, changes, pager.revision());
      return;
    }
    var unused =
        pager
            .next()
            .whenComplete(
                (page, error) -> {
                  if (error != null) {
                    watches.onListingEnded();
                    onListingFailed(Transport.unwrap(error));
                    return;
                  }
                  for (KeyValue kv : page) {
                    found.put(kv.getKey(), kv.getModRevision());
                    if (before.getOrDefault(kv.getKey(), 0L) != kv.getModRevision()) {
                      changes.add(Event.newBuilder().setKv(kv).build());
                    }
                  }
                  listPage(pager, found, changes);
                });
  }

  private void onListed(
      Map<ByteString, Long> before, Map<ByteString, Long> found, List<Event> changes, long at) {
    changes.sort(Comparator.comparingLong(Subscription::revisionOf));
    before.keySet().stream()
        .filter(each -> !found.containsKey(each))
        .sorted(ByteString.unsignedLexicographicalComparator())
        .map(gone -> KeyValue.newBuilder().setKey(gone).setModRevision(at))
        .forEach(
            kv ->
                changes.add(Event.newBuilder().setType(Event.EventType.DELETE).setKv(kv).build()));
    known = found;
    mustList = false;
    failures = 0;
    deliver(changes, at, true);
    if (!lagging) {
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
