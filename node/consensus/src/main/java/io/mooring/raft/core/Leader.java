package io.mooring.raft.core;

import io.mooring.api.util.ReplicaIds;
import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The leader role. It orders the entries of its term, replicates them in parallel with its own disk
 * write, and commits those that are durable on a quorum. It sends at the end of a turn, so that all
 * proposals in the turn share one append and all reads share one round of heartbeats.
 *
 * <p>It also feeds the read replicas. Their progress is kept apart from the members', which alone
 * is consulted for commits, reads, check-quorum and transfers (R35). A replica is sent only
 * committed entries (R36), so it needs one message per batch where a follower needs two.
 */
final class Leader implements Role {

  private static final byte[] NO_DATA = new byte[0];

  /**
   * Number of election timeouts that one disk write may take before the leader gives up its
   * leadership.
   */
  private static final int MAX_WRITE_TIMEOUTS = 2;

  private final Raft raft;
  private final RaftLog log;
  private final TreeMap<Long, Progress> progress = new TreeMap<>();
  private final TreeMap<Long, Progress> replicas = new TreeMap<>();
  private final ReadIndexQueue reads;

  /** Index of this term's empty entry. No read is confirmed until it is committed (R12). */
  private final long termStartIndex;

  /** The next configuration change must wait until this index has been applied (R18). */
  private long pendingConfigIndex;

  /** The highest index that has been {@linkplain #indexToAnnounce announced} to any follower. */
  private long announcedIndex;

  /** The voters that were left out of the latest round of heartbeats. */
  private final List<Long> skippedVoters = new ArrayList<>();

  /** The latest round that was sent to all voters. */
  private long broadcastRound;

  private int heartbeatTicks;
  private int quorumCheckTicks;

  /**
   * The target of the current leadership transfer, or 0 for none. {@code transferTicks} is the
   * transfer's age.
   */
  private long transferee;

  private int transferTicks;

  Leader(Raft raft) {
    this.raft = raft;
    this.log = raft.log();
    this.reads = new ReadIndexQueue(raft.limits().maxWaitingReads());
    this.termStartIndex = log.lastIndex() + 1;
    this.pendingConfigIndex = log.lastIndex();
    updateProgress(raft.configuration());
    updateReplicas(raft.replicas());
  }

  /**
   * Appends an empty entry. Committing it also commits the entries of earlier terms, which must
   * never be committed by counting replicas (R10, R12).
   */
  void begin() {
    appendEntry(Entry.Kind.EMPTY, NO_DATA);
    onPersisted();
  }

  @Override
  public Kind kind() {
    return Kind.LEADER;
  }

  @Override
  public long leaderId() {
    return raft.memberId();
  }

  /** Always true, because a leader that loses its quorum steps down. */
  @Override
  public boolean hasLiveLeader() {
    return true;
  }

  boolean hasCommittedInTerm() {
    return log.committedIndex() >= termStartIndex;
  }

  long transferee() {
    return transferee;
  }

  TreeMap<Long, Progress> progress() {
    return progress;
  }

  // Ticks.

  @Override
  public void tick() {
    if (transferee != 0 && ++transferTicks >= raft.config().electionTicks()) {
      transferee = 0; // the transfer timed out, so remain leader (R23)
    }
    if (isBlockedByDisk() && !tryTransfer()) {
      nominateSuccessor();
      raft.becomeFollower(raft.term(), 0);
      return;
    }
    if (++quorumCheckTicks >= raft.config().electionTicks()) {
      quorumCheckTicks = 0;
      if (!isQuorumActive()) {
        raft.becomeFollower(raft.term(), 0);
        return;
      }
    }
    if (++heartbeatTicks >= raft.config().heartbeatTicks()) {
      heartbeatTicks = 0;
      onHeartbeatInterval();
    }
  }

