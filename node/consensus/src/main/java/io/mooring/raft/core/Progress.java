package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.ArrayDeque;
import java.util.Locale;

/**
 * A leader's knowledge of one member's log, and the state that decides what it sends there.
 *
 * <pre>
 *   from        on                                        to
 *   start                                                 PROBE       the logs are not compared yet
 *   PROBE       an acknowledgement                        REPLICATE   the logs agree: send ahead
 *   REPLICATE   a refusal, or reported unreachable        PROBE       something was lost
 *   any         the log does not have its next entry      SNAPSHOT    send nothing but a snapshot
 *   SNAPSHOT    acknowledged up to the log window         REPLICATE
 *   SNAPSHOT    sending the snapshot has ended            PROBE
 *
 *   match &lt; next;  PROBE has one append in flight;  in REPLICATE next runs ahead of match
 * </pre>
 */
final class Progress {

  private final Inflight inflight;
  private State state = State.PROBE;
  private long matchIndex;
  private long nextIndex;

  /** In PROBE: the append is in flight, neither answered nor given up. */
  private boolean probeInFlight;

  /** Index of the entry before those that are being read from disk; {@link #NO_READ} for none. */
  private long readsBehind = NO_READ;

  private static final long NO_READ = -1;

  /** How far the next probe before the log window goes back. */
  private long stepBack = 1;

  /** Highest index that the member can commit once everything sent has arrived and is durable. */
  private long commitSent;

  /** False only if the member's last acknowledgement or read request said so. */
  private boolean acceptsAnnouncements = true;

  /** The member was sent a snapshot, and since then has neither caught up nor gone silent. */
  private boolean needsLogAfterSnapshot;

  /** Quorum checks that a silent member may miss before the leader stops retaining log for it. */
  private static final int PATIENCE_CHECKS = 60;

  /** What is left of {@link #PATIENCE_CHECKS}; 0 unless the member catches up after a snapshot. */
  private int patienceChecks;

  /** The last snapshot for this member holds at least the entries up to here. */
  private long snapshotIndex;

  /** Whether a message has arrived since the last quorum check (R16). */
  private boolean active;

  private boolean activeSinceHeartbeat;
  private long matchAtHeartbeat;

  /** How a leader sends to a member. */
  enum State {
    PROBE,
    REPLICATE,
    SNAPSHOT
  }

  /**
   * Begins with the assumption that the member has the same log as the leader.
   *
   * @param active true for a new member: it counts as active until the next quorum check
   */
  Progress(RaftLimits limits, long nextIndex, boolean active) {
    this.inflight = new Inflight(limits);
    this.nextIndex = nextIndex;
    this.active = active;
  }

  /** Highest index known to be durable on that member and equal to the leader's (R10). */
  long matchIndex() {
    return matchIndex;
  }

  /** First index that has not been sent. */
  long nextIndex() {
    return nextIndex;
  }

  State state() {
    return state;
  }

  long commitSent() {
    return commitSent;
  }

  boolean acceptsAnnouncements() {
    return acceptsAnnouncements;
  }

  void setAcceptsAnnouncements(boolean accepts) {
    acceptsAnnouncements = accepts;
  }

  /** For the leader itself: its own disk holds everything up to an index. */
  void persistedHere(long index) {
    Check.that(index >= matchIndex, "match index fell (R9)", index, matchIndex);
    matchIndex = index;
    nextIndex = index + 1;
  }

  // Sending.

  /** Whether an append with entries may be sent now. */
  boolean maySend() {
    return switch (state) {
      case PROBE -> !probeInFlight && !isReading();
      case REPLICATE -> !inflight.isFull() && !isReading();
      case SNAPSHOT -> false;
    };
  }

  /** Records a sent append, and the higher of its commit index and its announced index. */
  void sent(long lastIndex, long sizeBytes, long commitIndex) {
    Check.that(state != State.SNAPSHOT, "sent to a member that waits for a snapshot", lastIndex);
    commitSent = Math.max(commitSent, Math.min(commitIndex, lastIndex));
    if (state == State.PROBE) {
      probeInFlight = true;
    } else if (lastIndex >= nextIndex) {
      inflight.add(lastIndex, sizeBytes);
      nextIndex = lastIndex + 1;
    }
  }

