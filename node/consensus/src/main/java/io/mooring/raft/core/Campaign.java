package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.TreeMap;

/**
 * Requests and counts votes, first as a pre-candidate and then as a candidate. A campaign that has
 * no result within an election timeout is restarted, so that the cluster recovers from split votes
 * and lost messages.
 */
abstract sealed class Campaign implements Role permits Campaign.PreCandidate, Campaign.Candidate {

  final Raft raft;
  private final int timeoutTicks;
  private int elapsedTicks;

  /** Only each member's first response counts (B93). */
  private final TreeMap<Long, Boolean> votes = new TreeMap<>();

  private Campaign(Raft raft) {
    this.raft = raft;
    this.timeoutTicks = raft.randomElectionTicks();
  }

  @Override
  public final long leaderId() {
    return 0;
  }

  @Override
  public final void tick() {
    elapsedTicks++;
    if (elapsedTicks >= timeoutTicks) {
      raft.becomeFollower(raft.term(), 0);
      raft.campaign();
    }
  }

  @Override
  public final void step(Message message) {
    if (message.isFromLeader()) {
      raft.follow(message);
    } else if (message instanceof Message.VoteReply reply
        && reply.preVote() == (kind() == Kind.PRE_CANDIDATE)) {
      Elections.learnCommitted(raft, reply);
      onVoteReply(reply);
    }
  }

  /** Handles a response to this campaign's vote requests. */
  abstract void onVoteReply(Message.VoteReply reply);

  /** Called when a quorum has granted its votes. */
  abstract void onWon();

  /** Records a vote. Only voters in the current configuration affect the result (R10, R22). */
  final void countVote(long member, boolean granted) {
    votes.putIfAbsent(member, granted);
    Quorum.Tally tally =
        raft.quorum()
            .tally(
                voter -> votes.getOrDefault(voter, false),
                voter -> !votes.getOrDefault(voter, true));
    switch (tally) {
      case WON -> onWon();
      case LOST -> raft.becomeFollower(raft.term(), 0);
      case OPEN -> {}
    }
  }

  /**
   * Asks whether a quorum would vote for this member, without changing its term or vote (R15). A
   * member that cannot win therefore never disrupts the leader.
   */
  static final class PreCandidate extends Campaign {

    PreCandidate(Raft raft) {
      super(raft);
    }

    /** Requests pre-votes from all voters. A sole voter wins immediately. */
    void begin() {
      Elections.requestVotes(raft, raft.term() + 1, true, false);
      countVote(raft.memberId(), true);
    }

    @Override
    public Kind kind() {
      return Kind.PRE_CANDIDATE;
    }

    @Override
    void onVoteReply(Message.VoteReply reply) {
      // A granted pre-vote carries the requested term. A rejection carries the sender's own term,
      // which cannot be higher than ours here.
      if (!reply.granted() || reply.term() == raft.term() + 1) {
        countVote(reply.from(), reply.granted());
      }
    }

    @Override
    void onWon() {
      raft.becomeCandidate(false);
    }
  }

  /**
   * Requests votes in a new term. The candidate's requests are sent, and its own vote counts, only
   * once the term and vote are durable (R3).
   */
  static final class Candidate extends Campaign {

    Candidate(Raft raft) {
      super(raft);
    }

    /** Requests votes from all voters. */
    void begin(boolean inTransfer) {
      Check.that(
          raft.hardState().vote() == raft.memberId(), "candidate has not voted for itself (R3)");
      Elections.requestVotes(raft, raft.term(), false, inTransfer);
    }

    @Override
    public Kind kind() {
      return Kind.CANDIDATE;
    }

    @Override
    void onVoteReply(Message.VoteReply reply) {
      countVote(reply.from(), reply.granted());
    }

    @Override
    public void onPersisted() {
      if (isOwnVoteDurable()) {
        countVote(raft.memberId(), true);
      }
    }

    /**
     * Becomes leader only once its own vote is durable. Otherwise it could crash and then vote for
     * another member in the same term.
     */
    @Override
    void onWon() {
      if (isOwnVoteDurable()) {
        raft.becomeLeader();
      }
    }

    private boolean isOwnVoteDurable() {
      return raft.durableHardState().equals(raft.hardState());
    }
  }
}
