package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The consensus core of one member. Inputs are method calls, the output is one {@link Ready} a
 * turn. Single-threaded and deterministic: time comes as ticks, randomness from a seeded source.
 *
 * <p>All changes of role are made by the {@code become…} methods below:
 *
 * <pre>
 *   from           on                                    to             term   effect
 *   start          construction                          follower       –
 *   follower       election timeout, campaign()          pre-candidate  –      asks for pre-votes
 *   follower       its leader seems down                 pre-candidate  –      asks for pre-votes
 *   pre-candidate  a quorum would vote for it            candidate      + 1    vote for itself
 *   follower       leadership is transferred to it       candidate      + 1    vote for itself
 *   candidate      durable votes of a quorum             leader         –      the empty entry
 *   (pre-)cand.    a quorum refuses, election timeout    follower       –      and campaigns again
 *   (pre-)cand.    a message of its term's leader        follower       –
 *   leader         no quorum active for a timeout        follower       –
 *   leader         only its own disk hangs               follower       –
 *   leader         its removal was applied               follower       –
 *   any            a message of a newer term             follower       =      no vote yet
 * </pre>
 *
 * <p>A member's own vote, and a leader's own match index, count only after {@link #persisted}, so
 * that no election and no commit depends on something that a crash could undo. A configuration
 * change takes effect when it is applied.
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

  /** Index of the entry before the oldest one on disk; above all others while that is unknown. */
  private long logBaseIndex = Long.MAX_VALUE;

  /**
   * Creates a member from the state on its disk.
   *
   * @param random for election timeouts; seeded differently on each member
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
        "entry of a term above the stored one (R6)",
        lastTerm,
        hardState.term());
  }

  // Inputs.

  /** One tick has passed. {@link RaftConfig} counts heartbeats and election timeouts in ticks. */
  public void tick() {
    output.tick();
    role.tick();
  }

  /**
   * Takes a message of another member. A message that is malformed or addressed to another member
   * is ignored.
   */
  public void step(Message message) {
    if (message.to() != config.memberId()
        || message.from() == config.memberId()
        || message.from() == 0
        || message.term() > Message.MAX_TERM
        || !message.isWellFormed()) {
      return; // R17, B90
    }
    if (message instanceof Message.ProposalsRefused refused) {
      output.refused(refused);
      return;
    }
    if (message.term() < hardState.term()) {
      Elections.answerOld(this, message);
      return;
    }
    if (message instanceof Message.VoteRequest request) {
      Elections.answer(this, request);
      return;
    }
    if (message.term() > hardState.term() && !message.isPreVote()) {
      becomeFollower(message.term(), 0);
    }
    if (message instanceof Message.Propose propose && !(role instanceof Leader)) {
      refuseAll(propose);
      return;
    }
    role.step(message);
  }

  /** Starts an election now, if this member may. The only voter need not wait for a timeout. */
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
   * Appends commands to the log of this leader, or sends them to the leader once, without retries.
   * If that leader refuses some of them, a {@link Ready} names them by their numbers.
   *
   * @param firstNumber number of the first command, above 0; the others have the next ones. They
   *     begin at random after each restart, so that a late answer to a former process matches none
   * @return how many were taken, from the first, and why the next one was refused
   */
  public Proposed propose(long firstNumber, List<ProposedEntry> payloads) {
    return role instanceof Leader leader
        ? leader.propose(payloads)
        : forward(firstNumber, payloads);
  }

  /**
   * Proposes a change of the configuration, or sends it to the leader once, without retries.
   *
   * @param number as for {@link #propose}
   * @return null when it was taken
   */
  public @Nullable Refusal proposeConfChange(long number, ConfigChange change) {
    return propose(number, List.of(new ProposedEntry(Entry.Kind.CONFIG, change.encode())))
        .refusal();
  }

  /**
   * Requests the lowest index at which a read is linearizable. The answer comes in a {@link Ready}.
   * It may never come, because a message was lost or the leader changed; the caller then repeats
   * the request with a new context.
   *
   * @param context identifies the request. It rises from call to call, from a random start after
   *     each restart, so that a late answer to another request never matches
   * @return null when the request was taken
   */
  public @Nullable Refusal readIndex(long context) {
    Check.that(context > lastReadContext, "context used before (R13)", context, lastReadContext);
    lastReadContext = context;
    if (role instanceof Leader leader) {
      return leader.read(context) ? null : Refusal.FULL;
    }
    if (role.leaderId() == 0) {
      return Refusal.NO_LEADER;
    }
    send(new Message.ReadIndex(config.memberId(), role.leaderId(), term(), context));
    return null;
  }

  /**
   * Transfers leadership to another voter. The transfer has succeeded when the soft state names
   * that leader, and failed when an election timeout passes before. A transfer to itself does
   * nothing.
   *
   * @return null when the transfer has begun
   */
  public @Nullable Refusal transferLeadership(long memberId) {
    if (!(role instanceof Leader leader)) {
      return Refusal.NOT_LEADER;
    }
    if (!configuration.isVoter(memberId)) {
      return Refusal.NOT_VOTER;
    }
    leader.transferLeadershipTo(memberId);
    return null;
  }

  /** Reports that messages to a member were probably lost. */
  public void reportUnreachable(long memberId) {
    if (role instanceof Leader leader) {
      leader.unreachable(memberId);
    }
  }

  /**
   * Reports signs that the process of a member has ended. If it is the leader, this member does not
   * wait for its election timeout and asks for pre-votes at once.
   *
   * <p>The signs may be wrong, and a leader that is alive must lose nothing by them. Therefore this
   * changes no term. The others ignore the request unless they have the same signs, or have waited
   * for an election timeout; and the next message of the leader makes this member follow again.
   */
  public void reportSeemsDown(long memberId) {
    if (role instanceof Follower follower && follower.leaderId() == memberId && memberId != 0) {
      follower.leaderSeemsDown();
      if (config.preVote()) {
        campaign();
      }
    }
  }

  /**
   * Reports the end of a snapshot that a {@link Ready} asked for, whether it was installed or not.
   * The leader then probes the member, whose answer shows what it holds.
   */
  public void reportSnapshot(long memberId) {
    if (role instanceof Leader leader) {
      leader.snapshotSent(memberId);
    }
  }

  /**
   * Reports how far the log on disk reaches back. Without this report a leader sends a snapshot to
   * each member that needs entries which are no longer in memory.
   *
   * @param previousIndex index of the entry before the oldest one
   */
  public void logBegins(long previousIndex) {
    logBaseIndex = previousIndex;
  }

  /**
   * Reports the result of a {@link LogRead}.
   *
   * @param previous the entry before the first one
   * @param entries what was read; empty when the log no longer has it
   */
  public void logRead(LogRead read, EntryId previous, List<Entry> entries) {
    if (role instanceof Leader leader && read.term() == hardState.term()) {
      leader.logRead(read, previous, entries);
    }
  }

  /** Reports that the append in flight is durable. */
  public void persisted(Persisted durable) {
    output.persisted(durable, hardState);
    role.persisted();
  }

  /** Reports that the machine has applied everything up to an index. */
  public void applied(long index) {
    log.applied(index, retainedBytes());
    if (role instanceof Follower follower) {
      follower.campaignIfRequested();
    }
  }

  private long retainedBytes() {
    if (configuration.members().size() == 1) {
      return 0;
    }
    if (role instanceof Leader leader && leader.isSendingSnapshot()) {
      return limits().retainedDuringSnapshotBytes();
    }
    return readsFromDisk() ? limits().retainedBesideDiskBytes() : limits().retainedBytes();
  }

  private boolean readsFromDisk() {
    return logBaseIndex != Long.MAX_VALUE;
  }

  /**
   * Reports that the machine has applied a configuration change, or refused it. Called before
   * {@link #applied} of its index.
   *
   * @param accepted whether it takes effect; the machines of all members decide alike
   * @return the configuration in force
   */
  public Configuration applyConfigChange(long index, boolean accepted) {
    ConfigChange change =
        Check.present(ConfigChange.decode(log.get(index).data()), "unreadable change (R18)");
    Check.that(accepted || !change.isLeave(), "a joint configuration must be left (R19)", index);
    log.configApplied(index);
    Configuration next = accepted ? configuration.after(change) : configuration;
    // A change that no longer fits the configuration has no effect, on every member alike.
    reconfigure(next == null ? configuration : next);
    return configuration;
  }

  /**
   * Reports that the snapshot is loaded and about to replace the live state. No append is handed
   * out until {@link #installed}, so that the log can restart once the append in flight has ended.
   */
  public void loaded(SnapshotMetadata snapshot) {
    output.freeze(snapshot);
  }

  /**
   * Reports that the snapshot is the machine's durable state, and that the log begins behind it.
   */
  public void installed(SnapshotMetadata snapshot) {
    EntryId last = snapshot.last();
    Check.that(output.isAtRest(), "the log restarted during an append (R24)", last.index());
    Check.that(last.term() <= hardState.term(), "snapshot of a term above ours (R6)", last.term());
    output.endInstall(snapshot);
    log.restart(last);
    if (readsFromDisk()) {
      logBaseIndex = last.index();
    }
    reconfigure(snapshot.configuration());
    if (role instanceof Follower follower) {
      follower.installEnded();
    }
  }

  /** Reports that the snapshot could not be loaded; the state of this member is unchanged. */
  public void installFailed(SnapshotMetadata snapshot) {
    output.endInstall(snapshot);
  }

  /**
   * Sends proposals to the leader, in messages of bounded size. Each member learns the outcome of
   * its proposals when it applies them. Stops at the first proposal that is too large for any
   * leader, or has a limit that this leader might ignore.
   */
  private Proposed forward(long firstNumber, List<ProposedEntry> payloads) {
    if (role.leaderId() == 0) {
      return new Proposed(0, Refusal.NO_LEADER);
    }
    List<ProposedEntry> part = new ArrayList<>();
    long bytes = 0;
    int taken = 0;
    Refusal refusal = null;
    for (ProposedEntry payload : payloads) {
      if (payload.data().length > limits().maxEntryBytes()) {
        refusal = Refusal.TOO_LARGE;
        break;
      }
      if (payload.lagLimit() != null
          && !(role instanceof Follower follower && follower.leaderChecksLagLimits())) {
        refusal = Refusal.STALE;
        break;
      }
      if (!part.isEmpty() && bytes + payload.sizeBytes() > limits().maxMessageBytes()) {
        long number = firstNumber + taken - part.size();
        send(new Message.Propose(memberId(), role.leaderId(), term(), number, part));
        part = new ArrayList<>();
        bytes = 0;
      }
      part.add(payload);
      bytes += payload.sizeBytes();
      taken++;
    }
    if (!part.isEmpty()) {
      long number = firstNumber + taken - part.size();
      send(new Message.Propose(memberId(), role.leaderId(), term(), number, part));
    }
    return new Proposed(taken, refusal);
  }

  /**
   * Tells a member which of its proposals this one has not appended, so that it can propose them
   * again. It must be certain that nothing can append them later, or they would be written twice:
   *
   * <ul>
   *   <li>A proposal is sent once, to one member, which takes or refuses it here and now.
   *   <li>What this member refuses leaves no trace here. The answer therefore does not wait for the
   *       disk, and a crash cannot undo it.
   * </ul>
   *
   * <p>A proposal that is lost on the way gets no answer.
   *
   * @param first position of the first refused proposal in the message
   */
  void refuse(Message.Propose propose, int first, int count, Refusal refusal) {
    long durableTerm = durableHardState().term(); // any term will do, but it must be a stored one
    if (propose.firstNumber() > 0 && count > 0 && durableTerm > 0) {
      output.refuse(
          new Message.ProposalsRefused(
              memberId(),
              propose.from(),
              durableTerm,
              propose.firstNumber() + first,
              count,
              refusal));
    }
  }

  /** Refuses a whole message, because this member is not the leader that its sender needs. */
  void refuseAll(Message.Propose propose) {
    refuse(propose, 0, propose.payloads().size(), Refusal.NOT_LEADER);
  }

  // Output.

  /** Ends a turn and returns the work for the driver. */
  public Ready ready() {
    role.endTurn();
    return output.take(hardState, softState());
  }

  // State, for the driver's status and for tests.

  /** Role, term and leader now. */
  public SoftState softState() {
    return new SoftState(role.kind(), hardState.term(), role.leaderId());
  }

  /** Term and vote now, possibly not durable yet. */
  public HardState hardState() {
    return hardState;
  }

  /** The configuration in force here, by the last change that was applied. */
  public Configuration configuration() {
    return configuration;
  }

  /** Last index of the log in memory. */
  public long lastIndex() {
    return log.lastIndex();
  }

  /** Last index that is durable here. */
  public long persistedIndex() {
    return log.persistedIndex();
  }

  /** Last index known to be durable on a quorum. */
  public long commitIndex() {
    return log.committedIndex();
  }

  /** Last index that the machine has applied. */
  public long appliedIndex() {
    return log.appliedIndex();
  }

  /** Age of the append that the disk has not finished; 0 when there is none. */
  public int unfinishedWriteTicks() {
    return output.inFlightTicks();
  }

  /** The member that leadership is being transferred to; 0 for none. */
  public long transferee() {
    return role instanceof Leader leader ? leader.transferee() : 0;
  }

  /** Last index known to be durable on a member; 0 if this one does not lead or does not know. */
  public long matchIndex(long memberId) {
    Progress progress = role instanceof Leader leader ? leader.progress().get(memberId) : null;
    return progress == null ? 0 : progress.matchIndex();
  }

  /**
   * First index that some other member lacks. Above all indexes if this member does not lead, since
   * only a leader knows the positions of the others.
   */
  public long firstLackingIndex() {
    return role instanceof Leader leader ? leader.firstLackingIndex() : Long.MAX_VALUE;
  }

  /**
   * The entries after {@link #appliedIndex} that are committed. On a leader, also those that a
   * follower may have committed (R34).
   */
  public List<Entry> unappliedEntries() {
    return log.unappliedUpTo(role instanceof Leader leader ? leader.readIndex() : commitIndex());
  }

  /**
   * Whether this member leads in a term, and forms a quorum with a follower. A message that the
   * follower sent in that term then replaces a round of heartbeats, for the requests that it
   * carries and no others (R13).
   */
  public boolean isConfirmedBy(long followerId, long followerTerm) {
    return role instanceof Leader leader
        && followerTerm == term()
        && leader.completesQuorum(followerId);
  }

  /** Whether this member leads, and another one receives a snapshot or has not caught up since. */
  public boolean hasSnapshotRecipient() {
    return role instanceof Leader leader && leader.hasSnapshotRecipient();
  }

  /**
   * Whether the core can continue only after more has been applied. Committed entries may wait for
   * room in the apply queue or for a configuration change to take effect, and so may the next
   * change.
   */
  public boolean waitsForApply() {
    return log.holdsBack() || role instanceof Leader leader && leader.changeIsPending();
  }

  /** Whether a received snapshot waits to be installed, or is being installed. */
  public boolean isInstalling() {
    return output.isInstalling();
  }

  // Transitions.

  /**
   * Whether this member may start an election. Three states forbid it:
   *
   * <ul>
   *   <li>A committed configuration change is not applied: this member would count votes by a
   *       configuration that others have left (R18).
   *   <li>A snapshot is being installed: its log is about to be replaced, and with it the entries
   *       that the request for votes would refer to.
   *   <li>The disk has not finished a write for an election timeout: it could not store the vote in
   *       time, and the campaign would only keep others from winning.
   * </ul>
   */
  private boolean mayCampaign() {
    return role.kind() != Role.Kind.LEADER
        && configuration.isVoter(config.memberId())
        && !output.isInstalling()
        && output.inFlightTicks() < config.electionTicks()
        && !log.hasUnappliedConfig();
  }

  /** Campaigns on the leader's request, so without a pre-vote: there is no leader to protect. */
  void campaignInTransfer() {
    if (mayCampaign()) {
      becomeCandidate(true);
    }
  }

  void becomeFollower(long term, long leaderId) {
    Check.that(term >= hardState.term(), "term fell (R2)", term, hardState.term());
    if (term > hardState.term()) {
      // Term and vote are one value, so a new term clears the old vote in the same write (R3).
      hardState = new HardState(term, 0);
    }
    change(new Follower(this, leaderId));
  }

  private void becomePreCandidate() {
    HardState before = hardState;
    Campaign.PreCandidate next = new Campaign.PreCandidate(this);
    change(next);
    Check.that(hardState.equals(before), "a pre-vote changed term or vote (R15)", hardState.term());
    next.begin();
  }

  void becomeCandidate(boolean inTransfer) {
    Check.that(role.kind() != Role.Kind.LEADER, "a leader campaigns in its own term (R4)");
    Check.that(configuration.isVoter(config.memberId()), "only a voter campaigns (R22)");
    hardState = new HardState(hardState.term() + 1, config.memberId());
    Campaign.Candidate next = new Campaign.Candidate(this);
    change(next);
    next.begin(inTransfer);
  }

  void becomeLeader() {
    Check.that(role.kind() == Role.Kind.CANDIDATE, "only a candidate may lead (R1)");
    Check.that(hardState.vote() == config.memberId(), "leads without its own vote (R3)");
    Check.that(
        output.durableHardState().equals(hardState), "leads on a vote that is not durable (R3)");
    Leader next = new Leader(this);
    change(next);
    next.begin();
  }

  /** Follows the leader of this term after its first message, and takes that message. */
  void follow(Message message) {
    Check.that(message.term() == hardState.term(), "leader of another term (R1)", message.term());
    becomeFollower(hardState.term(), message.from());
    role.step(message);
  }

  private void change(Role next) {
    role = next;
    output.roleChanged();
  }

  private void reconfigure(Configuration next) {
    configuration = next;
    quorum = new Quorum(next);
    boolean votes = next.isVoter(config.memberId());
    if (role instanceof Leader leader && votes) {
      leader.follow(next);
      leader.recount();
    } else if (role.kind() != Role.Kind.FOLLOWER && !votes) {
      if (role instanceof Leader leader) {
        leader.nominateSuccessor();
      }
      becomeFollower(hardState.term(), 0); // removed, or made a learner (R20)
    }
  }

  // For the roles.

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

  Quorum quorum() {
    return quorum;
  }

  Role role() {
    return role;
  }

  /** An election timeout; random each time, so that split votes do not repeat (section 5.2). */
  int drawElectionTicks() {
    return config.electionTicks() + random.nextInt(config.electionTicks());
  }

  void send(Message message) {
    output.send(message, hardState);
  }

  /** Raises the commit index; a lower one changes nothing. */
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
