package io.mooring.raft.core;

import io.mooring.base.Check;

/**
 * Follows a leader, or waits for one. A voter that receives nothing from a leader for an election
 * timeout starts an election; a learner never does (R22).
 *
 * <p>It acknowledges entries once per turn, and only durable ones: {@code min(agreedIndex,
 * persistedIndex)}, where {@code agreedIndex} is the last index up to which its log is known to
 * equal the leader's (R11). It commits those same entries, up to the index that the leader has
 * {@linkplain Leader#announce announced}, without waiting for the leader's commit index (R34).
 */
final class Follower implements Role {

  private final Raft raft;
  private final RaftLog log;
  private final int timeoutTicks;
  private int elapsedTicks;
  private long leaderId;

  /** Whether there are signs that the leader's process has ended, and no message since. */
  private boolean leaderSeemsDown;

  /** Ticks left in which the leader's request to campaign counts; 0 when there is none. */
  private int requestTicks;

  private long agreedIndex;
  private long acknowledgedIndex;

  /** The highest index that this term's leader has announced. A new term gets a new follower. */
  private long announcedIndex;

  /** False until a heartbeat has shown that the leader enforces a {@link LagLimit}. */
  private boolean leaderChecksLagLimits;

  /** Whether an append was taken and not acknowledged yet. */
  private boolean ackDue;

  Follower(Raft raft, long leaderId) {
    this.raft = raft;
    this.log = raft.log();
    this.leaderId = leaderId;
    this.timeoutTicks = raft.drawElectionTicks();
  }

  @Override
  public Kind kind() {
    return Kind.FOLLOWER;
  }

  @Override
  public long leaderId() {
    return leaderId;
  }

  @Override
  public boolean hasLiveLeader() {
    return leaderId != 0 && !leaderSeemsDown && elapsedTicks < raft.config().electionTicks();
  }

  boolean leaderChecksLagLimits() {
    return leaderChecksLagLimits;
  }

  /** Stops protecting the leader against other candidates, until it sends a message. */
  void leaderSeemsDown() {
    leaderSeemsDown = true;
  }

  /** Restarts the election timeout after a vote, so that the candidate has time to win. */
  void voted() {
    elapsedTicks = 0;
  }

  @Override
  public void tick() {
    elapsedTicks++;
    requestTicks = Math.max(0, requestTicks - 1);
    if (elapsedTicks >= timeoutTicks) {
      elapsedTicks = 0;
      leaderId = 0;
      raft.campaign();
    }
  }

  @Override
  public void step(Message message) {
    if (!message.isFromLeader()) {
      return; // late answers to an earlier role, and requests that only a leader can serve
    }
    Check.that(
        leaderId == 0 || leaderId == message.from(),
        "two leaders in one term (R1)",
        leaderId,
        message.from());
    leaderId = message.from();
    leaderSeemsDown = false;
    elapsedTicks = 0;
    requestTicks = 0; // a leader that goes on has given up the transfer
    switch (message.kind()) {
      case APPEND_ENTRIES -> append((Message.AppendEntries) message);
      case HEARTBEAT -> heartbeat((Message.Heartbeat) message);
      case INSTALL_SNAPSHOT -> install((Message.InstallSnapshot) message);
      case TIMEOUT_NOW -> {
        requestTicks = raft.config().electionTicks();
        campaignIfRequested();
      }
      case READ_INDEX_REPLY -> {
        Message.ReadIndexReply reply = (Message.ReadIndexReply) message;
        raft.confirmRead(new ReadState(reply.context(), reply.index(), reply.leaderBacklog()));
      }
      case APPENDED,
          APPEND_REFUSED,
          HEARTBEAT_REPLY,
          VOTE_REQUEST,
          VOTE_REPLY,
          PROPOSE,
          PROPOSALS_REFUSED,
          READ_INDEX ->
          throw new AssertionError(message.kind());
    }
  }

