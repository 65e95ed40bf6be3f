package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects what the next {@link Ready} will contain, and tracks the work that is in progress. */
final class Output {

  private final RaftLog log;
  private final Outbox outbox;

  /** The hard state of the last append handed out; the current one may be newer. */
  private HardState writtenHardState;

  /** What the append in flight will make durable; null for none. */
  private @Nullable Persisted inFlight;

  /** The commit index of the last append handed out. */
  private long writtenCommitIndex;

  /** Age of the append in flight. */
  private int inFlightTicks;

  /** The snapshot that is to be installed, and whether a {@link Ready} has contained it. */
  private @Nullable SnapshotMetadata installing;

  private boolean installHandedOut;

  /** The snapshot is loaded and the log is about to restart behind it. */
  private boolean frozen;

  private List<ReadState> reads = new ArrayList<>();
  private List<Long> snapshotRecipients = new ArrayList<>();
  private List<LogRead> logReads = new ArrayList<>();
  private List<Message.ProposalsRefused> refused = new ArrayList<>();
  private @Nullable SoftState reportedSoftState;

  Output(RaftLog log, HardState durable) {
    this.log = log;
    this.outbox = new Outbox(durable);
    this.writtenHardState = durable;
  }

  /** The newest durable term and vote. */
  HardState durableHardState() {
    return outbox.durable;
  }

  boolean isInstalling() {
    return installing != null;
  }

  void send(Message message, HardState current) {
    outbox.send(message, current);
  }

  /** Sends at once what depends on nothing that a crash could undo. */
  void refuse(Message.ProposalsRefused refusal) {
    outbox.ready.add(refusal);
  }

  /** The leader has refused proposals of this member. A change of roles does not alter that. */
  void refused(Message.ProposalsRefused refusal) {
    refused.add(refusal);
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
    Check.that(installing == null, "two snapshots at once (R24)");
    Check.that(snapshot.last().index() > log.committedIndex(), "old snapshot (R24)");
    installing = snapshot;
  }

  void freeze(SnapshotMetadata snapshot) {
    Check.that(snapshot.equals(installing) && installHandedOut, "loaded another snapshot (R24)");
    frozen = true;
  }

  void endInstall(SnapshotMetadata snapshot) {
    Check.that(
        snapshot.equals(installing) && installHandedOut, "the end of another snapshot (R24)");
    installing = null;
    installHandedOut = false;
    frozen = false;
  }

  /** Whether the log may restart: no append is in flight, and none will be handed out. */
  boolean isAtRest() {
    return frozen && inFlight == null;
  }

  void tick() {
    inFlightTicks += inFlight == null ? 0 : 1;
  }

  /** Ticks since the append in flight was handed out; 0 when there is none. */
  int inFlightTicks() {
    return inFlightTicks;
  }

  /** Drops what belongs to the previous role: no read is answered across a leader change (R13). */
  void roleChanged() {
    reads = new ArrayList<>();
    snapshotRecipients = new ArrayList<>();
    logReads = new ArrayList<>();
  }

  void persisted(Persisted durable, HardState current) {
    Check.that(inFlight != null, "persisted without an append in flight (R11)");
    Check.that(durable.equals(inFlight), "persisted another append (R11)", durable.last().index());
    inFlight = null;
    inFlightTicks = 0;
    log.persisted(durable.last());
    log.commitStored(writtenCommitIndex);
    outbox.persisted(durable.hardState(), current);
  }

  Ready take(HardState hardState, SoftState softState) {
    boolean install = installing != null && !installHandedOut;
    installHandedOut |= install;
    // The log is written while a snapshot is loaded, which may take minutes: without a durable term
    // and vote this member could not help to elect a leader. Only the restart of the log needs it
    // at rest. The machine, however, gets nothing until the snapshot is installed.
    Append append = inFlight == null && !frozen ? nextAppend(hardState) : null;
    List<Entry> committed = installing == null ? log.takeCommitted() : List.of();
    List<ReadState> confirmed = reads.isEmpty() ? List.of() : reads;
    List<LogRead> older = logReads.isEmpty() ? List.of() : logReads;
    List<Long> recipients = snapshotRecipients.isEmpty() ? List.of() : snapshotRecipients;
    List<Message.ProposalsRefused> refusals = refused.isEmpty() ? List.of() : refused;
    reads = reads.isEmpty() ? reads : new ArrayList<>();
    refused = refused.isEmpty() ? refused : new ArrayList<>();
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
        refusals,
        older,
        recipients,
        toInstall,
        changed);
  }

  private @Nullable Append nextAppend(HardState hardState) {
    boolean hardStateChanged = !hardState.equals(writtenHardState);
    if (!hardStateChanged && !log.hasUnwritten()) {
      return null;
    }
    Check.that(hardState.term() >= writtenHardState.term(), "term fell (R2)", hardState.term());
    writtenHardState = hardState;
    List<Entry> entries = log.takeUnwritten();
    inFlight = new Persisted(hardState, log.lastTaken());
    // The recorded commit index never exceeds the entries on disk, because a group is there as a
    // whole or not at all. It must not be lower than that either (R18): a member with two changes
    // of the configuration on disk must find there that the first is committed, as the leader knew
    // when it proposed the second. After a restart without that knowledge it would campaign with
    // the configuration before both changes, whose quorums need not overlap with those after them.
    long commitIndex = Math.min(log.committedIndex(), log.lastTaken().index());
    writtenCommitIndex = commitIndex;
    return new Append(hardStateChanged ? hardState : null, entries, commitIndex, inFlight);
  }

  /**
   * Outgoing messages. Those that depend on a term or vote wait until it is durable: after a crash
   * this member would not know it any more, and might vote again in that term (R2, R3).
   *
   * <p>Pre-votes never wait, since their term was not entered. Acknowledgements of entries need no
   * check here: {@link Follower} sends them only for durable entries.
   */
  private static final class Outbox {

    /** When the disk hangs, the oldest messages above this number are dropped. */
    private static final int MAX_WAITING = 4_096;

    private List<Message> ready = new ArrayList<>();
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private HardState durable;

    /** A message, and the hard state that must be durable before it leaves. */
    private record Waiting(Message message, HardState hardState) {}

    Outbox(HardState durable) {
      this.durable = durable;
    }

    void send(Message message, HardState current) {
      if (message.isPreVote()) {
        ready.add(message);
        return;
      }
      Check.that(message.term() == current.term(), "sent in another term (R2)", message.term());
      if (durable.covers(current)) {
        ready.add(message);
        return;
      }
      if (waiting.size() == MAX_WAITING) {
        waiting.remove();
      }
      waiting.add(new Waiting(message, current));
    }

    /** Releases the messages that waited for this hard state, and drops those of older terms. */
    void persisted(HardState hardState, HardState current) {
      Check.that(hardState.term() >= durable.term(), "durable term fell (R2)", hardState.term());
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
