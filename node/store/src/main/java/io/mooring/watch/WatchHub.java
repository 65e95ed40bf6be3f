package io.mooring.watch;

import io.mooring.api.storage.PinRegistry;
import io.mooring.apply.ChangeEvent;
import io.mooring.apply.EventBatch;
import io.mooring.apply.EventSink;
import io.mooring.apply.RevisionEvents;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Mailbox;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.read.ReaderPool;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Delivers events to all watchers on one client event loop. The apply thread offers event batches
 * through a bounded mailbox. The hub's revision is the last one that it has delivered, and all
 * synced watchers are at that revision. A watcher that cannot accept an event when it arrives
 * becomes unsynced and reads the event from the engine later, so nothing is buffered for it.
 *
 * <p>If the mailbox is full, the batch is dropped. The hub then detects the gap and skips to the
 * latest revision, and all watchers read the missing events from the engine. No event is lost, and
 * no write has to wait.
 */
public final class WatchHub implements EventSink {

  /** 2^64 divided by the golden ratio. Its multiples are spread evenly over the range of a long. */
  private static final long JITTER_STEP = 0x9e3779b97f4a7c15L;

  private final Loop loop;
  private final Supplier<View> latestView;
  private final WatchResponses responses;
  private final WatchLimits limits;
  private final Mailbox<EventBatch> mailbox;
  private final MemoryAccount queueMemory;
  private final AtomicBoolean batchDropped = new AtomicBoolean();

  private final KeyRangeTree<Watcher> synced = new KeyRangeTree<>();
  private final List<Watcher> matched = new ArrayList<>();
  private final List<WatchSession> progressRequests = new ArrayList<>();
  private final Set<WatchSession> sessions = new HashSet<>();
  private final RecentEvents recentEvents;
  private final CatchUp catchUp;
  private final LargeRevisionReads revisionReads;
  private final ArrayDeque<EventBatch> backlog = new ArrayDeque<>();
  private final AtomicInteger watcherCount = new AtomicInteger();
  private final AtomicInteger prevKvCount = new AtomicInteger();
  private final AtomicInteger syncedCount = new AtomicInteger();
  private final AtomicInteger streamCount = new AtomicInteger();
  private final AtomicLong queuedEvents = new AtomicLong();
  private final WatchMeter meter = new WatchMeter();
  private long revision;

  /** The number of revisions already processed in the backlog's first batch. */
  private int backlogPosition;

  /**
   * The number of matches in the current revision. An event that three watchers want counts three
   * times.
   */
  private int matchedEventCount;

  /**
   * Whether the matched events are too many or too large to deliver directly, so that their
   * watchers must catch up instead.
   */
  private boolean oversized;

  /** The number of matched watchers that have been served. */
  private int writtenWatchers;

  /** The number of streams opened since startup. */
  private long openedStreams;

  private final CoalescingTask nextDrain;
  private final CoalescingTask nextCatchUp;

  /**
   * Creates a hub. The caller must register it with the apply driver, and then call {@link #start}.
   *
   * @param latestView supplies this member's latest view. A view is published before its events are
   *     offered
   * @param readers the threads that read history
   * @param pins the engine's pin registry, for keeping history readable
   */
  public WatchHub(
      Loop loop,
      Supplier<View> latestView,
      ReaderPool readers,
      PinRegistry pins,
      WatchResponses responses,
      WatchLimits limits) {
    this.loop = loop;
    this.latestView = latestView;
    this.responses = responses;
    this.limits = limits;
    this.queueMemory = limits.eventMemory().subaccount(limits.maxQueuedBytes());
    this.revision = latestView.get().revision();
    this.recentEvents =
        new RecentEvents(limits.maxRecentRevisions(), limits.maxRecentBytes(), revision + 1);
    this.catchUp = new CatchUp(this, limits, readers, pins);
    this.revisionReads = new LargeRevisionReads(this, readers);
    this.mailbox = new Mailbox<>(loop, limits.maxQueuedBatches(), this::receive);
    this.nextDrain = CoalescingTask.soon(loop, this::drainBacklog);
    this.nextCatchUp = CoalescingTask.soon(loop, catchUp::startReads);
  }

  /**
   * Skips to the member's current revision, because earlier events were not offered to this hub.
   */
  public void start() {
    skipTo(latestView.get().revision());
  }

