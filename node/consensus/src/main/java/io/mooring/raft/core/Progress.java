package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.ArrayDeque;
import java.util.Locale;

/**
 * What the leader knows about one member's log, and the state that determines what it sends to that
 * member.
 *
 * <pre>
 *   from        on                                        to
 *   start                                                 PROBE       the match point is unknown
 *   PROBE       an acknowledgement                        REPLICATE   the logs match: pipeline
 *   REPLICATE   a rejection, or reported unreachable      PROBE       messages were lost
 *   any         its next entry is no longer in the log    SNAPSHOT    send only a snapshot
 *   SNAPSHOT    acknowledged up to the in-memory window   REPLICATE
 *   SNAPSHOT    the snapshot transfer has finished        PROBE
 *
 *   match &lt; next;  PROBE has one append in flight;  in REPLICATE next runs ahead of match
 * </pre>
 */
final class Progress {

  private final Inflight inflight;
  private State state = State.PROBE;
  private long matchIndex;
  private long nextIndex;

  /** In PROBE, whether an append is in flight and has been neither answered nor presumed lost. */
  private boolean probeInFlight;

  /** Index of the entry before those being read from disk, or {@link #NO_READ}. */
  private long diskReadPreviousIndex = NO_READ;

  private static final long NO_READ = -1;

  /**
   * How many entries the next probe backs off, once probing goes past the start of the in-memory
   * window.
   */
  private long probeBackoff = 1;

  /**
   * The highest index that the member can commit once everything sent so far has arrived and is
   * durable.
   */
  private long commitSent;

  /**
   * Whether the member was sent a snapshot, and has since neither caught up nor become
   * unresponsive.
   */
  private boolean needsLogAfterSnapshot;

  /**
   * Number of quorum checks that an unresponsive snapshot recipient may miss before the leader
   * stops retaining the log for it.
   */
  private static final int RETENTION_CHECKS = 60;

  /**
   * Counts down from {@link #RETENTION_CHECKS}. It is 0 unless the member is catching up after a
   * snapshot.
   */
  private int retentionChecksLeft;

  /** The last snapshot for this member covers at least the entries up to this index. */
  private long snapshotIndex;

  /** Whether a message has arrived since the last quorum check (R16). */
  private boolean active;

  private boolean activeSinceHeartbeat;
  private long matchAtHeartbeat;

  /** How the leader sends entries to a member. */
  enum State {
    PROBE,
    REPLICATE,
    SNAPSHOT
  }

  /**
   * Starts by assuming that the member's log matches the leader's.
   *
   * @param active true for a new member, which counts as active until the next quorum check
   */
  Progress(RaftLimits limits, long nextIndex, boolean active) {
    this(limits, limits.maxInflightBytes(), nextIndex, active);
  }

  /** Like the other constructor, but with a different limit for the unacknowledged bytes. */
  Progress(RaftLimits limits, long maxInflightBytes, long nextIndex, boolean active) {
    this.inflight = new Inflight(limits.maxInflightMessages(), maxInflightBytes);
    this.nextIndex = nextIndex;
    this.active = active;
  }

  /** The highest index known to be durable on the member and to match the leader's log (R10). */
  long matchIndex() {
    return matchIndex;
  }

  /** The first index that has not been sent. */
  long nextIndex() {
    return nextIndex;
  }

  State state() {
    return state;
  }

  long commitSent() {
    return commitSent;
  }

  /** For the leader's own progress: records that its log is durable up to {@code index}. */
  void onPersistedLocally(long index) {
    Check.that(index >= matchIndex, "match index decreased (R9)", index, matchIndex);
    matchIndex = index;
    nextIndex = index + 1;
  }

  // Sending.

  /** Whether an append with entries may be sent now. */
  boolean maySend() {
    return switch (state) {
      case PROBE -> !probeInFlight && !isReadingFromDisk();
      case REPLICATE -> !inflight.isFull() && !isReadingFromDisk();
      case SNAPSHOT -> false;
    };
  }

