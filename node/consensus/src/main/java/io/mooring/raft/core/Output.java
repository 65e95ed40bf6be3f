package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Accumulates the contents of the next {@link Ready}, and tracks the work that the driver has in
 * progress.
 */
final class Output {

  private final RaftLog log;
  private final Outbox outbox;

  /**
   * The hard state in the last append handed to the driver. The current hard state may be newer.
   */
  private HardState writtenHardState;

  /** What the in-flight append will make durable, or null if no append is in flight. */
  private @Nullable Persisted inFlight;

  /** The commit index in the last append handed to the driver. */
  private long writtenCommitIndex;

  /** Age of the in-flight append. */
  private int inFlightTicks;

  /**
   * The snapshot to install. {@code installHandedOut} is set once a {@link Ready} has included it.
   */
  private @Nullable SnapshotMetadata installing;

  private boolean installHandedOut;

  /**
   * Whether appends are paused, because the snapshot is loaded and the log is about to be reset to
   * it.
   */
  private boolean appendsPaused;

  private List<ReadState> reads = new ArrayList<>();
  private List<Long> snapshotRecipients = new ArrayList<>();
  private List<LogRead> logReads = new ArrayList<>();
  private List<Message.ProposalsRejected> rejected = new ArrayList<>();
  private @Nullable SoftState reportedSoftState;

  Output(RaftLog log, HardState durable) {
    this.log = log;
    this.outbox = new Outbox(durable);
    this.writtenHardState = durable;
  }

  /** The latest durable term and vote. */
  HardState durableHardState() {
    return outbox.durable;
  }

  boolean isInstalling() {
    return installing != null;
  }

  void send(Message message, HardState current) {
    outbox.send(message, current);
  }

  /**
   * Sends a rejection without waiting for the disk, because it depends on nothing that a crash
   * could undo.
   */
  void sendRejection(Message.ProposalsRejected rejection) {
    outbox.ready.add(rejection);
  }

  /**
   * Records that the leader rejected some of this member's proposals. The record survives role
   * changes.
   */
  void onProposalsRejected(Message.ProposalsRejected rejection) {
    rejected.add(rejection);
  }

  void confirmRead(ReadState read) {
    reads.add(read);
  }

  void readLog(LogRead read) {
    logReads.add(read);
  }

  void sendSnapshot(long memberId) {
    snapshotRecipients.add(memberId);
  }

  void beginInstall(SnapshotMetadata snapshot) {
    Check.that(installing == null, "a snapshot is already being installed (R24)");
    Check.that(
        snapshot.last().index() > log.committedIndex(),
        "snapshot is not ahead of the commit index (R24)");
    installing = snapshot;
  }

  void pauseAppends(SnapshotMetadata snapshot) {
    Check.that(
        snapshot.equals(installing) && installHandedOut,
        "the loaded snapshot is not the one being installed (R24)");
    appendsPaused = true;
  }

  void endInstall(SnapshotMetadata snapshot) {
    Check.that(
        snapshot.equals(installing) && installHandedOut,
        "the finished snapshot is not the one being installed (R24)");
    installing = null;
    installHandedOut = false;
    appendsPaused = false;
  }

  /** Whether the log may be reset: no append is in flight, and none will be handed out. */
  boolean canResetLog() {
    return appendsPaused && inFlight == null;
  }

  void tick() {
    inFlightTicks += inFlight == null ? 0 : 1;
  }

  /** Ticks since the in-flight append was handed out, or 0 if there is none. */
  int inFlightTicks() {
    return inFlightTicks;
  }

  /**
   * Discards the previous role's output, so that no read is confirmed across a leader change (R13).
   */
  void onRoleChanged() {
    reads = new ArrayList<>();
    snapshotRecipients = new ArrayList<>();
    logReads = new ArrayList<>();
  }

  void onPersisted(Persisted durable, HardState current) {
    Check.that(inFlight != null, "persisted without an append in flight (R11)");
    Check.that(
        durable.equals(inFlight),
        "the persisted append is not the one in flight (R11)",
        durable.last().index());
    inFlight = null;
    inFlightTicks = 0;
    log.onPersisted(durable.last());
    log.onCommitIndexStored(writtenCommitIndex);
    outbox.onPersisted(durable.hardState(), current);
  }

