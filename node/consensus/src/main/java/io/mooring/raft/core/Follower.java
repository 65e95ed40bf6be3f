package io.mooring.raft.core;

import io.mooring.base.Check;

/**
 * Follows a leader, or waits for one. A voter that hears nothing from a leader for an election
 * timeout starts an election. A learner never does (R22).
 *
 * <p>A follower sends at most one acknowledgement per turn, and only for durable entries. It
 * acknowledges {@code min(matchIndex, persistedIndex)}, where {@code matchIndex} is the highest
 * index up to which its log is known to match the leader's (R11). It also commits those entries, up
 * to the index that the leader has {@linkplain Leader#indexToAnnounce announced}, without waiting
 * for the leader's commit index (R34).
 */
final class Follower implements Role {

  private final Raft raft;
  private final RaftLog log;
  private final int timeoutTicks;
  private int elapsedTicks;
  private long leaderId;

  /** Whether the leader's process appears to have exited. Cleared by its next message. */
  private boolean leaderSeemsDown;

  /** Ticks until the leader's TimeoutNow request expires, or 0 if there is none. */
  private int timeoutNowTicks;

  private long matchIndex;
  private long acknowledgedIndex;

  /**
   * The highest index that this term's leader has announced. Each term gets a new {@code Follower},
   * which resets it.
   */
  private long announcedIndex;

  /** Whether an append has been accepted but not yet acknowledged. */
  private boolean ackDue;

