package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.TreeMap;

/**
 * Asks the voters for their votes and counts the answers, first as pre-candidate and then as
 * candidate. A campaign without a result within an election timeout is repeated, so that a cluster
 * recovers from split votes and lost messages.
 */
abstract sealed class Campaign implements Role permits Campaign.PreCandidate, Campaign.Candidate {

  final Raft raft;
  private final int timeoutTicks;
  private int elapsedTicks;

  /** The first answer of each member counts (B93). */
  private final TreeMap<Long, Boolean> votes = new TreeMap<>();

  private Campaign(Raft raft) {
    this.raft = raft;
    this.timeoutTicks = raft.drawElectionTicks();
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
      voteReply(reply);
    }
  }

  /** Takes an answer to this campaign's requests. */
  abstract void voteReply(Message.VoteReply reply);

  /** A quorum has granted its votes. */
  abstract void won();

  /** Counts a vote. Only voters of the configuration in force decide (R10, R22). */
  final void count(long member, boolean granted) {
    votes.putIfAbsent(member, granted);
    Quorum.Tally tally =
        raft.quorum()
            .tally(
                voter -> votes.getOrDefault(voter, false),
                voter -> !votes.getOrDefault(voter, true));
    switch (tally) {
      case WON -> won();
      case LOST -> raft.becomeFollower(raft.term(), 0);
      case OPEN -> {}
    }
  }

  /**
   * Asks whether a quorum would vote for this member, without changing its term or vote (R15). A
   * member that cannot win therefore disturbs no leader.
   */
  static final class PreCandidate extends Campaign {

    PreCandidate(Raft raft) {
      super(raft);
    }

    /** Asks all voters; a single voter wins at once. */
    void begin() {
      Elections.requestVotes(raft, raft.term() + 1, true, false);
      count(raft.memberId(), true);
    }

    @Override
    public Kind kind() {
      return Kind.PRE_CANDIDATE;
    }

    @Override
    void voteReply(Message.VoteReply reply) {
      // A grant carries the requested term, a refusal the sender's own, which is not above ours.
      if (!reply.granted() || reply.term() == raft.term() + 1) {
        count(reply.from(), reply.granted());
      }
    }

    @Override
    void won() {
      raft.becomeCandidate(false);
    }
  }

  /**
   * Asks for votes in a new term. Its requests leave, and its own vote counts, only once term and
   * vote are durable (R3).
   */
  static final class Candidate extends Campaign {

    Candidate(Raft raft) {
      super(raft);
    }

    /** Asks all voters. */
    void begin(boolean inTransfer) {
      Check.that(raft.hardState().vote() == raft.memberId(), "campaigns without its own vote (R3)");
      Elections.requestVotes(raft, raft.term(), false, inTransfer);
    }

    @Override
    public Kind kind() {
      return Kind.CANDIDATE;
    }

    @Override
    void voteReply(Message.VoteReply reply) {
      count(reply.from(), reply.granted());
    }

    @Override
    public void persisted() {
      if (isDurable()) {
        count(raft.memberId(), true);
      }
    }

    /** Waits for its own durable vote: after a crash it could vote for another in this term. */
    @Override
    void won() {
      if (isDurable()) {
        raft.becomeLeader();
      }
    }

    private boolean isDurable() {
      return raft.durableHardState().equals(raft.hardState());
    }
  }
}
