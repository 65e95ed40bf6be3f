package io.mooring.watch;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.apply.ChangeEvent;
import io.mooring.apply.RevisionEvents;
import io.mooring.base.Check;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.read.ReaderPool;
import io.mooring.watch.HistoryReader.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a hub's unsynced watchers up to the hub's revision. Watchers at similar positions form a
 * {@link Group} and share each read: a reader scans a slice of history for the union of their key
 * ranges, and a {@link Delivery} distributes the events.
 *
 * <p>Idle groups are ordered by position, and reads alternate between the group that is furthest
 * behind and the group closest to the hub's revision. This keeps a watcher that is slightly behind
 * from waiting for one that is far behind. A group merges with every group that it reaches. The
 * number of concurrent reads is limited. If all readers are busy, a read is retried after {@link
 * #RETRY_NS}.
 *
 * <p>If a revision is too large for a slice, the group only measures it. The watchers that want any
 * of its events leave the group, and each receives its share as a {@link LargeResponse}.
 *
 * <p>Confined to the hub's event loop. Only the reads run on other threads.
 */
final class CatchUp {

  private static final Logger LOG = LoggerFactory.getLogger(CatchUp.class);

  /** The delay before retrying a read that failed or found all readers busy. */
  static final long RETRY_NS = 10_000_000;

  /**
   * Scales a group's pause between slices: {@code pause = 200 * sliceTime * written / read}, where
   * {@code read} is the number of revisions in the slice, and {@code written} is the number that
   * writers added in the same time.
   */
  private static final int PAUSE_FACTOR = 200;

  private static final long MAX_PAUSE_NS = 100_000_000;
  private static final long PAUSE_STEP_NS = 1_000_000;

  private final WatchHub hub;
  private final CoalescingTask retry;
  private final WatchLimits limits;
  private final ReaderPool readers;
  private final CatchUpPin pin;

  /** The groups with no read or delivery in progress, keyed by the next revision that they need. */
  private final TreeMap<Long, Group> idle = new TreeMap<>();

  private final List<Group> busy = new ArrayList<>();
  private boolean lowestIsNext = true;

  CatchUp(WatchHub hub, WatchLimits limits, ReaderPool readers, PinRegistry pins) {
    this.hub = hub;
    this.retry = CoalescingTask.after(hub.loop(), RETRY_NS, this::startReads);
    this.limits = limits;
    this.readers = readers;
    this.pin = new CatchUpPin(pins);
  }

  /**
   * Unsynced watchers at similar positions, which share their reads. Each watcher needs the events
   * starting at the group's position, or at its own {@link Watcher#minRevision} if that is higher.
   * Two groups can therefore always merge at the lower of their positions.
   */
  static final class Group {

    private final KeyRangeTree<Watcher> watchers = new KeyRangeTree<>();
    private long nextRevision;
    private int prevKvCount;
    private @Nullable RangeUnion watchedKeys;

    /** When the current slice was started. */
    private long beganNs;

    /** The hub's revision at that time. */
    private long beganRevision;

    /**
     * The same two values for the previous slice. The write rate is measured over both slices,
     * because one slice may miss a burst of writes.
     */
    private long previousBeganNs;

    private long previousBeganRevision;

    Group(long nextRevision) {
      this.nextRevision = nextRevision;
    }

    /** Returns the first revision of the group's next slice. */
    long nextRevision() {
      return nextRevision;
    }

    boolean isEmpty() {
      return watchers.size() == 0;
    }

    boolean wantsPrevKv() {
      return prevKvCount > 0;
    }

    void add(Watcher watcher) {
      watcher.joinGroup(this, watchers.add(watcher.spec().range(), watcher));
      prevKvCount += watcher.spec().prevKv() ? 1 : 0;
      watchedKeys = null;
    }

    /** Removes a watcher. The caller must set its next state. */
    void remove(Watcher watcher) {
      watchers.remove(watcher.treeEntry());
      prevKvCount -= watcher.spec().prevKv() ? 1 : 0;
      // Keep watchedKeys as is. A union that is too wide only costs a copy, whereas one that is too
      // narrow would lose an event.
    }

    /**
     * Returns the union of the watchers' key ranges, which may still include the ranges of removed
     * watchers.
     */
    RangeUnion watchedKeys() {
      if (watchedKeys == null) {
        watchedKeys = new RangeUnion(watchers.ranges());
      }
      return watchedKeys;
    }
  }

  /**
   * Adds a watcher that needs events at or below the hub's revision. It must not be in any tree.
   */
  void add(Watcher watcher) {
    Check.that(
        watcher.minRevision() <= hub.revision(),
        "an unsynced watcher is ahead of the hub (W2)",
        watcher.minRevision(),
        hub.revision());
    groupAt(watcher.minRevision()).add(watcher);
    updatePin();
  }

  /** Removes a watcher from its group. */
  void remove(Watcher watcher) {
    Group group = watcher.group();
    group.remove(watcher);
    if (group.isEmpty()) {
      idle.remove(group.nextRevision, group); // a busy group is dropped after its delivery
      updatePin();
    }
  }

  /** Returns whether no watcher is catching up. */
  boolean isIdle() {
    return busy.isEmpty() && idle.isEmpty();
  }

  /** Starts as many reads as the limit allows. */
  void startReads() {
    while (busy.size() < limits.maxSlicesInFlight() && !retry.isScheduled()) {
      Map.Entry<Long, Group> picked = lowestIsNext ? idle.pollFirstEntry() : idle.pollLastEntry();
      if (picked == null) {
        return;
      }
      lowestIsNext = !lowestIsNext;
      start(picked.getValue());
    }
  }

  private void start(Group picked) {
    Group group = mergeReachable(picked);
    busy.add(group);
    boolean first = group.beganRevision == 0;
    group.previousBeganNs = first ? hub.loop().nowNs() : group.beganNs;
    group.previousBeganRevision = first ? hub.revision() : group.beganRevision;
    group.beganNs = hub.loop().nowNs();
    group.beganRevision = hub.revision();
    Slice recent = recentSlice(group);
    if (recent != null) {
      // Use a separate task, because the end of one delivery starts the next.
      hub.loop().execute(() -> new Delivery(group, recent).run());
      return;
    }
    MvccEngine engine = hub.latestView().engine();
    PinRegistry.Pin readPin = pin.newPin(engine, group.nextRevision, hub.loop().nowNs());
    HistoryReader reader = new HistoryReader(engine, limits, readPin, group, hub.revision());
    if (!readers.offer(() -> read(reader, readPin, group))) {
      if (readPin != null) {
        readPin.close();
      }
      retryLater(group);
    }
  }

  /**
   * Returns the events starting at a group's position, if the hub still has them in memory.
   *
   * @return null if they must be read from the engine
   */
  private @Nullable Slice recentSlice(Group group) {
    RecentEvents recent = hub.recentEvents();
    if (!recent.covers(group.nextRevision, group.wantsPrevKv())) {
      return null;
    }
    List<RevisionEvents> found = recent.from(group.nextRevision, limits.maxSliceRevisions());
    long to = hub.revision();
    if (found.size() == limits.maxSliceRevisions()) {
      to = found.getLast().revision();
    }
    return new Slice(group.nextRevision, to, HistoryHorizon.UNLIMITED, found, false);
  }

  /** Runs on a reader thread. */
  private void read(HistoryReader reader, PinRegistry.@Nullable Pin readPin, Group group) {
    try (readPin) {
      Slice slice = reader.read();
      hub.loop().execute(() -> new Delivery(group, slice).run());
    } catch (Throwable fault) {
      readers.reportFailure(reader.engine(), fault);
      // The group must become idle again after any failure, even an Error.
      hub.loop().execute(() -> onReadFailed(group, fault));
    }
  }

  private void onReadFailed(Group group, Throwable fault) {
    LOG.warn(
        "failed to read history for watchers at revision {}; retrying", group.nextRevision, fault);
    retryLater(group);
  }

  private void retryLater(Group group) {
    makeIdle(group);
    retry.schedule();
  }

  /**
   * Yields the CPU to writers before a group reads its next slice. The pause grows with the write
   * rate, and a few writes cause none. It ends early once the writers have added two thirds as many
   * revisions as the slice covered, so the group still catches up.
   */
  private void yieldToWriters(Group group, Slice slice) {
    long nowNs = hub.loop().nowNs();
    long revisionsRead = slice.to() - slice.from() + 1;
    long tookNs = nowNs - group.beganNs;
    double writtenPerNs =
        (double) (hub.revision() - group.previousBeganRevision)
            / Math.max(1, nowNs - group.previousBeganNs);
    long pauseNs =
        (long)
            Math.min(MAX_PAUSE_NS, PAUSE_FACTOR * (writtenPerNs * tookNs / revisionsRead) * tookNs);
    pause(group, nowNs + pauseNs, group.beganRevision + revisionsRead * 2 / 3);
  }

  private void pause(Group group, long untilNs, long untilRevision) {
    // A paused group counts as busy, so stop pausing if an idle group is waiting for a read.
    if (untilNs - hub.loop().nowNs() < PAUSE_STEP_NS
        || hub.revision() >= untilRevision
        || !idle.isEmpty()) {
      endDelivery(group);
    } else {
      hub.loop().timer(PAUSE_STEP_NS, () -> pause(group, untilNs, untilRevision));
    }
  }

  /** Ends the delivery for a group that is still behind the hub, or is empty. */
  private void endDelivery(Group group) {
    makeIdle(group);
    startReads();
  }

  /** Makes a busy group idle, merging it with any idle group at the same position. */
  private void makeIdle(Group group) {
    busy.remove(group);
    if (!group.isEmpty()) {
      Group samePosition = idle.remove(group.nextRevision);
      Group merged = samePosition == null ? group : merge(samePosition, group);
      idle.put(merged.nextRevision, merged);
    }
    updatePin();
  }

  private void updatePin() {
    long lowest = idle.isEmpty() ? CatchUpPin.NO_POSITION : idle.firstKey();
    for (int i = 0; i < busy.size(); i++) {
      Group group = busy.get(i);
      if (!group.isEmpty()) {
        lowest = Math.min(lowest, group.nextRevision);
      }
    }
    pin.moveTo(hub.latestView().engine(), lowest, hub.loop().nowNs());
  }

  /** Merges a group with every idle group that its next slice may reach. */
  private Group mergeReachable(Group started) {
    Group group = started;
    Map.Entry<Long, Group> above = idle.ceilingEntry(group.nextRevision);
    while (above != null && above.getKey() - group.nextRevision <= limits.maxSliceRevisions()) {
      idle.remove(above.getKey());
      group = merge(group, above.getValue());
      above = idle.ceilingEntry(group.nextRevision);
    }
    return group;
  }

  /** Merges two groups at the lower one's position. */
  private static Group merge(Group lower, Group upper) {
    Check.that(lower.nextRevision <= upper.nextRevision, "groups to merge are in the wrong order");
    long upperRevision = upper.nextRevision;
    // The upper group's watchers must not receive the events below its position a second time.
    upper.watchers.visitAll(
        watcher -> watcher.raiseMinRevision(Math.max(watcher.minRevision(), upperRevision)));
    boolean intoLower = lower.watchers.size() >= upper.watchers.size();
    Group into = intoLower ? lower : upper;
    (intoLower ? upper : lower).watchers.visitAll(into::add);
    into.nextRevision = lower.nextRevision;
    return into;
  }

  /** Returns an idle group for a watcher that needs a revision, creating one if necessary. */
  private Group groupAt(long revision) {
    Map.Entry<Long, Group> below = idle.floorEntry(revision);
    if (below != null && revision - below.getKey() <= limits.maxSliceRevisions()) {
      return below.getValue(); // the watcher's minRevision filters out earlier events
    }
    Group created = new Group(revision);
    idle.put(revision, created);
    return created;
  }

  /**
   * Cancels the watchers whose next events have been compacted, before they receive any later event
   * (W6).
   */
  private static void cancelCompacted(Group group, HistoryHorizon horizon) {
    if (horizon.canResumeFrom(group.nextRevision, group.wantsPrevKv())) {
      return;
    }
    List<Watcher> compacted = new ArrayList<>();
    group.watchers.visitAll(watcher -> {
      long position = Math.max(watcher.minRevision(), group.nextRevision);
      if (!horizon.canResumeFrom(position, watcher.spec().prevKv())) {
        compacted.add(watcher);
      }
    });
    for (Watcher watcher : compacted) {
      if (watcher.isIn(group)) { // an earlier response may have closed its stream
        group.remove(watcher);
        watcher.session().cancelCompacted(watcher, horizon.compactRevision());
      }
    }
  }

  /**
   * Advances a busy group past a large revision. Watchers that want any of its events leave the
   * group to receive them separately.
   */
  private final class LargeRevisionMeasurement implements LargeRevisionReads.Read<RevisionShares> {

    private final Group group;
    private final long revision;
    private final List<Watcher> watchers = new ArrayList<>();
    private final PinRegistry.@Nullable Pin readPin;

    LargeRevisionMeasurement(Group group) {
      this.group = group;
      revision = group.nextRevision;
      group.watchers.visitAll(watchers::add);
      watchers.removeIf(watcher -> watcher.minRevision() > revision);
      readPin = pin.newPin(hub.latestView().engine(), revision, hub.loop().nowNs());
    }

    @Override
    public boolean isNeeded() {
      return !group.isEmpty();
    }

    @Override
    public RevisionShares read(MvccEngine engine) {
      return RevisionShares.measure(engine, readPin, revision, watchers);
    }

    @Override
    public void onResult(RevisionShares measured) {
      cancelCompacted(group, measured.horizon());
      long untilNs = hub.loop().nowNs() + CatchUpPin.MAX_STALL_NS;
      try (readPin) {
        for (RevisionShares.Share share : measured.shares()) {
          Watcher watcher = share.watcher;
          if (watcher.isIn(group)) {
            group.remove(watcher);
            watcher.raiseMinRevision(revision);
            watcher
                .session()
                .sendLarge(
                    share,
                    readPin == null
                        ? null
                        : CatchUpPin.tryPinAbove(readPin, readPin.revision(), untilNs));
          }
        }
      }
      group.nextRevision = revision + 1;
      new Delivery(group, new Slice(revision, revision, HistoryHorizon.UNLIMITED, List.of(), false))
          .run();
    }

    @Override
    public void onDropped() {
      try (readPin) {
        endDelivery(group);
      }
    }
  }

  /**
   * Delivers a slice of history to a group's watchers, with a limited amount of work per event loop
   * task. It works in rounds. Each round matches the events of some whole revisions, and then
   * writes one response to each matching watcher.
   *
   * <p>If the slice ends at the hub's revision, the watchers become synced in the same task, so
   * that no event is missed in between. As long as the hub has the subsequent events in memory, the
   * delivery continues with them immediately.
   */
  private final class Delivery {

    private final Group group;
    private Slice slice;

    /** The watchers that receive events in this round. */
    private final List<Watcher> matched = new ArrayList<>();

    /** Number of the slice's revisions that have been matched. */
    private int matchedRevisions;

    /** Number of the watchers in {@link #matched} that have been written to. */
    private int writtenCount;

    /** The last revision in this round. */
    private long roundTo;

    Delivery(Group group, Slice slice) {
      this.group = group;
      this.slice = slice;
    }

    /** Does one task's worth of work, and schedules the rest. */
    void run() {
      int budget = limits.deliveriesPerTurn();
      while (!group.isEmpty()) {
        if (writtenCount == matched.size() && !startRound()) {
          return;
        }
        int end = Math.min(matched.size(), writtenCount + budget);
        budget -= end - writtenCount;
        while (writtenCount < end) {
          write(matched.get(writtenCount++));
        }
        if (writtenCount == matched.size()) {
          group.nextRevision = roundTo + 1;
        }
        if (budget <= 0) {
          hub.loop().execute(this::run);
          return;
        }
      }
      endDelivery(group);
    }

    /**
     * Matches the events for the next round.
     *
     * @return false if the delivery has ended
     */
    private boolean startRound() {
      Check.that(
          group.nextRevision >= slice.from(),
          "a slice begins above its group (W3)",
          group.nextRevision);
      while (group.nextRevision > slice.to()) {
        if (slice.nextRevisionIsLarge()) {
          hub.revisionReads().submit(new LargeRevisionMeasurement(group));
          return false;
        }
        if (slice.to() == hub.revision()) {
          becomeSynced();
          return false;
        }
        Slice following = recentSlice(group);
        if (following == null) {
          yieldToWriters(group, slice);
          return false;
        }
        slice = following;
        matchedRevisions = 0;
      }
      cancelCompacted(group, slice.horizon());
      match();
      return true;
    }

    private void match() {
      matched.clear();
      writtenCount = 0;
      List<RevisionEvents> revisions = slice.revisions();
      int first = matchedRevisions;
      int[] budget = {limits.deliveriesPerTurn()};
      while (matchedRevisions < revisions.size() && budget[0] > 0) {
        RevisionEvents revision = revisions.get(matchedRevisions++);
        for (ChangeEvent change : revision.events()) {
          SharedEvent event = new SharedEvent(revision.revision(), change);
          group.watchers.visit(change.key(), matcher(event, budget));
          if (-budget[0] > limits.maxPendingEvents()) {
            // The revision itself fits, but too many watchers want each event, so treat it as
            // large.
            matched.forEach(Watcher::clearPending);
            slice = slice.endingBefore(matchedRevisions - 1);
            matchedRevisions = first;
            match();
            return;
          }
        }
      }
      roundTo =
          matchedRevisions == revisions.size()
              ? slice.to()
              : revisions.get(matchedRevisions - 1).revision();
    }

    private Consumer<Watcher> matcher(SharedEvent event, int[] budget) {
      return watcher -> {
        if (event.revision() >= Math.max(watcher.minRevision(), group.nextRevision)
            && watcher.wants(event.change())) {
          budget[0]--;
          if (watcher.addPending(event)) {
            matched.add(watcher);
          }
        }
      };
    }

    private void write(Watcher watcher) {
      if (watcher.isIn(group)) {
        if (watcher.session().outbox().tryWriteEvents(watcher, hub.revision())) {
          watcher.raiseMinRevision(roundTo + 1);
        } else {
          group.remove(watcher);
          watcher.raiseMinRevision(watcher.pending().get(0).revision());
          watcher.session().block(watcher);
        }
      }
      watcher.clearPending();
    }

    private void becomeSynced() {
      long next = hub.revision() + 1;
      List<Watcher> watchers = new ArrayList<>(group.watchers.size());
      group.watchers.visitAll(watchers::add);
      for (Watcher watcher : watchers) {
        group.remove(watcher);
        watcher.raiseMinRevision(Math.max(watcher.minRevision(), next));
        hub.addSynced(watcher);
      }
      endDelivery(group);
    }
  }
}