  /** The member's next entries are being read from disk. */
  void reads() {
    readsBehind = nextIndex - 1;
  }

  boolean isReading() {
    return readsBehind == nextIndex - 1;
  }

  /** Ends a read; returns whether its entries are still the next ones. */
  boolean readEnded(long previousIndex) {
    if (!isReading() || previousIndex != readsBehind) {
      return false;
    }
    readsBehind = NO_READ;
    return state != State.SNAPSHOT;
  }

  /**
   * The log does not have the member's next entry, so a snapshot is sent instead.
   *
   * @param appliedIndex of the leader now; the snapshot is taken later
   */
  void needsSnapshot(long appliedIndex) {
    become(State.SNAPSHOT);
    needsLogAfterSnapshot = true;
    patienceChecks = PATIENCE_CHECKS;
    snapshotIndex = appliedIndex;
  }

  /** First index that the member has neither acknowledged nor is going to get with a snapshot. */
  long firstLackingIndex() {
    return Math.max(matchIndex, snapshotIndex) + 1;
  }

  // Receiving.

  /** Any message has arrived from the member. */
  void messageReceived() {
    active = true;
    activeSinceHeartbeat = true;
  }

  /**
   * The member's disk holds everything up to an index.
   *
   * @param windowBase last index that is no longer in memory
   * @return whether the match index has risen
   */
  boolean acknowledged(long index, long windowBase) {
    boolean risen = index > matchIndex;
    matchIndex = Math.max(matchIndex, index);
    inflight.freeUpTo(index);
    // Even an acknowledgement of an old index shows that the logs agree there.
    if (state == State.PROBE || (state == State.SNAPSHOT && matchIndex >= windowBase)) {
      become(State.REPLICATE);
    }
    nextIndex = Math.max(nextIndex, matchIndex + 1);
    return risen;
  }

  /**
   * The member's log lacks the entry before an append.
   *
   * @param refusedIndex that entry's index
   * @param agreesAt the last index at which the logs may agree
   * @param windowBase last index that is no longer in memory
   * @return whether the refusal answers a recent append; an older one is ignored
   */
  boolean refused(long refusedIndex, long agreesAt, long windowBase) {
    boolean current =
        switch (state) {
          case REPLICATE -> refusedIndex > matchIndex && refusedIndex < nextIndex;
          case PROBE -> refusedIndex == nextIndex - 1;
          case SNAPSHOT -> false;
        };
    if (!current) {
      return false;
    }
    become(State.PROBE);
    // Before the window the terms are unknown here, and each probe reads from disk: the steps
    // double.
    long step = agreesAt < windowBase ? stepBack : 1;
    stepBack = agreesAt < windowBase ? 2 * stepBack : 1;
    nextIndex = Math.max(matchIndex, Math.min(agreesAt, refusedIndex - step)) + 1;
    return true;
  }

  /** Messages in flight are probably lost. */
  void unreachable() {
    if (state == State.REPLICATE) {
      become(State.PROBE);
    }
  }

  /**
   * Sending the snapshot has ended, successfully or not. The next probe shows what the member
   * holds. It begins at the log window, not at the last match:
   *
   * <ul>
   *   <li>A member that installed the snapshot agrees there, even if its acknowledgement was lost
   *       or is still on its way. A probe at the last match would find those entries gone from
   *       memory, and send the snapshot a second time.
   *   <li>A member that did not install it refuses, and is sent another one.
   * </ul>
   *
   * @param windowBase last index that is no longer in memory
   */
  void snapshotSent(long windowBase) {
    if (state == State.SNAPSHOT) {
      become(State.PROBE);
      nextIndex = Math.max(matchIndex, windowBase) + 1;
      // The probe waits for the next heartbeat, so that a failing snapshot is not retried in a
      // loop.
      probeInFlight = true;
    }
  }