  /**
   * Whether this leader's disk alone is stalled: a write has been pending for two election
   * timeouts, while a quorum of the other members has persisted more than this leader. Such a
   * leader could still commit through the others, but its state machine applies only locally
   * durable entries, so it can serve neither reads nor lease renewals. If the others need this
   * member for a quorum, or share the stalled storage, another leader would do no better, so this
   * one does not step down.
   */
  private boolean isBlockedByDisk() {
    return raft.unfinishedWriteTicks() >= MAX_WRITE_TIMEOUTS * raft.config().electionTicks()
        && raft.quorum()
                .committedIndex(member -> member == raft.memberId() ? 0 : matchIndex(member))
            > log.persistedIndex();
  }

  /**
   * Spends up to one election timeout trying to transfer leadership to the most up-to-date voter.
   * During that time this leader rejects proposals and sends the target all its entries, so that
   * none is lost (R23).
   *
   * @return false once the time is up
   */
  private boolean tryTransfer() {
    int timeouts = raft.unfinishedWriteTicks() / raft.config().electionTicks();
    if (timeouts > MAX_WRITE_TIMEOUTS) {
      return false;
    }
    if (transferee == 0) {
      transferLeadershipTo(mostUpToDateVoter());
    }
    return true;
  }

  /**
   * Check-quorum (R16): whether a quorum has sent any message since the last check. Starts a new
   * period.
   */
  private boolean isQuorumActive() {
    boolean active = raft.quorum().isReached(this::isActive);
    progress.values().forEach(Progress::getAndResetActive);
    replicas.values().forEach(Progress::getAndResetActive);
    return active;
  }

  private boolean isActive(long member) {
    Progress each = progress.get(member);
    return member == raft.memberId() || each != null && each.isActive();
  }

  /** Starts a round that includes everyone, which makes up for any earlier round that was lost. */
  private void onHeartbeatInterval() {
    long round = reads.beginRound(readIndex(), hasCommittedInTerm());
    skippedVoters.clear();
    broadcastRound = round;
    progress.forEach((member, each) -> sendHeartbeat(member, each, round));
    progress.forEach(this::resendIfLost);
    replicas.forEach((replica, each) -> sendHeartbeat(replica, each, round));
    replicas.forEach(this::resendIfLost);
  }

  private void resendIfLost(long member, Progress to) {
    if (member != raft.memberId() && to.onHeartbeatInterval()) {
      sendAppend(member, to, true);
    }
  }

  /**
   * Starts a round that confirms the waiting reads. It asks only the voters that completed the last
   * quorum, and the others {@linkplain #broadcastReadRound only if it is late}. This is safe
   * because a round still needs a quorum: an omitted heartbeat is the same as a lost one.
   */
  private void beginReadRound() {
    long round = reads.beginRound(readIndex(), true);
    List<Long> fastest = reads.fastestQuorum(raft.quorum(), raft.memberId());
    skippedVoters.clear();
    progress.forEach((member, each) -> {
      if (member == raft.memberId() || !raft.configuration().isVoter(member)) {
        return;
      }
      if (fastest.isEmpty() || fastest.contains(member)) {
        sendHeartbeat(member, each, round);
      } else {
        skippedVoters.add(member);
      }
    });
    if (skippedVoters.isEmpty()) {
      broadcastRound = round;
    }
  }

  /** See {@link Raft#partialReadRound}. */
  long partialReadRound() {
    return reads.firstUnconfirmedAfter(broadcastRound);
  }

  /** Sends the latest round, which covers all earlier ones, to the voters that it left out. */
  void broadcastReadRound() {
    broadcastRound = reads.lastRound();
    progress.forEach((member, each) -> {
      if (skippedVoters.contains(member)) {
        sendHeartbeat(member, each, broadcastRound);
      }
    });
    skippedVoters.clear();
  }

  private void sendHeartbeat(long member, Progress to, long round) {
    if (member != raft.memberId()) {
      long commitIndex = Math.min(to.matchIndex(), log.committedIndex());
      raft.send(new Message.Heartbeat(raft.memberId(), member, raft.term(), commitIndex, round));
    }
  }

  // Messages.