  /**
   * Campaigns if the leader has asked for it, now or shortly before. A leader that was removed asks
   * once, as soon as it has applied its removal. This member often knows by then that the removal
   * is committed, but has not applied it, and may campaign only afterwards. An older request does
   * not count: a leader that transfers its leadership gives up after an election timeout.
   */
  void campaignIfRequested() {
    if (requestTicks > 0) {
      raft.campaignInTransfer();
    }
  }

  private void append(Message.AppendEntries append) {
    if (raft.isInstalling()) {
      return;
    }
    EntryId previous = append.previous();
    boolean held = log.holds(previous);
    if (held || previous.index() < log.committedIndex()) {
      LostEntriesException.checkLeader(
          held || previous.index() < log.base().index(),
          "the leader contradicts what is committed (R7)",
          previous.index());
      take(append, held);
    } else {
      EntryId hint = log.lastNotAbove(previous.index(), previous.term());
      raft.send(
          new Message.AppendRefused(
              raft.memberId(), leaderId, raft.term(), previous.index(), hint));
    }
  }

  /**
   * Takes an append.
   *
   * @param held whether the log in memory has the entry before it. If not, that entry was applied
   *     and dropped long ago, and the append only makes this member report its position
   */
  private void take(Message.AppendEntries append, boolean held) {
    if (append.last().index() > log.lastIndex()
        && log.backlogBytes() > raft.limits().maxBacklogBytes()) {
      return; // dropped: the machine is too far behind, and the leader sends it again (R28)
    }
    if (held) {
      log.merge(append.entries());
      agreedIndex = Math.max(agreedIndex, append.last().index());
    }
    // Committed entries are in the log of every later leader (R7).
    agreedIndex = Math.max(agreedIndex, log.committedIndex());
    announcedIndex = Math.max(announcedIndex, append.announcedIndex());
    ackDue |= !append.commitOnly();
    raft.commit(Math.min(append.commitIndex(), agreedIndex));
  }

  private void heartbeat(Message.Heartbeat heartbeat) {
    leaderChecksLagLimits = heartbeat.checksLagLimits();
    raft.send(
        new Message.HeartbeatReply(raft.memberId(), leaderId, raft.term(), heartbeat.round()));
    if (!raft.isInstalling()) {
      // The leader sends no more than this member has acknowledged to it in this term. If the log
      // holds less, an old copy of the disk was restored, and this member must stop.
      LostEntriesException.checkOwnLog(
          heartbeat.commitIndex() <= log.lastIndex(),
          "log lost: this member has acknowledged more than its log holds (R27)",
          heartbeat.commitIndex(),
          log.lastIndex());
      raft.commit(heartbeat.commitIndex());
    }
  }

  private void install(Message.InstallSnapshot install) {
    EntryId last = install.metadata().last();
    if (raft.isInstalling()) {
      return; // one at a time (R24)
    }
    if (last.index() <= log.committedIndex()) {
      agreedIndex = Math.max(agreedIndex, log.committedIndex());
      ackDue = true;
    } else if (log.holds(last)) {
      // All entries are here already; only the commit index was missing.
      agreedIndex = Math.max(agreedIndex, last.index());
      raft.commit(last.index());
      ackDue = true;
    } else {
      raft.beginInstall(install.metadata());
    }
  }

  /** Reports the new position to the leader, after a snapshot was installed. */
  void installEnded() {
    if (leaderId != 0) {
      agreedIndex = Math.max(agreedIndex, log.committedIndex());
      ackDue = true;
    }
  }

  @Override
  public void endTurn() {
    if (leaderId == 0) {
      return;
    }
    long durable = Math.min(agreedIndex, log.persistedIndex());
    raft.commit(Math.min(announcedIndex, durable));
    // If more entries are being written, the acknowledgement waits for them.
    if (durable > acknowledgedIndex || (ackDue && durable == agreedIndex)) {
      Check.that(
          durable <= log.persistedIndex(), "acknowledges what is not durable (R11)", durable);
      acknowledgedIndex = Math.max(acknowledgedIndex, durable);
      ackDue = false;
      raft.send(new Message.Appended(raft.memberId(), leaderId, raft.term(), durable));
    }
  }
}