  /** Opens a session for a new stream. Must be called on the hub's event loop. */
  public WatchSession open(WatchStream stream) {
    Check.that(loop.isCurrent(), "a hub was used outside of its loop");
    // Add jitter, so that streams that open together do not all send progress notifications at the
    // same time.
    long spread = openedStreams++ * JITTER_STEP & Long.MAX_VALUE;
    long extraNs = spread % Math.max(1, limits.progressNotifyNs() / 10);
    if (streamCount.incrementAndGet() == 1) {
      // This order misses no event: after the increment, offer() queues batches again, and the view
      // read here includes all earlier batches.
      skipTo(latestView.get().revision());
    }
    WatchSession session =
        new WatchSession(this, stream, responses, limits.progressNotifyNs() + extraNs);
    sessions.add(session);
    return session;
  }

  @Override
  public boolean offer(EventBatch batch) {
    if (streamCount.get() == 0) {
      return true; // a future stream will start from a newer view
    }
    if (batch.view().revision() == batch.fromRevision() && batch.revisions().isEmpty()) {
      return true; // no key changed, as for a lease grant, so skip the wakeup
    }
    long bytes = sizeBytes(batch);
    // An idle hub accepts even a batch that exceeds the limit, which otherwise could never be
    // delivered.
    if (queueMemory.tryAcquireOrIfEmpty(bytes)) {
      if (mailbox.offer(batch)) {
        queuedEvents.addAndGet(eventCount(batch));
        return true;
      }
      queueMemory.release(bytes);
    }
    if (batchDropped.compareAndSet(false, true)) {
      loop.execute(this::recoverDropped); // without waiting for the next batch
    }
    return false;
  }

  @Override
  public boolean wantsPrevKv() {
    return prevKvCount.get() > 0;
  }

  /** Returns the number of watchers in any state. May be called on any thread. */
  public int watcherCount() {
    return watcherCount.get();
  }

  /** Returns the number of synced watchers. May be called on any thread. */
  public int syncedCount() {
    return syncedCount.get();
  }

  /** Returns the number of open streams. May be called on any thread. */
  public int streamCount() {
    return streamCount.get();
  }

  /** Returns the response metrics. May be called on any thread. */
  public WatchMeter meter() {
    return meter;
  }

  /** Returns the number of events queued for the hub. May be called on any thread. */
  public long queuedEvents() {
    return queuedEvents.get();
  }

  /** Returns the size of the events queued for the hub. May be called on any thread. */
  public long queuedBytes() {
    return queueMemory.usedBytes();
  }

  /** Returns whether no event is queued and no watcher is catching up. */
  boolean isIdle() {
    return backlog.isEmpty() && matched.isEmpty() && catchUp.isIdle() && revisionReads.isIdle();
  }

  private void receive(List<EventBatch> batches) {
    backlog.addAll(batches);
    if (!nextDrain.isScheduled()) {
      drainBacklog();
    }
  }

  /** Delivers a limited part of the backlog, and schedules the rest. */
  private void drainBacklog() {
    if (matched.isEmpty()) {
      matchBacklog();
    }
    writeMatched(limits.deliveriesPerTurn());
    if (matched.isEmpty()) {
      respondToProgressRequests();
    }
    if (!matched.isEmpty() || !backlog.isEmpty()) {
      nextDrain.schedule();
    }
  }

  /**
   * Matches the next revisions in the backlog with the synced watchers, up to the same limits as a
   * history read. Each watcher receives all its events in one response, because a response costs
   * far more than an event, and many revisions queue up under load.
   */
  private void matchBacklog() {
    int revisions = 0;
    int rows = 0;
    long bytes = 0;
    while (!backlog.isEmpty()
        && revisions < limits.maxSliceRevisions()
        && rows < limits.maxSliceRows()
        && bytes < limits.maxSliceBytes()) {
      EventBatch batch = backlog.getFirst();
      if (backlogPosition == 0 && batch.fromRevision() > revision) {
        skipTo(batch.view().revision());
      }
      if (batch.unlisted() != null) {
        skipTo(batch.view().revision(), batch.unlisted());
      }
      if (backlogPosition < batch.revisions().size()) {
        RevisionEvents next = batch.revisions().get(backlogPosition++);
        if (next.revision() > revision) {
          rows += next.events().size() + match(next);
          bytes += next.sizeBytes();
          revisions++;
        }
      }
      if (backlogPosition == batch.revisions().size()) {
        skipTo(batch.view().revision());
        releaseDequeued(batch);
        backlog.removeFirst();
        backlogPosition = 0;
      }
    }
  }