  @Override
  public void step(Message message) {
    Check.that(
        !message.isFromLeader(), "another leader in this leader's term (R1)", message.from());
    Progress from = progress.get(message.from());
    if (from == null) { // The sender was removed, or is not yet known to this member (R17).
      if (message instanceof Message.Propose propose) {
        raft.rejectAll(propose);
      }
      return;
    }
    from.onMessageReceived();
    switch (message) {
      case Message.Appended appended -> handleAppended(appended, from);
      case Message.AppendRejected rejected -> handleAppendRejected(rejected, from);
      case Message.HeartbeatReply reply -> reads.onAcknowledged(reply.from(), reply.round());
      case Message.Propose propose -> handleForwardedProposals(propose);
      case Message.ReadIndex request -> handleReadIndex(request);
      case Message.VoteReply _ -> {} // the election is over
      case Message.AppendEntries _,
          Message.Heartbeat _,
          Message.InstallSnapshot _,
          Message.TimeoutNow _,
          Message.ProposalsRejected _,
          Message.ReadIndexReply _,
          Message.VoteRequest _ ->
          throw new AssertionError(message.getClass());
    }
  }

  /** Handles a read replica's message from this term. */
  void stepFromReplica(Message message) {
    Progress from = replicas.get(message.from());
    if (message instanceof Message.Propose propose) {
      handleForwardedProposals(propose);
    } else if (message instanceof Message.ReadIndex request) {
      handleReadIndex(request);
    } else if (from != null) {
      from.onMessageReceived();
      if (message instanceof Message.AppendRejected rejected) {
        handleAppendRejected(rejected, from);
      } else if (message instanceof Message.Appended appended) {
        handleReplicaAppended(appended, from);
      }
    }
  }

  /**
   * A replica has only committed entries, and a leader has all of those. An acknowledgement beyond
   * this log therefore proves that the members' disks were rolled back, and rejecting it stops the
   * replica (R38).
   */
  private void handleReplicaAppended(Message.Appended message, Progress from) {
    if (message.matchIndex() <= log.lastIndex()) {
      from.onAcknowledged(message.matchIndex(), log.base().index());
    } else {
      raft.send(
          new Message.AppendRejected(
              raft.memberId(), message.from(), raft.term(), message.matchIndex(), log.last()));
    }
  }

  private void handleAppended(Message.Appended message, Progress from) {
    if (message.matchIndex() > log.lastIndex()) {
      return; // malformed: no member can have an entry that was never sent (B90)
    }
    if (from.onAcknowledged(message.matchIndex(), log.base().index())) {
      advanceCommit();
    }
    if (transferee == message.from() && from.matchIndex() == log.lastIndex()) {
      raft.send(new Message.TimeoutNow(raft.memberId(), transferee, raft.term()));
    }
  }

  private void handleAppendRejected(Message.AppendRejected message, Progress from) {
    EntryId hint = message.hint();
    long lastPossibleMatchIndex =
        hint.term() == 0 ? hint.index() : log.findConflictByTerm(hint.index(), hint.term()).index();
    from.onRejected(message.rejectedIndex(), lastPossibleMatchIndex, log.base().index());
  }

  // Proposals.

  /** Appends proposals in order, stopping at the first one that is rejected. */
  ProposeResult propose(List<ProposedEntry> payloads) {
    int accepted = 0;
    for (ProposedEntry payload : payloads) {
      Rejection rejection = propose(payload);
      if (rejection != null) {
        return new ProposeResult(accepted, rejection);
      }
      accepted++;
    }
    return new ProposeResult(accepted, null);
  }

  /**
   * Appends a follower's proposals. A rejection also applies to all later proposals in the message,
   * unless the reason is STALE.
   */
  private void handleForwardedProposals(Message.Propose message) {
    List<ProposedEntry> payloads = message.payloads();
    for (int i = 0; i < payloads.size(); i++) {
      Rejection rejection = propose(payloads.get(i));
      if (rejection == Rejection.STALE) {
        raft.reject(message, i, 1, rejection);
      } else if (rejection != null) {
        raft.reject(message, i, payloads.size() - i, rejection);
        return;
      }
    }
  }