  /**
   * Records a sent append.
   *
   * @param commitIndex the higher of the append's commit index and its announced index
   */
  void onAppendSent(long lastIndex, long sizeBytes, long commitIndex) {
    Check.that(
        state != State.SNAPSHOT,
        "append sent to a member that is waiting for a snapshot",
        lastIndex);
    commitSent = Math.max(commitSent, Math.min(commitIndex, lastIndex));
    if (state == State.PROBE) {
      probeInFlight = true;
    } else if (lastIndex >= nextIndex) {
      inflight.add(lastIndex, sizeBytes);
      nextIndex = lastIndex + 1;
    }
  }

  /** Records that the member's next entries are being read from disk. */
  void startDiskRead() {
    diskReadPreviousIndex = nextIndex - 1;
  }

  boolean isReadingFromDisk() {
    return diskReadPreviousIndex == nextIndex - 1;
  }

  /** Completes a disk read, and returns whether its entries are still the ones to send next. */
  boolean finishDiskRead(long previousIndex) {
    if (!isReadingFromDisk() || previousIndex != diskReadPreviousIndex) {
      return false;
    }
    diskReadPreviousIndex = NO_READ;
    return state != State.SNAPSHOT;
  }

  /**
   * Switches to sending a snapshot, because the member's next entry is no longer in the log.
   *
   * @param appliedIndex the leader's current applied index; the snapshot is taken later
   */
  void becomeSnapshot(long appliedIndex) {
    become(State.SNAPSHOT);
    needsLogAfterSnapshot = true;
    retentionChecksLeft = RETENTION_CHECKS;
    snapshotIndex = appliedIndex;
  }

  /** The first index that the member has not acknowledged and will not receive in a snapshot. */
  long firstMissingIndex() {
    return Math.max(matchIndex, snapshotIndex) + 1;
  }

  // Receiving.

  /** Records that a message of any type has arrived from the member. */
  void onMessageReceived() {
    active = true;
    activeSinceHeartbeat = true;
  }

  /**
   * Records that the member's log is durable up to {@code index}.
   *
   * @param windowBase the last index that is no longer in memory
   * @return whether the match index advanced
   */
  boolean onAcknowledged(long index, long windowBase) {
    boolean advanced = index > matchIndex;
    matchIndex = Math.max(matchIndex, index);
    inflight.freeUpTo(index);
    // Even an acknowledgement of an old index shows that the logs match up to that index.
    if (state == State.PROBE || (state == State.SNAPSHOT && matchIndex >= windowBase)) {
      become(State.REPLICATE);
    }
    nextIndex = Math.max(nextIndex, matchIndex + 1);
    return advanced;
  }

  /**
   * Handles a rejected append, whose preceding entry is missing from the member's log.
   *
   * @param rejectedIndex the index of that entry
   * @param lastPossibleMatchIndex the last index at which the logs may match
   * @param windowBase the last index that is no longer in memory
   * @return false if the rejection was for an outdated append, and was ignored
   */
  boolean onRejected(long rejectedIndex, long lastPossibleMatchIndex, long windowBase) {
    boolean isCurrent =
        switch (state) {
          case REPLICATE -> rejectedIndex > matchIndex && rejectedIndex < nextIndex;
          case PROBE -> rejectedIndex == nextIndex - 1;
          case SNAPSHOT -> false;
        };
    if (!isCurrent) {
      return false;
    }
    become(State.PROBE);
    // Before the in-memory window the terms are unknown and each probe needs a disk read, so back
    // off exponentially.
    long step = lastPossibleMatchIndex < windowBase ? probeBackoff : 1;
    probeBackoff = lastPossibleMatchIndex < windowBase ? 2 * probeBackoff : 1;
    nextIndex = Math.max(matchIndex, Math.min(lastPossibleMatchIndex, rejectedIndex - step)) + 1;
    return true;
  }