  /**
   * Matches a revision with the synced watchers.
   *
   * @return the number of matched events, counted once per watcher
   */
  private int match(RevisionEvents events) {
    revision = events.revision();
    if (watcherCount.get() == 0) {
      recentEvents.reset(revision + 1);
      return 0;
    }
    recentEvents.add(events);
    if (synced.size() == 0) {
      return 0;
    }
    matchedEventCount = 0;
    oversized |= events.events().size() > 1 && events.sizeBytes() > limits.maxRevisionBytes();
    for (ChangeEvent change : events.events()) {
      SharedEvent event = new SharedEvent(revision, change);
      synced.visit(change.key(), watcher -> match(watcher, event));
    }
    return matchedEventCount;
  }

  /**
   * Writes the matched watchers' events.
   *
   * @param limit the maximum number of watchers to serve. The rest are served in the next task, so
   *     that the first ones need not wait for a large fan-out to finish
   */
  private void writeMatched(int limit) {
    int end = (int) Math.min(matched.size(), (long) writtenWatchers + limit);
    while (writtenWatchers < end) {
      Watcher watcher = matched.get(writtenWatchers);
      writeOrDefer(watcher, oversized || writtenWatchers >= limits.maxLiveFanOut());
      watcher.clearPending();
      writtenWatchers++;
    }
    if (writtenWatchers == matched.size()) {
      matched.clear();
      writtenWatchers = 0;
      oversized = false;
    }
  }

  /**
   * Writes a watcher's pending events, or makes it unsynced so that it reads them later.
   *
   * @param defer whether to leave the events to catch-up. After enough watchers have been served,
   *     the rest read the events from memory, so that watchers of later revisions need not wait for
   *     all of them
   */
  private void writeOrDefer(Watcher watcher, boolean defer) {
    if (watcher.state() != Watcher.State.SYNCED) {
      return; // its stream closed while another watcher's response was being written
    }
    if (defer
        || watcher.isMissingPrevKv()
        || !watcher.session().outbox().tryWriteEvents(watcher, revision)) {
      makeUnsynced(watcher, watcher.pending().get(0).revision());
    }
  }

  private void match(Watcher watcher, SharedEvent event) {
    if (oversized && !watcher.pending().isEmpty()) {
      return; // only the first event is needed, to know where catch-up starts
    }
    if (event.revision() >= watcher.minRevision() && watcher.wants(event.change())) {
      oversized |= ++matchedEventCount > limits.maxPendingEvents();
      if (watcher.addPending(event)) {
        matched.add(watcher);
      }
    }
  }

  /**
   * Skips to a revision without delivering its events. Synced watchers must read them from the
   * engine.
   */
  private void skipTo(long target) {
    skipTo(target, null);
  }

  /**
   * Skips to a revision without delivering its events.
   *
   * @param changed a range that contains all changed keys, so that watchers of other keys stay
   *     synced; null if the keys are unknown
   */
  private void skipTo(long target, @Nullable KeyRange changed) {
    if (target <= revision) {
      return;
    }
    writeMatched(Integer.MAX_VALUE); // flush first, because catch-up resumes after these events
    long first = revision + 1;
    revision = target;
    recentEvents.reset(target + 1);
    List<Watcher> behind = new ArrayList<>();
    synced.visitAll(watcher -> {
      if (watcher.minRevision() <= target
          && (changed == null || changed.overlaps(watcher.spec().range()))) {
        behind.add(watcher);
      }
    });
    for (Watcher watcher : behind) {
      makeUnsynced(watcher, Math.max(first, watcher.minRevision()));
    }
  }

  private void recoverDropped() {
    batchDropped.set(false);
    for (EventBatch batch : backlog) {
      releaseDequeued(batch);
    }
    backlog.clear(); // the latest view includes all of these batches
    backlogPosition = 0;
    skipTo(latestView.get().revision());
    respondToProgressRequests();
  }

  private void makeUnsynced(Watcher watcher, long firstMissed) {
    removeFromTree(watcher);
    watcher.raiseMinRevision(firstMissed);
    addUnsynced(watcher);
  }