  Ready take(HardState hardState, SoftState softState) {
    boolean install = installing != null && !installHandedOut;
    installHandedOut |= install;
    // Keep writing the log while a snapshot loads, which may take minutes: without a durable term
    // and vote, this member could not help elect a leader. Appends pause only for the log reset.
    // The state machine, however, gets no entries until the snapshot is installed.
    Append append = inFlight == null && !appendsPaused ? nextAppend(hardState) : null;
    List<Entry> committed = installing == null ? log.takeCommitted() : List.of();
    List<ReadState> confirmed = reads.isEmpty() ? List.of() : reads;
    List<LogRead> diskReads = logReads.isEmpty() ? List.of() : logReads;
    List<Long> recipients = snapshotRecipients.isEmpty() ? List.of() : snapshotRecipients;
    List<Message.ProposalsRejected> rejections = rejected.isEmpty() ? List.of() : rejected;
    reads = reads.isEmpty() ? reads : new ArrayList<>();
    rejected = rejected.isEmpty() ? rejected : new ArrayList<>();
    logReads = logReads.isEmpty() ? logReads : new ArrayList<>();
    snapshotRecipients = snapshotRecipients.isEmpty() ? snapshotRecipients : new ArrayList<>();
    SoftState changed = softState.equals(reportedSoftState) ? null : softState;
    reportedSoftState = softState;
    SnapshotMetadata toInstall = install ? installing : null;
    return new Ready(
        append,
        outbox.take(),
        committed,
        confirmed,
        rejections,
        diskReads,
        recipients,
        toInstall,
        changed);
  }

  private @Nullable Append nextAppend(HardState hardState) {
    boolean hardStateChanged = !hardState.equals(writtenHardState);
    if (!hardStateChanged && !log.hasUnwritten()) {
      return null;
    }
    Check.that(
        hardState.term() >= writtenHardState.term(), "term decreased (R2)", hardState.term());
    writtenHardState = hardState;
    List<Entry> entries = log.takeUnwritten();
    inFlight = new Persisted(hardState, log.lastAppending());
    // The recorded commit index never exceeds the entries on disk, because a group is written
    // atomically. Recording a lower index would be unsafe too (R18). A member with two
    // configuration changes on disk must also have recorded that the first is committed, which the
    // leader knew when it proposed the second. If the member restarted without that knowledge, it
    // would campaign with
    // the configuration from before both changes, whose quorums might not overlap with those after
    // them.
    long commitIndex = Math.min(log.committedIndex(), log.lastAppending().index());
    writtenCommitIndex = commitIndex;
    return new Append(hardStateChanged ? hardState : null, entries, commitIndex, inFlight);
  }

  /**
   * Outgoing messages. A message that depends on a term or vote waits until that hard state is
   * durable. Otherwise this member could forget its vote in a crash, and vote again in the same
   * term (R2, R3).
   *
   * <p>Pre-votes never wait, because they enter no term. Acknowledgements need no further check
   * here, because {@link Follower} sends them only for durable entries.
   */
  private static final class Outbox {

    /** If the disk stalls, the oldest waiting messages are dropped beyond this limit. */
    private static final int MAX_WAITING = 4_096;

    private List<Message> ready = new ArrayList<>();
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private HardState durable;

    /** A message, and the hard state that must be durable before it is sent. */
    private record Waiting(Message message, HardState hardState) {}

    Outbox(HardState durable) {
      this.durable = durable;
    }

    void send(Message message, HardState current) {
      if (message.isPreVote()) {
        ready.add(message);
        return;
      }
      Check.that(
          message.term() == current.term(),
          "message term is not the current term (R2)",
          message.term());
      if (durable.covers(current)) {
        ready.add(message);
        return;
      }
      if (waiting.size() == MAX_WAITING) {
        waiting.remove();
      }
      waiting.add(new Waiting(message, current));
    }

    /**
     * Releases the messages that were waiting for this hard state, and drops those from older
     * terms.
     */
    void onPersisted(HardState hardState, HardState current) {
      Check.that(
          hardState.term() >= durable.term(), "durable term decreased (R2)", hardState.term());
      durable = hardState;
      waiting.removeIf(each -> each.message.term() != current.term());
      while (!waiting.isEmpty() && durable.covers(waiting.peek().hardState)) {
        ready.add(waiting.remove().message);
      }
    }

    List<Message> take() {
      if (ready.isEmpty()) {
        return List.of();
      }
      List<Message> taken = ready;
      ready = new ArrayList<>();
      return taken;
    }
  }
}