  Follower(Raft raft, long leaderId) {
    this.raft = raft;
    this.log = raft.log();
    this.leaderId = leaderId;
    this.timeoutTicks = raft.randomElectionTicks();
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

  /**
   * Records that the leader appears to be down, so that this member stops ignoring other members'
   * vote requests until the leader's next message.
   */
  void onLeaderSeemsDown() {
    leaderSeemsDown = true;
  }

  /** Restarts the election timeout after a vote, so that the candidate has time to win. */
  void onVoted() {
    elapsedTicks = 0;
  }

  @Override
  public void tick() {
    elapsedTicks++;
    timeoutNowTicks = Math.max(0, timeoutNowTicks - 1);
    if (elapsedTicks >= timeoutTicks) {
      elapsedTicks = 0;
      leaderId = 0;
      raft.campaign();
    }
  }

  @Override
  public void step(Message message) {
    if (!message.isFromLeader()) {
      // A late response meant for an earlier role, or a request that only a leader can serve.
      return;
    }
    Check.that(
        leaderId == 0 || leaderId == message.from(),
        "two leaders in one term (R1)",
        leaderId,
        message.from());
    leaderId = message.from();
    leaderSeemsDown = false;
    elapsedTicks = 0;
    timeoutNowTicks = 0; // a leader that keeps sending has abandoned the transfer
    switch (message) {
      case Message.AppendEntries append -> handleAppend(append);
      case Message.Heartbeat heartbeat -> handleHeartbeat(heartbeat);
      case Message.InstallSnapshot snapshot -> handleSnapshot(snapshot);
      case Message.TimeoutNow _ -> {
        timeoutNowTicks = raft.config().electionTicks();
        campaignIfRequested();
      }
      case Message.ReadIndexReply reply ->
          raft.confirmRead(new ReadState(reply.context(), reply.index(), reply.leaderBacklog()));
      case Message.Appended _,
          Message.AppendRejected _,
          Message.HeartbeatReply _,
          Message.VoteRequest _,
          Message.VoteReply _,
          Message.Propose _,
          Message.ProposalsRejected _,
          Message.ReadIndex _ ->
          throw new AssertionError(message.getClass());
    }
  }

  /**
   * Campaigns if the leader has recently sent TimeoutNow. The request is remembered because a
   * removed leader sends it only once, right after applying its own removal. At that point this
   * member has often committed the removal but not applied it, and must not campaign yet. The
   * request expires after an election timeout, because that is when a leader abandons a transfer.
   */
  void campaignIfRequested() {
    if (timeoutNowTicks > 0) {
      raft.campaignInTransfer();
    }
  }

  private void handleAppend(Message.AppendEntries append) {
    if (raft.isInstalling()) {
      return;
    }
    EntryId previous = append.previous();
    boolean hasPrevious = log.contains(previous);
    if (hasPrevious || previous.index() < log.committedIndex()) {
      LostEntriesException.checkLeader(
          hasPrevious || previous.index() < log.base().index(),
          "the leader's log conflicts with a committed entry (R7)",
          previous.index());
      acceptAppend(append, hasPrevious);
    } else {
      EntryId hint = log.findConflictByTerm(previous.index(), previous.term());
      raft.send(
          new Message.AppendRejected(
              raft.memberId(), leaderId, raft.term(), previous.index(), hint));
    }
  }

  /**
   * Accepts an append.
   *
   * @param hasPrevious whether the in-memory log contains the preceding entry. If not, that entry
   *     was applied and dropped long ago, and the append only makes this member report its position
   */
  private void acceptAppend(Message.AppendEntries append, boolean hasPrevious) {
    if (append.last().index() > log.lastIndex()
        && log.backlogBytes() > raft.limits().maxBacklogBytes()) {
      return; // dropped because apply is too far behind; the leader will resend it (R28)
    }
    if (hasPrevious) {
      log.merge(append.entries());
      matchIndex = Math.max(matchIndex, append.last().index());
    }
    // Committed entries are in the log of every later leader (R7).
    matchIndex = Math.max(matchIndex, log.committedIndex());
    announcedIndex = Math.max(announcedIndex, append.announcedIndex());
    ackDue |= !append.commitOnly();
    raft.commit(Math.min(append.commitIndex(), matchIndex));
  }

  private void handleHeartbeat(Message.Heartbeat heartbeat) {
    raft.send(
        new Message.HeartbeatReply(raft.memberId(), leaderId, raft.term(), heartbeat.round()));
    if (!raft.isInstalling()) {
      // A heartbeat's commit index never exceeds what this member has acknowledged in this term. If
      // the log is shorter, the disk was restored from an old copy, and this member must stop.
      LostEntriesException.checkOwnLog(
          heartbeat.commitIndex() <= log.lastIndex(),
          "log lost: this member has acknowledged more than its log holds (R27)",
          heartbeat.commitIndex(),
          log.lastIndex());
      raft.commit(heartbeat.commitIndex());
    }
  }

  private void handleSnapshot(Message.InstallSnapshot install) {
    EntryId last = install.metadata().last();
    if (raft.isInstalling()) {
      return; // one at a time (R24)
    }
    if (last.index() <= log.committedIndex()) {
      matchIndex = Math.max(matchIndex, log.committedIndex());
      ackDue = true;
    } else if (log.contains(last)) {
      // The log already contains every entry in the snapshot. Only the commit index was behind.
      matchIndex = Math.max(matchIndex, last.index());
      raft.commit(last.index());
      ackDue = true;
    } else {
      raft.beginInstall(install.metadata());
    }
  }

  /**
   * Schedules an acknowledgement that reports the new position after a snapshot has been installed.
   */
  void onSnapshotInstalled() {
    if (leaderId != 0) {
      matchIndex = Math.max(matchIndex, log.committedIndex());
      ackDue = true;
    }
  }

  @Override
  public void endTurn() {
    if (leaderId == 0) {
      return;
    }
    long durableIndex = Math.min(matchIndex, log.persistedIndex());
    raft.commit(Math.min(announcedIndex, durableIndex));
    // If there is no new progress to report, the acknowledgement waits for the entries that are
    // still being written.
    if (durableIndex > acknowledgedIndex || (ackDue && durableIndex == matchIndex)) {
      Check.that(
          durableIndex <= log.persistedIndex(),
          "acknowledged an index that is not durable (R11)",
          durableIndex);
      acknowledgedIndex = Math.max(acknowledgedIndex, durableIndex);
      ackDue = false;
      raft.send(new Message.Appended(raft.memberId(), leaderId, raft.term(), durableIndex));
    }
  }
}