  private @Nullable Rejection propose(ProposedEntry payload) {
    if (transferee != 0) {
      return Rejection.IN_TRANSFER;
    }
    if (payload.data().length > raft.limits().maxEntryBytes()) {
      return Rejection.TOO_LARGE;
    }
    long size = payload.sizeBytes();
    if (exceeds(log.uncommittedBytes(), size, raft.limits().maxUncommittedBytes())
        || exceeds(log.backlogBytes(), size, raft.limits().maxBacklogBytes())) {
      return Rejection.FULL;
    }
    LagLimit limit = payload.lagLimit();
    if (limit != null && !log.isWithin(limit)) {
      return Rejection.STALE;
    }
    if (payload.kind() == Entry.Kind.CONFIG) {
      Rejection rejection = checkConfigChange(ConfigChange.decode(payload.data()));
      if (rejection != null) {
        return rejection;
      }
      pendingConfigIndex = log.lastIndex() + 1;
    }
    appendEntry(payload.kind(), payload.data());
    return null;
  }

  private static boolean exceeds(long currentBytes, long addedBytes, long limit) {
    return currentBytes > 0 && currentBytes + addedBytes > limit;
  }

  /**
   * Returns the reason to reject a configuration change, or null to allow it. Only one change may
   * be pending, and none is allowed before this term's first commit. Otherwise two leaders could
   * reach configurations whose quorums do not overlap, and both could commit (the Raft membership
   * change bug that was found in 2015).
   */
  private @Nullable Rejection checkConfigChange(@Nullable ConfigChange change) {
    if (change == null || raft.configuration().after(change) == null) {
      return Rejection.CHANGE_INVALID;
    }
    return isConfigChangePending() || !hasCommittedInTerm() ? Rejection.CHANGE_PENDING : null;
  }

  /** Whether the next configuration change must wait for entries to be applied. */
  boolean isConfigChangePending() {
    return log.appliedIndex() < pendingConfigIndex;
  }

  private void appendEntry(Entry.Kind kind, byte[] data) {
    log.append(new Entry(log.lastIndex() + 1, raft.term(), kind, data));
  }

  // Reads.

  boolean addRead(long context) {
    return reads.add(new ReadIndexQueue.Read(raft.memberId(), context));
  }

  /**
   * Returns the index that covers every write acknowledged in this term or before. A follower may
   * have committed and acknowledged an announced entry before this leader learns of it (R34).
   */
  long readIndex() {
    return Math.max(log.committedIndex(), announcedIndex);
  }

  /**
   * Whether this leader and the given member form a quorum. If so, a message that the member sent
   * in this term confirms the leadership, and an entry that is durable on both is committed. Always
   * false before this term's first commit.
   */
  boolean completesQuorum(long member) {
    return hasCommittedInTerm()
        && raft.quorum().isReached(id -> id == raft.memberId() || id == member);
  }

  /**
   * Confirms a follower's read immediately if the follower and this leader form a quorum (R13). The
   * follower sent the request after its reads had arrived, and was in this term at that time, so
   * the request proves as much as a heartbeat response would. It proves nothing about any other
   * read, because the request may have been delayed or duplicated. Each request therefore has a new
   * context, which the response repeats. Both ways use the same quorum test, so this one needs no
   * special cases:
   *
   * <ul>
   *   <li>With a learner, or four or more voters, the two are not a quorum, so the read waits for a
   *       round of heartbeats. A sole voter is a quorum on its own, and responds immediately.
   *   <li>During a membership change, the leader uses the configuration that it has applied, and
   *       quorums of consecutive configurations overlap (R18).
   *   <li>After a leadership transfer, the new leader needs the vote of one of the two in a later
   *       term, so its writes come after the read arrived.
   *   <li>A restarted member sends messages only in a term that is on its disk, and its contexts
   *       start at a random value.
   *   <li>A member that lost its disk could vouch for an old leader, but cannot keep its ID (R30).
   * </ul>
   */
  private void handleReadIndex(Message.ReadIndex request) {
    ReadIndexQueue.Read read = new ReadIndexQueue.Read(request.from(), request.context());
    if (completesQuorum(request.from())) {
      confirm(read, readIndex());
    } else {
      reads.add(read);
    }
  }