  // Time.

  /**
   * A heartbeat interval has passed. If an append was lost, its acknowledgement does not come.
   *
   * @return whether to send an append now, even an empty one, whose answer shows what the member
   *     has
   */
  boolean heartbeat() {
    boolean wasActive = activeSinceHeartbeat;
    boolean stuck = matchIndex == matchAtHeartbeat && matchIndex < nextIndex - 1;
    activeSinceHeartbeat = false;
    matchAtHeartbeat = matchIndex;
    if (!wasActive) {
      return false;
    }
    return switch (state) {
      case PROBE -> {
        probeInFlight = false;
        yield true;
      }
      case REPLICATE -> stuck;
      case SNAPSHOT -> false;
    };
  }

  /**
   * Whether the leader must keep the entries behind a snapshot for this member, so that it can
   * catch up without another one.
   */
  boolean needsLogAfterSnapshot() {
    return needsLogAfterSnapshot;
  }

  /**
   * Whether the leader must keep these entries on its disk. Space there is cheap compared with
   * another snapshot, so this outlasts a pause or a restart of the member.
   */
  boolean isSnapshotRecipient() {
    return state == State.SNAPSHOT || patienceChecks > 0;
  }

  /** Everything in the log has been sent. */
  void caughtUp() {
    patienceChecks = 0;
    needsLogAfterSnapshot = false;
  }

  /** Ends a period between two quorum checks; returns whether a message arrived in it. */
  boolean takeActive() {
    boolean was = active;
    active = false;
    // A member that answers again may resume its snapshot.
    needsLogAfterSnapshot = was && (needsLogAfterSnapshot || state == State.SNAPSHOT);
    if (isSnapshotRecipient()) {
      patienceChecks = was || state == State.SNAPSHOT ? PATIENCE_CHECKS : patienceChecks - 1;
    }
    return was;
  }

  boolean isActive() {
    return active;
  }

  private void become(State next) {
    state = next;
    inflight.clear();
    probeInFlight = false;
    readsBehind = NO_READ;
    nextIndex = matchIndex + 1;
    // Appends in flight may be lost, so the commit index is sent again.
    commitSent = 0;
    Check.that(nextIndex > matchIndex, "next index at or below the match (R9)", nextIndex);
  }

  @Override
  public String toString() {
    return state.name().toLowerCase(Locale.ROOT)
        + " match="
        + matchIndex
        + " next="
        + nextIndex
        + (state == State.PROBE && probeInFlight || inflight.isFull() ? " paused" : "");
  }

  /**
   * Appends that were sent and not acknowledged, bounded in bytes and in messages (R28). An
   * acknowledgement frees all appends up to its index.
   */
  private static final class Inflight {

    private final RaftLimits limits;
    private final ArrayDeque<Sent> sent = new ArrayDeque<>();
    private long bytes;

    private record Sent(long lastIndex, long bytes) {}

    Inflight(RaftLimits limits) {
      this.limits = limits;
    }

    /** Whether nothing more may be sent. A single append may exceed the bound in bytes. */
    boolean isFull() {
      return sent.size() >= limits.maxInflightMessages() || bytes >= limits.maxInflightBytes();
    }

    void add(long lastIndex, long sizeBytes) {
      Check.that(!isFull(), "sent beyond the window (R28)", sent.size(), bytes);
      Sent newest = sent.peekLast();
      Check.that(newest == null || newest.lastIndex < lastIndex, "sent twice", lastIndex);
      sent.add(new Sent(lastIndex, sizeBytes));
      bytes += sizeBytes;
    }

    void freeUpTo(long index) {
      for (Sent first = sent.peek();
          first != null && first.lastIndex <= index;
          first = sent.peek()) {
        bytes -= first.bytes;
        sent.remove();
      }
      Check.that(bytes >= 0, "bytes in flight (R28)", bytes);
    }

    void clear() {
      sent.clear();
      bytes = 0;
    }
  }
}
