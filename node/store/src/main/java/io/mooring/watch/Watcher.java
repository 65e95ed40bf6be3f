package io.mooring.watch;

import io.mooring.apply.ChangeEvent;
import io.mooring.base.Check;
import io.mooring.eventloop.ClientIdentity;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One watcher's request and position. A synced watcher is always at the hub's revision. An unsynced
 * watcher tracks only the next revision that it needs, and the events themselves stay in the
 * engine.
 *
 * <pre>
 *   create --> SYNCED <------------------------------+
 *     |          | stream full, or too many watchers  | slice ends at the hub's revision
 *     |          v                                    |
 *     +----> CATCHING_UP --- stream full ---> BLOCKED |
 *     |          |   ^------- drained ----------+     |
 *     |          +------------------------------------+
 *     |          +--- a large revision ---> SENDING --+ (or back to CATCHING_UP)
 *     |          | its next revision was compacted
 *     +------> COMPACTED (its ID stays taken)           any --> CLOSED
 * </pre>
 *
 * <p>Confined to the hub's event loop.
 */
final class Watcher {

  enum State {
    /** Receives events as they arrive at the hub. */
    SYNCED,
    /** Reads history as part of a group. */
    CATCHING_UP,
    /** Waits until its stream is no longer full, and then reads history. */
    BLOCKED,
    /** Receives a revision that is too large to keep in memory, through a {@link LargeResponse}. */
    SENDING,
    /** Canceled because compaction removed events that it needed. */
    COMPACTED,
    /** Canceled for any other reason, or its stream has closed. */
    CLOSED
  }

  private final WatchSession session;
  private final long id;
  private final WatchSpec spec;
  private final ClientIdentity client;
  private final ArrayList<SharedEvent> pending = new ArrayList<>(1);
  private State state = State.CLOSED;
  private long minRevision;
  private long resumeRevision;
  private boolean idle = true;
  private KeyRangeTree.@Nullable Entry<Watcher> treeEntry;
  private CatchUp.@Nullable Group group;

  Watcher(WatchSession session, long id, WatchSpec spec, ClientIdentity client, long minRevision) {
    this.client = client;
    this.session = session;
    this.id = id;
    this.spec = spec;
    this.minRevision = minRevision;
  }

  WatchSession session() {
    return session;
  }

  long id() {
    return id;
  }

  WatchSpec spec() {
    return spec;
  }

  ClientIdentity client() {
    return client;
  }

  State state() {
    return state;
  }

  /**
   * Returns the lowest revision whose events the watcher still accepts. While it is catching up,
   * its group's position may be higher.
   */
  long minRevision() {
    return minRevision;
  }

  /** Sets {@link #minRevision}, which must never decrease. */
  void raiseMinRevision(long revision) {
    Check.that(
        revision >= minRevision, "a watcher's position decreased (W1)", minRevision, revision);
    minRevision = revision;
  }

  /**
   * The revision at which the client would recreate this watcher on a new stream. The client knows
   * only what it was sent, so for a quiet watcher this can be far below {@link #minRevision}.
   */
  long resumeRevision() {
    return resumeRevision;
  }

  void setResumeRevision(long revision) {
    resumeRevision = revision;
  }

  /** Records that the client has been sent events up to a revision. */
  void recordEventsSent(long lastRevision) {
    idle = false;
    resumeRevision = lastRevision + 1;
  }

  /** Returns whether the watcher's filters accept a change. */
  boolean wants(ChangeEvent change) {
    return wants(change.delete());
  }

  /**
   * Returns whether the watcher's filters accept a delete or, if {@code delete} is false, a put.
   * May be called on any thread.
   */
  boolean wants(boolean delete) {
    return delete ? !spec.noDelete() : !spec.noPut();
  }

  /**
   * Adds an event to the watcher's next response.
   *
   * @return whether it is the first pending event
   */
  boolean addPending(SharedEvent event) {
    pending.add(event);
    return pending.size() == 1;
  }

  /** Returns the events for the watcher's next response, in order. */
  List<SharedEvent> pending() {
    return pending;
  }

  void clearPending() {
    boolean large = pending.size() > 64;
    pending.clear();
    if (large) {
      pending.trimToSize();
    }
  }

  /** Returns whether the watcher wants previous values that its pending events do not have. */
  boolean isMissingPrevKv() {
    if (spec.prevKv()) {
      for (int i = 0; i < pending.size(); i++) {
        if (!pending.get(i).change().prevKvKnown()) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Returns whether the watcher has received no event since the current progress interval began.
   */
  boolean isIdle() {
    return idle;
  }

  void markIdle() {
    idle = true;
  }

  void becomeSynced(KeyRangeTree<Watcher> tree) {
    state = State.SYNCED;
    group = null;
    treeEntry = tree.add(spec.range(), this);
  }

  void joinGroup(CatchUp.Group joined, KeyRangeTree.Entry<Watcher> entry) {
    state = State.CATCHING_UP;
    group = joined;
    treeEntry = entry;
  }

  /** Moves to a state in which the watcher is not in any tree. */
  void detach(State next) {
    Check.that(
        next != State.SYNCED && next != State.CATCHING_UP,
        "a synced watcher, or one that catches up, must be in a tree");
    state = next;
    group = null;
    treeEntry = null;
  }

  KeyRangeTree.Entry<Watcher> treeEntry() {
    return Check.present(treeEntry, "the watcher is in no tree");
  }

  CatchUp.Group group() {
    return Check.present(group, "the watcher is not catching up");
  }

  boolean isIn(CatchUp.Group other) {
    return group == other;
  }
}