  private void confirmReads() {
    if (reads.isRoundDue() && hasCommittedInTerm()) {
      beginReadRound();
    }
    for (ReadIndexQueue.Round round : reads.takeConfirmed(raft.quorum(), raft.memberId())) {
      for (ReadIndexQueue.Read read : round.reads()) {
        confirm(read, round.index());
      }
    }
  }

  private void confirm(ReadIndexQueue.Read read, long index) {
    Check.that(
        index >= termStartIndex, "read confirmed before this term's first commit (R12)", index);
    long backlog = Math.max(0, index - log.appliedIndex());
    if (read.memberId() == raft.memberId()) {
      raft.confirmRead(new ReadState(read.context(), index, backlog));
    } else {
      raft.send(
          new Message.ReadIndexReply(
              raft.memberId(), read.memberId(), raft.term(), read.context(), index, backlog));
    }
  }

  // Leadership transfer.

  /**
   * Starts a leadership transfer. The leader rejects proposals from now on, and tells the target to
   * campaign once it has all entries (R23).
   */
  void transferLeadershipTo(long memberId) {
    if (memberId == raft.memberId() || memberId == transferee) {
      return;
    }
    transferee = memberId;
    transferTicks = 0;
    if (Check.present(progress.get(memberId), "no such member (R23)").matchIndex()
        == log.lastIndex()) {
      raft.send(new Message.TimeoutNow(raft.memberId(), memberId, raft.term()));
    }
  }

  /**
   * Tells the most up-to-date voter to campaign immediately, so that the cluster need not wait for
   * an election timeout. Called when this leader steps down because it was removed or its disk is
   * stalled.
   */
  void nominateSuccessor() {
    long best = mostUpToDateVoter();
    if (best != 0) {
      raft.send(new Message.TimeoutNow(raft.memberId(), best, raft.term()));
    }
  }

  /** Returns the other voter with the highest match index, or 0 if there is none. */
  private long mostUpToDateVoter() {
    long best = 0;
    for (long voter : raft.configuration().voters()) {
      if (voter != raft.memberId() && (best == 0 || matchIndex(voter) > matchIndex(best))) {
        best = voter;
      }
    }
    return best;
  }

  private @Nullable Progress memberOrReplica(long id) {
    return (ReplicaIds.isReplica(id) ? replicas : progress).get(id);
  }

  void onUnreachable(long memberId) {
    Progress each = memberOrReplica(memberId);
    if (each != null) {
      each.onUnreachable();
    }
  }

  /**
   * Sends a member the entries that were read from disk, or a snapshot if they are no longer in the
   * log.
   */
  void onLogRead(LogRead read, EntryId previous, List<Entry> entries) {
    long member = read.memberId();
    Progress to = memberOrReplica(member);
    if (to == null || !to.finishDiskRead(read.previousIndex())) {
      return; // the member was removed, or now needs different entries
    }
    if (entries.isEmpty()) {
      sendSnapshot(member, to);
    } else {
      // If the in-flight window is full, send an empty append, whose response reveals what was
      // lost.
      send(member, to, previous, to.maySend() ? entries : List.of(), true);
    }
  }

  /**
   * Returns the lowest index that any other member is missing, or {@link Long#MAX_VALUE} if there
   * are no other members. A read replica counts only until it has caught up after a snapshot, which
   * it might otherwise never do (R39).
   */
  long firstMissingIndex() {
    long first = Long.MAX_VALUE;
    for (long member : raft.configuration().members()) {
      if (member != raft.memberId()) {
        Progress each = progress.get(member);
        first = Math.min(first, each == null ? 1 : each.firstMissingIndex());
      }
    }
    for (Progress each : replicas.values()) {
      if (each.isSnapshotRecipient()) {
        first = Math.min(first, each.firstMissingIndex());
      }
    }
    return first;
  }

