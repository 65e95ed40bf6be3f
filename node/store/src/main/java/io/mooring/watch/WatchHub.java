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
 * Delivers events to all watchers of one client loop. The apply thread offers batches of events
 * through a bounded mailbox; the hub's revision is the last one that it has delivered. Synced
 * watchers are at that revision. A watcher that cannot take an event when it arrives becomes
 * unsynced and reads the event from the engine later, so nothing is buffered for it.
 *
 * <p>When the mailbox is full, a batch is dropped. The hub notices the gap, moves to the newest
 * revision, and all watchers read the missing events from the engine: no event is lost, and no
 * write waits.
 */
public final class WatchHub implements EventSink {

  /** The golden ratio of 2^64: its multiples are spread evenly over all numbers. */
  private static final long SPREAD_STEP = 0x9e3779b97f4a7c15L;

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
  private final RevisionReads revisionReads;
  private final ArrayDeque<EventBatch> backlog = new ArrayDeque<>();
  private final AtomicInteger watcherCount = new AtomicInteger();
  private final AtomicInteger prevKvCount = new AtomicInteger();
  private final AtomicInteger syncedCount = new AtomicInteger();
  private final AtomicInteger streamCount = new AtomicInteger();
  private final AtomicLong queuedEvents = new AtomicLong();
  private final WatchMeter meter = new WatchMeter();
  private long revision;

  /** Number of revisions of the backlog's first batch that have been delivered. */
  private int backlogPosition;

  /** Number of events that the watchers together want of the newest revision. */
  private int wantedEvents;

  /** Whether the matched watchers want too much to get it now; they catch up instead. */
  private boolean oversized;

  /** Number of matched watchers that have been served. */
  private int writtenWatchers;

  /** Number of streams since the start. */
  private long openedStreams;

  private final CoalescingTask nextDrain;
  private final CoalescingTask nextCatchUp;

  /**
   * Creates a hub; the caller registers it with the apply driver, then calls {@link #start}.
   *
   * @param latestView supplies the newest view of this member; a view is published before its
   *     events are offered
   * @param readers threads that read history
   * @param pins pins of the engine, to keep history readable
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
        new RecentEvents(limits.recentRevisions(), limits.recentBytes(), revision + 1);
    this.catchUp = new CatchUp(this, limits, readers, pins);
    this.revisionReads = new RevisionReads(this, readers);
    this.mailbox = new Mailbox<>(loop, limits.maxQueuedBatches(), this::receive);
    this.nextDrain = CoalescingTask.soon(loop, this::drainBacklog);
    this.nextCatchUp = CoalescingTask.soon(loop, catchUp::startReads);
  }

  /** Moves to the member's revision, because earlier events were not offered to this hub. */
  public void start() {
    skipTo(latestView.get().revision());
  }

