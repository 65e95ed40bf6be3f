package io.mooring.raft.core;

import io.mooring.api.util.ReplicaIds;
import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One member's Raft state machine. Its inputs are method calls, and its output is one {@link Ready}
 * per turn. It is single-threaded and deterministic: time arrives as ticks, and randomness comes
 * from a seeded source.
 *
 * <p>The {@code become…} methods below make all role transitions:
 *
 * <pre>
 *   from           on                                    to             term   effect
 *   start          construction                          follower       –
 *   follower       election timeout, campaign()          pre-candidate  –      requests pre-votes
 *   follower       its leader seems down                 pre-candidate  –      requests pre-votes
 *   pre-candidate  a quorum would vote for it            candidate      + 1    votes for itself
 *   follower       leadership is transferred to it       candidate      + 1    votes for itself
 *   candidate      durable votes from a quorum           leader         –      appends empty entry
 *   (pre-)cand.    a quorum rejects it                   follower       –
 *   (pre-)cand.    election timeout                      follower       –      campaigns again
 *   (pre-)cand.    a message from its term's leader      follower       –
 *   leader         no quorum active for a timeout        follower       –
 *   leader         only its own disk is stalled          follower       –
 *   leader         its removal was applied               follower       –
 *   any            a message from a newer term           follower       newer  clears its vote
 * </pre>
 *
 * <p>A member's own vote and a leader's own match index count only after {@link #reportPersisted},
 * so that no election or commit depends on anything that a crash could undo. A configuration change
 * takes effect when it is applied.
 */
public final class Raft {

  private final RaftConfig config;
  private final RandomGenerator random;
  private final RaftLog log;
  private final Output output;
  private Configuration configuration;
  private Quorum quorum;
  private Role role;
  private HardState hardState;

  private long lastReadContext;
  private long commitIndexAtLastRead;
  private Set<Long> replicas = Set.of();

  /**
   * Index of the entry before the oldest one on disk, or {@link Long#MAX_VALUE} while that is
   * unknown.
   */
  private long logBaseIndex = Long.MAX_VALUE;

  /**
   * Creates the core from a member's durable state.
   *
   * @param random the source of election timeouts; must be seeded differently on each member
   */
  public Raft(RaftConfig config, RaftStart start, RandomGenerator random) {
    this.config = config;
    this.random = random;
    this.log = new RaftLog(config.limits(), start);
    this.configuration = start.configuration();
    this.quorum = new Quorum(configuration);
    this.hardState = start.hardState();
    this.output = new Output(log, hardState);
    this.role = new Follower(this, 0);
    long lastTerm = log.last().term();
    Check.that(
        lastTerm <= hardState.term(),
        "last entry's term exceeds the stored term (R6)",
        lastTerm,
        hardState.term());
  }

  // Inputs.

  /**
   * Advances time by one tick, the unit in which {@link RaftConfig} measures heartbeat intervals
   * and election timeouts.
   */
  public void tick() {
    output.tick();
    role.tick();
  }

  /** Handles a message from another member. Malformed and misaddressed messages are ignored. */
  public void step(Message message) {
    if (message.to() != config.memberId()
        || message.from() == config.memberId()
        || message.from() == 0
        || message.term() > Message.MAX_TERM
        || !message.isWellFormed()) {
      return; // R17, B90
    }
    if (ReplicaIds.isReplica(message.from())) {
      stepFromReplica(message);
      return;
    }
    if (message instanceof Message.ProposalsRejected rejected) {
      output.onProposalsRejected(rejected);
      return;
    }
    if (message.term() < hardState.term()) {
      Elections.handleStaleMessage(this, message);
      return;
    }
    if (message instanceof Message.VoteRequest request) {
      Elections.handleVoteRequest(this, request);
      return;
    }
    if (message.term() > hardState.term() && !message.isPreVote()) {
      becomeFollower(message.term(), 0);
    }
    if (message instanceof Message.Propose propose && !(role instanceof Leader)) {
      rejectAll(propose);
      return;
    }
    if (!ReplicaIds.isReplica(memberId()) || checkLeaderHistory(message)) {
      role.step(message);
    }
  }

  /**
   * Stops this read replica if the leader rejects a committed entry (R38). The leader may confirm a
   * read before it notices, but does so at an index that this replica had already passed.
   *
   * @return false for such a confirmation, which must be ignored
   */
  private boolean checkLeaderHistory(Message message) {
    if (message instanceof Message.AppendRejected rejected) {
      LostEntriesException.checkLeader(
          rejected.rejectedIndex() > log.committedIndex(),
          "the leader's log ends before a committed entry (R38)",
          rejected.rejectedIndex());
    }
    return !(message instanceof Message.ReadIndexReply reply
        && reply.context() == lastReadContext
        && reply.index() < commitIndexAtLastRead);
  }

  /** Only a leader listens to a read replica, and never adopts its term (R35). */
  private void stepFromReplica(Message message) {
    if (role instanceof Leader leader && message.term() == term()) {
      leader.stepFromReplica(message);
    } else if (message instanceof Message.Propose propose) {
      rejectAll(propose);
    }
  }

  /**
   * Starts an election immediately if this member is allowed to, which saves a sole voter from
   * waiting for a timeout.
   */
  public void campaign() {
    if (!mayCampaign()) {
      return;
    }
    if (config.preVote()) {
      becomePreCandidate();
    } else {
      becomeCandidate(false);
    }
  }

  /**
   * Appends commands to the log if this member is the leader, and otherwise forwards them to the
   * leader once, without retries. If that leader rejects some of them, a later {@link Ready}
   * identifies them by number.
   *
   * @param firstNumber the positive number of the first command, from which the others are numbered
   *     consecutively. Numbering starts at a random value after each restart, so that a late
   *     response to a previous process matches nothing
   * @return how many commands were accepted, from the start of the list, and why the next was
   *     rejected
   */
  public ProposeResult propose(long firstNumber, List<ProposedEntry> payloads) {
    return role instanceof Leader leader
        ? leader.propose(payloads)
        : forward(firstNumber, payloads);
  }

  /**
   * Proposes a configuration change, or forwards it to the leader once, without retries.
   *
   * @param number as for {@link #propose}
   * @return null if the proposal was accepted
   */
  public @Nullable Rejection proposeConfChange(long number, ConfigChange change) {
    return propose(number, List.of(new ProposedEntry(Entry.Kind.CONFIG, change.encode())))
        .rejection();
  }

  /**
   * Requests the lowest index at which a read is linearizable. The result arrives in a later {@link
   * Ready}. It may never arrive if a message is lost or the leader changes, in which case the
   * caller retries with a new context.
   *
   * @param context identifies the request. It must increase with each call, starting at a random
   *     value after each restart, so that a late response to another request never matches
   * @return null if the request was accepted
   */
  public @Nullable Rejection readIndex(long context) {
    Check.that(
        context > lastReadContext, "read context did not increase (R13)", context, lastReadContext);
    lastReadContext = context;
    commitIndexAtLastRead = log.committedIndex();
    if (role instanceof Leader leader) {
      return leader.addRead(context) ? null : Rejection.FULL;
    }
    if (role.leaderId() == 0) {
      return Rejection.NO_LEADER;
    }
    send(new Message.ReadIndex(config.memberId(), role.leaderId(), term(), context));
    return null;
  }

  /**
   * Returns the oldest unconfirmed round of heartbeats that this leader has sent to only some of
   * the voters, or 0 if there is none. The caller should {@link #broadcastReadRound} if that round
   * is late. Otherwise, a paused follower delays the reads until the next heartbeat interval.
   */
  public long partialReadRound() {
    return role instanceof Leader leader ? leader.partialReadRound() : 0;
  }

  /** Asks the remaining voters to confirm the waiting reads. */
  public void broadcastReadRound() {
    if (role instanceof Leader leader) {
      leader.broadcastReadRound();
    }
  }

  /**
   * Starts transferring leadership to another voter. The transfer has succeeded once the soft state
   * names the new leader, and has failed if an election timeout passes first. A transfer to this
   * member does nothing.
   *
   * @return null if the transfer has started
   */
  public @Nullable Rejection transferLeadership(long memberId) {
    if (!(role instanceof Leader leader)) {
      return Rejection.NOT_LEADER;
    }
    if (!configuration.isVoter(memberId)) {
      return Rejection.NOT_VOTER;
    }
    leader.transferLeadershipTo(memberId);
    return null;
  }

  /**
   * Reports which read replicas are connected. This member feeds them whenever it is the leader.
   */
  public void reportReplicas(Set<Long> connected) {
    replicas = connected;
    if (role instanceof Leader leader) {
      leader.updateReplicas(connected);
    }
  }

  /** Reports that messages to a member were probably lost. */
  public void reportUnreachable(long memberId) {
    if (role instanceof Leader leader) {
      leader.onUnreachable(memberId);
    }
  }

  /**
   * Reports that a member's process appears to have exited. If that member is the leader, this
   * member requests pre-votes immediately instead of waiting for its election timeout.
   *
   * <p>The report may be wrong, and must not harm a leader that is alive, so it never changes the
   * term. The other members ignore the pre-vote request unless they also suspect the leader or
   * their election timeout has passed, and the leader's next message turns this member back into a
   * follower.
   */
  public void reportSeemsDown(long memberId) {
    if (role instanceof Follower follower && follower.leaderId() == memberId && memberId != 0) {
      follower.onLeaderSeemsDown();
      if (config.preVote()) {
        campaign();
      }
    }
  }

  /**
   * Reports that a snapshot transfer requested by a {@link Ready} has finished, whether or not the
   * snapshot was installed. The leader then probes the member to find out what it has.
   */
  public void reportSnapshot(long memberId) {
    if (role instanceof Leader leader) {
      leader.onSnapshotSent(memberId);
    }
  }

  /**
   * Reports where the on-disk log begins. Until this is called, a leader sends a snapshot to any
   * member that needs entries which are no longer in memory.
   *
   * @param previousIndex the index of the entry before the oldest one on disk
   */
  public void reportLogStart(long previousIndex) {
    logBaseIndex = previousIndex;
  }

  /**
   * Reports the result of a {@link LogRead}.
   *
   * @param previous the entry before the first one read
   * @param entries the entries read, or an empty list if they are no longer in the log
   */
  public void reportLogRead(LogRead read, EntryId previous, List<Entry> entries) {
    if (role instanceof Leader leader && read.term() == hardState.term()) {
      leader.onLogRead(read, previous, entries);
    }
  }

  /** Reports that the in-flight append is durable. */
  public void reportPersisted(Persisted durable) {
    output.onPersisted(durable, hardState);
    role.onPersisted();
  }

  /** Reports that the state machine has applied all entries up to {@code index}. */
  public void reportApplied(long index) {
    log.onApplied(index, maxRetainedBytes());
    if (role instanceof Follower follower) {
      follower.campaignIfRequested();
    }
  }

  private long maxRetainedBytes() {
    if (configuration.members().size() == 1 && replicas.isEmpty()) {
      return 0;
    }
    if (role instanceof Leader leader && leader.isSendingSnapshot()) {
      return limits().retainedDuringSnapshotBytes();
    }
    return readsFromDisk() ? limits().retainedWithDiskReadsBytes() : limits().retainedBytes();
  }

  private boolean readsFromDisk() {
    return logBaseIndex != Long.MAX_VALUE;
  }

  /**
   * Reports that the state machine has applied or rejected a configuration change. Must be called
   * before {@link #reportApplied} for that index.
   *
   * @param accepted whether the change takes effect; every member's state machine decides the same
   *     way
   * @return the resulting configuration
   */
  public Configuration applyConfigChange(long index, boolean accepted) {
    ConfigChange change =
        Check.present(
            ConfigChange.decode(log.get(index).data()), "malformed configuration change (R18)");
    Check.that(
        accepted || !change.isLeaveJoint(),
        "the change that leaves a joint configuration was rejected (R19)",
        index);
    log.onConfigApplied(index);
    Configuration next = accepted ? configuration.after(change) : configuration;
    // A change that is no longer valid for the current configuration is a no-op on every member.
    reconfigure(next == null ? configuration : next);
    return configuration;
  }

  /**
   * Reports that the snapshot is loaded and about to replace the live state. No append is handed
   * out until {@link #reportSnapshotInstalled}, so that the log can be reset once the in-flight
   * append has completed.
   */
  public void reportSnapshotLoaded(SnapshotMetadata snapshot) {
    output.pauseAppends(snapshot);
  }

  /**
   * Reports that the snapshot is now the state machine's durable state, and that the log starts
   * after it.
   */
  public void reportSnapshotInstalled(SnapshotMetadata snapshot) {
    EntryId last = snapshot.last();
    Check.that(output.canResetLog(), "the log was reset during an append (R24)", last.index());
    Check.that(
        last.term() <= hardState.term(),
        "snapshot term exceeds the current term (R6)",
        last.term());
    output.endInstall(snapshot);
    log.resetToSnapshot(last);
    if (readsFromDisk()) {
      logBaseIndex = last.index();
    }
    reconfigure(snapshot.configuration());
    if (role instanceof Follower follower) {
      follower.onSnapshotInstalled();
    }
  }

  /** Reports that the snapshot could not be loaded. This member's state is unchanged. */
  public void reportInstallFailed(SnapshotMetadata snapshot) {
    output.endInstall(snapshot);
  }

  /**
   * Forwards proposals to the leader in messages of bounded size. A member learns the outcome of
   * its proposals when it applies them. Stops at the first proposal that is too large for any
   * leader, or has a {@link LagLimit} that this leader might ignore.
   */
  private ProposeResult forward(long firstNumber, List<ProposedEntry> payloads) {
    if (role.leaderId() == 0) {
      return new ProposeResult(0, Rejection.NO_LEADER);
    }
    List<ProposedEntry> batch = new ArrayList<>();
    long bytes = 0;
    int acceptedCount = 0;
    Rejection rejection = null;
    for (ProposedEntry payload : payloads) {
      if (payload.data().length > limits().maxEntryBytes()) {
        rejection = Rejection.TOO_LARGE;
        break;
      }
      if (!batch.isEmpty() && bytes + payload.sizeBytes() > limits().maxMessageBytes()) {
        long number = firstNumber + acceptedCount - batch.size();
        send(new Message.Propose(memberId(), role.leaderId(), term(), number, batch));
        batch = new ArrayList<>();
        bytes = 0;
      }
      batch.add(payload);
      bytes += payload.sizeBytes();
      acceptedCount++;
    }
    if (!batch.isEmpty()) {
      long number = firstNumber + acceptedCount - batch.size();
      send(new Message.Propose(memberId(), role.leaderId(), term(), number, batch));
    }
    return new ProposeResult(acceptedCount, rejection);
  }

  /**
   * Tells the sender which of its proposals this member did not append, so that the sender can
   * propose them again. That is safe only if nothing can append the originals later; otherwise they
   * would be written twice. Two facts guarantee this:
   *
   * <ul>
   *   <li>A proposal is sent once, to one member, which accepts or rejects it immediately.
   *   <li>A rejected proposal leaves no trace on this member. The response therefore need not wait
   *       for the disk, and a crash cannot undo it.
   * </ul>
   *
   * <p>A proposal that is lost in transit gets no response.
   *
   * @param first the position of the first rejected proposal in the message
   */
  void reject(Message.Propose propose, int first, int count, Rejection rejection) {
    long durableTerm = durableHardState().term(); // any term will do, as long as it is durable
    if (propose.firstNumber() > 0 && count > 0 && durableTerm > 0) {
      output.sendRejection(
          new Message.ProposalsRejected(
              memberId(),
              propose.from(),
              durableTerm,
              propose.firstNumber() + first,
              count,
              rejection));
    }
  }

  /**
   * Rejects every proposal in a message, because this member is not the leader that the sender
   * addressed.
   */
  void rejectAll(Message.Propose propose) {
    reject(propose, 0, propose.payloads().size(), Rejection.NOT_LEADER);
  }

  // Output.

  /** Finishes the turn and returns the work for the driver. */
  public Ready ready() {
    role.endTurn();
    return output.take(hardState, softState());
  }

  // State, for the driver's status and for tests.

  /** The current role, term and leader. */
  public SoftState softState() {
    return new SoftState(role.kind(), hardState.term(), role.leaderId());
  }

  /** The current term and vote, which may not be durable yet. */
  public HardState hardState() {
    return hardState;
  }

  /** The current configuration, as of the last applied change. */
  public Configuration configuration() {
    return configuration;
  }

  /** The last index in the in-memory log. */
  public long lastIndex() {
    return log.lastIndex();
  }

  /** The last index that is durable on this member. */
  public long persistedIndex() {
    return log.persistedIndex();
  }

  /** The last index known to be durable on a quorum. */
  public long commitIndex() {
    return log.committedIndex();
  }

  /** The last index that the state machine has applied. */
  public long appliedIndex() {
    return log.appliedIndex();
  }

  /** The age of the in-flight disk append, or 0 if there is none. */
  public int unfinishedWriteTicks() {
    return output.inFlightTicks();
  }

  /** The target of the current leadership transfer, or 0 for none. */
  public long transferee() {
    return role instanceof Leader leader ? leader.transferee() : 0;
  }

  /**
   * The last index known to be durable on a member, or 0 if that is unknown or this member is not
   * the leader.
   */
  public long matchIndex(long memberId) {
    Progress progress = role instanceof Leader leader ? leader.progress().get(memberId) : null;
    return progress == null ? 0 : progress.matchIndex();
  }

  /**
   * The lowest index that any other member is missing. Returns {@link Long#MAX_VALUE} unless this
   * member is the leader, because only the leader tracks the others' progress.
   */
  public long firstMissingIndex() {
    return role instanceof Leader leader ? leader.firstMissingIndex() : Long.MAX_VALUE;
  }

  /**
   * Returns the committed entries after {@link #appliedIndex}. On a leader, this includes those
   * that a follower may have committed (R34).
   */
  public List<Entry> unappliedEntries() {
    return log.unappliedUpTo(role instanceof Leader leader ? leader.readIndex() : commitIndex());
  }

  /**
   * Whether this member is the leader in {@code followerTerm} and forms a quorum with the follower.
   * If so, a message that the follower sent in that term stands in for a round of heartbeats, but
   * only for the requests that it carries (R13).
   */
  public boolean isConfirmedBy(long followerId, long followerTerm) {
    return role instanceof Leader leader
        && followerTerm == term()
        && leader.completesQuorum(followerId);
  }

  /**
   * Whether this member is the leader, and another member is receiving a snapshot or still catching
   * up after one.
   */
  public boolean hasSnapshotRecipient() {
    return role instanceof Leader leader && leader.hasSnapshotRecipient();
  }

  /**
   * Whether the core is blocked until more entries are applied. That is the case if committed
   * entries are waiting for space in the apply queue or for a configuration change to take effect,
   * or if a leader's next configuration change has to wait.
   */
  public boolean isWaitingForApply() {
    return log.isBlockedOnApply()
        || role instanceof Leader leader && leader.isConfigChangePending();
  }

  /** Whether a received snapshot is being installed or waiting to be. */
  public boolean isInstalling() {
    return output.isInstalling();
  }

  // Role transitions.

  /**
   * Whether this member may start an election. A voter must not campaign in three situations:
   *
   * <ul>
   *   <li>A committed configuration change has not been applied. This member would count votes
   *       using a configuration that others have already left (R18).
   *   <li>A snapshot is being installed. The log is about to be replaced, including the entries
   *       that the vote request would refer to.
   *   <li>A disk write has been pending for an election timeout. This member could not persist its
   *       vote in time, and its campaign would only keep others from winning.
   * </ul>
   */
  private boolean mayCampaign() {
    return role.kind() != Role.Kind.LEADER
        && configuration.isVoter(config.memberId())
        && !output.isInstalling()
        && output.inFlightTicks() < config.electionTicks()
        && !log.hasUnappliedConfig();
  }

  /**
   * Campaigns at the leader's request. This skips the pre-vote, because there is no leader to
   * protect.
   */
  void campaignInTransfer() {
    if (mayCampaign()) {
      becomeCandidate(true);
    }
  }

  void becomeFollower(long term, long leaderId) {
    Check.that(term >= hardState.term(), "term decreased (R2)", term, hardState.term());
    if (term > hardState.term()) {
      // Term and vote are one value, so a new term clears the old vote in the same write (R3).
      hardState = new HardState(term, 0);
    }
    setRole(new Follower(this, leaderId));
  }

  private void becomePreCandidate() {
    HardState before = hardState;
    Campaign.PreCandidate next = new Campaign.PreCandidate(this);
    setRole(next);
    Check.that(hardState.equals(before), "a pre-vote changed term or vote (R15)", hardState.term());
    next.begin();
  }

  void becomeCandidate(boolean inTransfer) {
    Check.that(role.kind() != Role.Kind.LEADER, "a leader must not campaign (R4)");
    Check.that(configuration.isVoter(config.memberId()), "only a voter may campaign (R22)");
    hardState = new HardState(hardState.term() + 1, config.memberId());
    Campaign.Candidate next = new Campaign.Candidate(this);
    setRole(next);
    next.begin(inTransfer);
  }

  void becomeLeader() {
    Check.that(role.kind() == Role.Kind.CANDIDATE, "only a candidate may lead (R1)");
    Check.that(
        hardState.vote() == config.memberId(), "became leader without voting for itself (R3)");
    Check.that(
        output.durableHardState().equals(hardState),
        "became leader before its vote was durable (R3)");
    Leader next = new Leader(this);
    setRole(next);
    next.begin();
  }

  /**
   * Becomes a follower of this term's leader on its first message, and then handles that message.
   */
  void follow(Message message) {
    Check.that(
        message.term() == hardState.term(),
        "the leader's term is not the current term (R1)",
        message.term());
    becomeFollower(hardState.term(), message.from());
    role.step(message);
  }

  private void setRole(Role next) {
    role = next;
    output.onRoleChanged();
  }

  private void reconfigure(Configuration next) {
    configuration = next;
    quorum = new Quorum(next);
    boolean isVoter = next.isVoter(config.memberId());
    if (role instanceof Leader leader && isVoter) {
      leader.updateProgress(next);
      leader.recomputeCommitIndex();
    } else if (role.kind() != Role.Kind.FOLLOWER && !isVoter) {
      if (role instanceof Leader leader) {
        leader.nominateSuccessor();
      }
      becomeFollower(hardState.term(), 0); // removed, or demoted to a learner (R20)
    }
  }

  // Used by the roles.

  RaftConfig config() {
    return config;
  }

  RaftLimits limits() {
    return config.limits();
  }

  long memberId() {
    return config.memberId();
  }

  long term() {
    return hardState.term();
  }

  HardState durableHardState() {
    return output.durableHardState();
  }

  RaftLog log() {
    return log;
  }

  Set<Long> replicas() {
    return replicas;
  }

  Quorum quorum() {
    return quorum;
  }

  Role role() {
    return role;
  }

  /**
   * Picks a random election timeout, so that split votes do not recur (Raft paper, section 5.2).
   */
  int randomElectionTicks() {
    return config.electionTicks() + random.nextInt(config.electionTicks());
  }

  void send(Message message) {
    output.send(message, hardState);
  }

  /** Advances the commit index. A lower index is ignored. */
  void commit(long index) {
    if (index > log.committedIndex()) {
      log.commit(index);
    }
  }

  void confirmRead(ReadState read) {
    output.confirmRead(read);
  }

  boolean isOnDisk(long index) {
    return index >= logBaseIndex;
  }

  void readLog(LogRead read) {
    output.readLog(read);
  }

  void sendSnapshot(long memberId) {
    output.sendSnapshot(memberId);
  }

  void beginInstall(SnapshotMetadata snapshot) {
    output.beginInstall(snapshot);
  }

  void vote(long candidate) {
    Check.that(
        hardState.vote() == 0 || hardState.vote() == candidate,
        "second vote in a term (R3)",
        hardState.vote(),
        candidate);
    hardState = new HardState(hardState.term(), candidate);
  }
}