  /** Falls back to probing, because in-flight messages were probably lost. */
  void onUnreachable() {
    if (state == State.REPLICATE) {
      become(State.PROBE);
    }
  }

  /**
   * Records that the snapshot transfer has finished, successfully or not. The next probe reveals
   * what the member has. It starts at the in-memory window rather than at the last match index:
   *
   * <ul>
   *   <li>A member that installed the snapshot matches there, even if its acknowledgement was lost
   *       or is still in flight. A probe at the last match index would find those entries gone from
   *       memory, and send the snapshot a second time.
   *   <li>A member that did not install it rejects the probe, and is sent another snapshot.
   * </ul>
   *
   * @param windowBase the last index that is no longer in memory
   */
  void onSnapshotSent(long windowBase) {
    if (state == State.SNAPSHOT) {
      become(State.PROBE);
      nextIndex = Math.max(matchIndex, windowBase) + 1;
      // Delay the probe until the next heartbeat, so that a failing snapshot is not retried in a
      // tight loop.
      probeInFlight = true;
    }
  }

  // Ticks.

  /**
   * Called once per heartbeat interval to detect lost appends, which are never acknowledged.
   *
   * @return whether to send an append now, even an empty one, to find out what the member has
   */
  boolean onHeartbeatInterval() {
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
   * Whether the leader must keep the entries after this member's snapshot in memory, so that the
   * member can catch up without another snapshot.
   */
  boolean needsLogAfterSnapshot() {
    return needsLogAfterSnapshot;
  }

  /**
   * Whether the leader must keep the entries after this member's snapshot on disk. Disk space is
   * cheap compared with another snapshot, so this outlasts a pause or restart of the member.
   */
  boolean isSnapshotRecipient() {
    return state == State.SNAPSHOT || retentionChecksLeft > 0;
  }

  /** Records that the whole log has been sent. */
  void onCaughtUp() {
    retentionChecksLeft = 0;
    needsLogAfterSnapshot = false;
  }

  /**
   * Resets the activity flag at a quorum check, and returns whether a message arrived since the
   * previous check.
   */
  boolean getAndResetActive() {
    boolean wasActive = active;
    active = false;
    // A member that becomes responsive again may resume its snapshot.
    needsLogAfterSnapshot = wasActive && (needsLogAfterSnapshot || state == State.SNAPSHOT);
    if (isSnapshotRecipient()) {
      retentionChecksLeft =
          wasActive || state == State.SNAPSHOT ? RETENTION_CHECKS : retentionChecksLeft - 1;
    }
    return wasActive;
  }

  boolean isActive() {
    return active;
  }

  private void become(State next) {
    state = next;
    inflight.clear();
    probeInFlight = false;
    diskReadPreviousIndex = NO_READ;
    nextIndex = matchIndex + 1;
    // In-flight appends may have been lost, so resend the commit index.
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
   * Appends that have been sent but not acknowledged, bounded by size and by count (R28). An
   * acknowledgement frees all appends up to its index.
   */
  private static final class Inflight {

    private final int maxMessages;
    private final long maxBytes;
    private final ArrayDeque<Sent> sent = new ArrayDeque<>();
    private long bytes;

    private record Sent(long lastIndex, long bytes) {}

    Inflight(int maxMessages, long maxBytes) {
      this.maxMessages = maxMessages;
      this.maxBytes = maxBytes;
    }

    /** Whether nothing more may be sent. A single append may exceed the byte limit. */
    boolean isFull() {
      return sent.size() >= maxMessages || bytes >= maxBytes;
    }

    void add(long lastIndex, long sizeBytes) {
      Check.that(
          !isFull(), "append sent while the in-flight window is full (R28)", sent.size(), bytes);
      Sent newest = sent.peekLast();
      Check.that(
          newest == null || newest.lastIndex < lastIndex,
          "entries are already in flight",
          lastIndex);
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
      Check.that(bytes >= 0, "negative in-flight bytes (R28)", bytes);
    }

    void clear() {
      sent.clear();
      bytes = 0;
    }
  }
}