  private void respondToProgressRequests() {
    if (!progressRequests.isEmpty()) {
      progressRequests.removeIf(WatchSession::respondToProgressRequests);
    }
  }

  private void releaseDequeued(EventBatch batch) {
    queueMemory.release(sizeBytes(batch));
    queuedEvents.addAndGet(-eventCount(batch));
  }

  private static long eventCount(EventBatch batch) {
    long count = 0;
    List<RevisionEvents> revisions = batch.revisions();
    for (int i = 0; i < revisions.size(); i++) {
      count += revisions.get(i).events().size();
    }
    return count;
  }

  private static long sizeBytes(EventBatch batch) {
    long size = 64;
    List<RevisionEvents> revisions = batch.revisions();
    for (int i = 0; i < revisions.size(); i++) {
      size += revisions.get(i).sizeBytes();
    }
    return size;
  }

  /** Returns the hub's client event loop. */
  public Loop loop() {
    return loop;
  }

  /**
   * Visits each client stream that has watchers, with its watcher count. Must be called on the
   * hub's event loop.
   */
  public void forEachClient(ObjIntConsumer<WatchClient> visitor) {
    for (WatchSession session : sessions) {
      WatchClient client = session.client();
      if (client != null && session.watcherCount() > 0) {
        visitor.accept(client, session.watcherCount());
      }
    }
  }

  Set<WatchSession> sessions() {
    return sessions;
  }

  WatchLimits limits() {
    return limits;
  }

  LargeRevisionReads revisionReads() {
    return revisionReads;
  }

  RecentEvents recentEvents() {
    return recentEvents;
  }

  View latestView() {
    return latestView.get();
  }

  /**
   * Returns the last revision that was matched with the synced watchers. It has been or will be
   * delivered.
   */
  long revision() {
    return revision;
  }

  /** Returns whether all synced watchers have been sent their events up to a revision. */
  boolean isDelivered(long upTo) {
    return upTo <= revision && matched.isEmpty();
  }

  /**
   * Returns the member's current revision. The hub may be a few event loop iterations behind it.
   */
  long currentRevision() {
    return Math.max(revision, latestView.get().revision());
  }

  long compactRevision() {
    return latestView.get().compactRevision();
  }

  /**
   * Counts a new watcher. Its memory must already be reserved, and it must not be in any tree yet.
   */
  void onWatcherCreated(Watcher watcher) {
    watcherCount.incrementAndGet();
    if (watcher.spec().prevKv()) {
      prevKvCount.incrementAndGet();
    }
  }

  /**
   * Adds a watcher as synced or unsynced, depending on its position. It must not be in any tree.
   */
  void add(Watcher watcher) {
    if (watcher.minRevision() > revision) {
      addSynced(watcher);
    } else {
      addUnsynced(watcher);
    }
  }

  /** Adds a watcher as synced. It must not be in any tree. */
  void addSynced(Watcher watcher) {
    watcher.becomeSynced(synced);
    syncedCount.incrementAndGet();
  }

  /** Adds a watcher as unsynced, so that it reads history. It must not be in any tree. */
  void addUnsynced(Watcher watcher) {
    if (watcher.session().outbox().full()) {
      watcher.session().block(watcher);
      return;
    }
    catchUp.add(watcher);
    nextCatchUp.schedule();
  }

  /** Removes a watcher that is about to close. */
  void onWatcherClosing(Watcher watcher) {
    removeFromTree(watcher);
    watcher.client().release(limits.watcherMemory(), watcher.spec().heapBytes());
    watcherCount.decrementAndGet();
    if (watcher.spec().prevKv()) {
      prevKvCount.decrementAndGet();
    }
  }

  /** Responds to a session's progress requests as soon as the hub reaches their revision. */
  void sendProgressLater(WatchSession session) {
    if (!progressRequests.contains(session)) {
      progressRequests.add(session);
    }
  }

  void onSessionClosed(WatchSession session) {
    streamCount.decrementAndGet();
    sessions.remove(session);
    progressRequests.remove(session);
  }

  private void removeFromTree(Watcher watcher) {
    switch (watcher.state()) {
      case SYNCED -> {
        synced.remove(watcher.treeEntry());
        syncedCount.decrementAndGet();
      }
      case CATCHING_UP -> catchUp.remove(watcher);
      case BLOCKED, SENDING, COMPACTED, CLOSED -> {}
    }
  }
}