  void onSnapshotSent(long memberId) {
    Progress each = memberOrReplica(memberId);
    if (each != null) {
      each.onSnapshotSent(log.base().index());
    }
  }

  /** Whether a responsive member is receiving a snapshot, or is still catching up after one. */
  boolean isSendingSnapshot() {
    for (Progress each : progress.values()) {
      if (each.needsLogAfterSnapshot()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Like {@link #isSendingSnapshot}, but also counts a member that has been unresponsive for a
   * while.
   */
  boolean hasSnapshotRecipient() {
    return progress.values().stream().anyMatch(Progress::isSnapshotRecipient);
  }

  // Commit and configuration.

  /**
   * Updates this leader's own match index. Its entries count toward a commit only once they are
   * durable (R10).
   */
  @Override
  public void onPersisted() {
    Progress own = progress.get(raft.memberId());
    if (own != null) {
      own.onPersistedLocally(log.persistedIndex());
      advanceCommit();
    }
  }

  private void advanceCommit() {
    long index = raft.quorum().committedIndex(this::matchIndex);
    // Entries of earlier terms are committed only by committing one of this term (Raft paper,
    // section 5.4.2).
    if (index > log.committedIndex() && log.term(index) == raft.term()) {
      Check.that(index >= termStartIndex, "commits by counting below its own term (R10)", index);
      raft.commit(index);
    }
  }

  /**
   * Returns the index to announce to a follower, or 0 for none. An entry is committed once it is
   * durable on this leader and on a follower that completes a quorum. Given this leader's durable
   * index, the follower can detect that itself, one round trip before a commit index could reach it
   * (R34).
   *
   * <p>The follower evaluates the same condition as this leader would on receiving its
   * acknowledgement (R10): the entry is of this term, and a quorum had it on disk during this term.
   * Every later leader needs the vote of one of the two, even after a leadership transfer, so it
   * has the entry (R7). Each condition supplies one part of this argument, and none needs a clock:
   *
   * <ul>
   *   <li>The two must form a quorum, which excludes learners and clusters of four or more voters.
   *   <li>Both count only durable entries, because a crash between append and fsync would leave an
   *       entry on one disk.
   *   <li>Nothing is announced before this term's first commit, so no entry of an older term is
   *       committed by counting (Figure 8 of the Raft paper).
   *   <li>Nothing is announced while a configuration change is pending, because the entries after
   *       it may need a different quorum. A delayed announcement covers only entries before it.
   *   <li>The follower commits only entries that match this leader's log, and forgets the
   *       announcement when its term changes, so it never commits another leader's entry.
   * </ul>
   *
   * <p>The last condition in the code protects availability. Reads wait for announced entries (see
   * {@link #readIndex}), so they stall while no follower can append, and with only two voters, one
   * stalled disk would block them.
   */
  private long indexToAnnounce(long member) {
    boolean mayAnnounce =
        log.persistedIndex() > log.committedIndex()
            && !isConfigChangePending()
            && completesQuorum(member)
            && raft.configuration().voters().size() > 2;
    return mayAnnounce ? log.persistedIndex() : 0;
  }

  private long matchIndex(long member) {
    Progress each = progress.get(member);
    return each == null ? 0 : each.matchIndex();
  }

  /** Updates the set of tracked members after a configuration has taken effect. */
  void updateProgress(Configuration configuration) {
    progress.keySet().removeIf(member -> !configuration.contains(member));
    for (long member : configuration.members()) {
      progress.computeIfAbsent(
          member, id -> new Progress(raft.limits(), log.lastIndex() + 1, true));
    }
    if (!configuration.isVoter(transferee)) {
      transferee = 0;
    }
  }

  /** Starts feeding the read replicas that have connected, and forgets those that have not. */
  void updateReplicas(Set<Long> connected) {
    replicas.keySet().retainAll(connected);
    RaftLimits limits = raft.limits();
    for (long replica : connected) {
      replicas.computeIfAbsent(
          replica,
          id ->
              new Progress(
                  limits, limits.maxInflightBytesPerReplica(), log.committedIndex() + 1, true));
    }
  }

  /**
   * Recomputes the commit index after a configuration change, which may have changed the quorum.
   */
  void recomputeCommitIndex() {
    onPersisted();
  }

  /** Proposes leaving a joint configuration as soon as that is allowed. */
  private void maybeLeaveJoint() {
    boolean mayLeave = !isConfigChangePending() && hasCommittedInTerm();
    if (raft.configuration().isJoint() && mayLeave && transferee == 0) {
      pendingConfigIndex = log.lastIndex() + 1;
      appendEntry(Entry.Kind.CONFIG, ConfigChange.LEAVE_JOINT.encode());
    }
  }

  // Sending.

  @Override
  public void endTurn() {
    maybeLeaveJoint();
    confirmReads();
    progress.forEach((member, each) -> {
      if (member != raft.memberId()) {
        replicate(member, each);
      }
    });
    if (!replicas.isEmpty()) {
      replicas.forEach(this::replicate);
    }
  }

  private void replicate(long member, Progress to) {
    while (to.maySend() && hasMoreFor(member, to)) {
      // An empty append needs no acknowledgement unless it is a probe. If it is lost, the next
      // append or heartbeat carries the commit index.
      sendAppend(member, to, to.state() == Progress.State.PROBE);
    }
    if (to.state() == Progress.State.REPLICATE && to.nextIndex() > lastIndexFor(member)) {
      to.onCaughtUp();
    }
  }

  private long lastIndexFor(long member) {
    return ReplicaIds.isReplica(member) ? log.committedIndex() : log.lastIndex();
  }

  private boolean hasMoreFor(long member, Progress to) {
    return switch (to.state()) {
      case PROBE -> true;
      case REPLICATE ->
          to.nextIndex() <= lastIndexFor(member)
              || to.commitSent() < Math.max(log.committedIndex(), indexToAnnounce(member));
      case SNAPSHOT -> false;
    };
  }

  /**
   * Sends the next append, which may be empty. Entries that are no longer in memory are first read
   * from disk. If they are not on disk either, the member is sent a snapshot.
   *
   * @param requiresAck whether the member must acknowledge the append even if it is empty
   */
  private void sendAppend(long member, Progress to, boolean requiresAck) {
    long previous = to.nextIndex() - 1;
    if (previous < log.base().index()) {
      if (!raft.isOnDisk(previous)) {
        sendSnapshot(member, to);
      } else if (!to.isReadingFromDisk()) {
        to.startDiskRead();
        // A probe may be rejected, so it needs only one entry. Everything before the in-memory
        // window has been applied, so no other leader can replace what is read.
        long bytes = to.state() == Progress.State.PROBE ? 1 : raft.limits().maxMessageBytes();
        raft.readLog(new LogRead(member, raft.term(), previous, log.base().index(), bytes));
      }
      return;
    }
    List<Entry> entries =
        to.maySend()
            ? log.entriesBetween(
                to.nextIndex(), lastIndexFor(member), raft.limits().maxMessageBytes())
            : List.of();
    send(member, to, log.idAt(previous), entries, requiresAck);
  }

  private void sendSnapshot(long member, Progress to) {
    to.becomeSnapshot(log.appliedIndex());
    raft.sendSnapshot(member);
  }

  private void send(
      long member, Progress to, EntryId previous, List<Entry> entries, boolean requiresAck) {
    long lastIndex = previous.index() + entries.size();
    long announced = Math.min(indexToAnnounce(member), lastIndex);
    announcedIndex = Math.max(announcedIndex, announced);
    Message.AppendEntries append =
        new Message.AppendEntries(
            raft.memberId(),
            member,
            raft.term(),
            previous,
            entries,
            log.committedIndex(),
            announced,
            entries.isEmpty() && !requiresAck);
    to.onAppendSent(lastIndex, append.sizeBytes(), Math.max(append.commitIndex(), announced));
    raft.send(append);
  }
}