  /** Opens a session for a new stream. On the hub's loop. */
  public WatchSession open(WatchStream stream) {
    Check.that(loop.isCurrent(), "a hub was used outside of its loop");
    // Streams that open together get different intervals, so that not all notify at once.
    long spread = openedStreams++ * SPREAD_STEP & Long.MAX_VALUE;
    long extraNs = spread % Math.max(1, limits.progressNotifyNs() / 10);
    if (streamCount.incrementAndGet() == 1) {
      // In this order no event is missed: after the increment batches are queued again, and the
      // view includes all earlier ones.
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
      return true; // a later stream starts at a later view
    }
    if (batch.view().revision() == batch.fromRevision() && batch.revisions().isEmpty()) {
      return true; // such as the grant of a lease: not worth a wake-up
    }
    long bytes = sizeBytes(batch);
    // An idle hub accepts even a batch above the limit; otherwise it could never be delivered.
    if (queueMemory.tryAcquireOrFirst(bytes)) {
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

  /** Number of watchers in any state. Any thread. */
  public int watcherCount() {
    return watcherCount.get();
  }

  /** Number of synced watchers. Any thread. */
  public int syncedCount() {
    return syncedCount.get();
  }

  /** Number of open streams. Any thread. */
  public int streamCount() {
    return streamCount.get();
  }

  /** Counters and times of responses, for metrics. Any thread. */
  public WatchMeter meter() {
    return meter;
  }

  /** Events that wait for the hub. Any thread. */
  public long queuedEvents() {
    return queuedEvents.get();
  }

  /** Bytes of events that wait for the hub. Any thread. */
  public long queuedBytes() {
    return queueMemory.usedBytes();
  }

  /** Returns whether no event is queued and no watcher is catching up. */
  boolean isIdle() {
    return backlog.isEmpty() && matched.isEmpty() && catchUp.isIdle() && revisionReads.isIdle();
  }

  private void receive(List<EventBatch> turn) {
    backlog.addAll(turn);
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
      answerProgressRequests();
    }
    if (!matched.isEmpty() || !backlog.isEmpty()) {
      nextDrain.schedule();
    }
  }

  /**
   * Finds the synced watchers that want the next revisions of the backlog, at most as many as a
   * read of history returns. Each watcher gets its events in one response: a response costs far
   * more than an event, and under load many revisions wait.
   */
  private void matchBacklog() {
    int revisions = 0;
    int rows = 0;
    long bytes = 0;
    while (!backlog.isEmpty()
        && revisions < limits.sliceRevisions()
        && rows < limits.sliceRows()
        && bytes < limits.sliceBytes()) {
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
          bytes += RecentEvents.sizeBytes(next);
          revisions++;
        }
      }
      if (backlogPosition == batch.revisions().size()) {
        skipTo(batch.view().revision());
        countDequeued(batch);
        backlog.removeFirst();
        backlogPosition = 0;
      }
    }
  }

  /**
   * Finds the synced watchers that want a revision.
   *
   * @return number of events that they want together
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
    wantedEvents = 0;
    oversized |=
        events.events().size() > 1 && RecentEvents.sizeBytes(events) > limits.revisionBytes();
    for (ChangeEvent change : events.events()) {
      SharedEvent event = new SharedEvent(revision, change);
      synced.visit(change.key(), watcher -> match(watcher, event));
    }
    return wantedEvents;
  }

  /**
   * Writes the events of matched watchers.
   *
   * @param limit number of watchers after which it ends; the others follow in the next turn, so
   *     that the first ones need not wait until a large fan-out is complete
   */
  private void writeMatched(int limit) {
    int end = (int) Math.min(matched.size(), (long) writtenWatchers + limit);
    while (writtenWatchers < end) {
      Watcher watcher = matched.get(writtenWatchers);
      writeOrDefer(watcher, oversized || writtenWatchers >= limits.liveFanOut());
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
   * @param defer whether enough watchers have been served; the others read the events from memory,
   *     so that watchers of further revisions need not wait for all of them
   */
  private void writeOrDefer(Watcher watcher, boolean defer) {
    if (watcher.state() != Watcher.State.SYNCED) {
      return; // its stream closed when another watcher's response was written
    }
    if (defer
        || watcher.lacksPrevKv()
        || !watcher.session().outbox().tryWriteEvents(watcher, revision)) {
      makeUnsynced(watcher, watcher.pending().get(0).revision());
    }
  }

  private void match(Watcher watcher, SharedEvent event) {
    if (oversized && !watcher.pending().isEmpty()) {
      return; // the first event tells from where it catches up
    }
    if (event.revision() >= watcher.minRevision() && watcher.wants(event.change())) {
      oversized |= ++wantedEvents > limits.maxPendingEvents();
      if (watcher.addPending(event)) {
        matched.add(watcher);
      }
    }
  }

  /** Moves to a revision without its events; the synced watchers must read them from the engine. */
  private void skipTo(long target) {
    skipTo(target, null);
  }

  /**
   * Moves to a revision without its events.
   *
   * @param changed has all keys that have changed, so that watchers of others stay synced; null if
   *     they are not known
   */
  private void skipTo(long target, @Nullable KeyRange changed) {
    if (target <= revision) {
      return;
    }
    writeMatched(Integer.MAX_VALUE); // those that read from the engine continue behind these
    long first = revision + 1;
    revision = target;
    recentEvents.reset(target + 1);
    List<Watcher> behind = new ArrayList<>();
    synced.visitAll(
        watcher -> {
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
      countDequeued(batch);
    }
    backlog.clear(); // the newest view includes all of it
    backlogPosition = 0;
    skipTo(latestView.get().revision());
    answerProgressRequests();
  }

  private void makeUnsynced(Watcher watcher, long firstMissed) {
    removeFromTree(watcher);
    watcher.raiseMinRevision(firstMissed);
    addUnsynced(watcher);
  }

  private void answerProgressRequests() {
    if (!progressRequests.isEmpty()) {
      progressRequests.removeIf(WatchSession::answerProgressRequests);
    }
  }

  private void countDequeued(EventBatch batch) {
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
      size += RecentEvents.sizeBytes(revisions.get(i));
    }
    return size;
  }

  /** The client loop that the hub belongs to. */
  public Loop loop() {
    return loop;
  }

  /** Visits each client stream that has watchers, with their number. Call it on the hub's loop. */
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

  RevisionReads revisionReads() {
    return revisionReads;
  }

  RecentEvents recentEvents() {
    return recentEvents;
  }

  View latestView() {
    return latestView.get();
  }

  /** The last revision that was matched with the synced watchers, and is or will be delivered. */
  long revision() {
    return revision;
  }

  /** Whether all synced watchers have been sent what they want up to a revision. */
  boolean isDelivered(long upTo) {
    return upTo <= revision && matched.isEmpty();
  }

  /** The member's revision; the hub may be a few turns behind it. */
  long currentRevision() {
    return Math.max(revision, latestView.get().revision());
  }

  long compactRevision() {
    return latestView.get().compactRevision();
  }

  /** Counts a new watcher, whose memory is reserved already and which is in no tree yet. */
  void watcherCreated(Watcher watcher) {
    watcherCount.incrementAndGet();
    if (watcher.spec().prevKv()) {
      prevKvCount.incrementAndGet();
    }
  }

  /** Makes a watcher synced or unsynced, as its position demands; it is in no tree. */
  void add(Watcher watcher) {
    if (watcher.minRevision() > revision) {
      addSynced(watcher);
    } else {
      addUnsynced(watcher);
    }
  }

  /** Makes a watcher synced; it is in no tree. */
  void addSynced(Watcher watcher) {
    watcher.becomeSynced(synced);
    syncedCount.incrementAndGet();
  }

  /** Makes a watcher unsynced, so that it reads history; it is in no tree. */
  void addUnsynced(Watcher watcher) {
    if (watcher.session().outbox().full()) {
      watcher.session().block(watcher);
      return;
    }
    catchUp.add(watcher);
    nextCatchUp.schedule();
  }

  /** Removes a watcher that is about to close. */
  void watcherClosing(Watcher watcher) {
    removeFromTree(watcher);
    watcher.holder().release(limits.watcherMemory(), watcher.spec().heapBytes());
    watcherCount.decrementAndGet();
    if (watcher.spec().prevKv()) {
      prevKvCount.decrementAndGet();
    }
  }

  /** Answers the progress requests of a session as soon as the hub has reached their revision. */
  void answerProgressLater(WatchSession session) {
    if (!progressRequests.contains(session)) {
      progressRequests.add(session);
    }
  }

  void sessionClosed(WatchSession session) {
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
