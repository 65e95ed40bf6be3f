package io.mooring.raft.core;

/**
 * Sends and responds to vote requests. A member responds the same way in every role. Learners
 * respond too, because a learner that is asked to vote may have been promoted without knowing it
 * yet (R22).
 */
final class Elections {

  private Elections() {}

  /** Sends a vote request to every other voter. */
  static void requestVotes(Raft raft, long term, boolean preVote, boolean inTransfer) {
    for (long member : raft.configuration().members()) {
      if (member != raft.memberId() && raft.configuration().isVoter(member)) {
        requestVote(raft, member, term, preVote, inTransfer);
      }
    }
  }

  private static void requestVote(
      Raft raft, long member, long term, boolean preVote, boolean inTransfer) {
    raft.send(
        new Message.VoteRequest(
            raft.memberId(), member, term, raft.log().last(), preVote, inTransfer));
  }

  /** Responds to a vote request for the current term or a later one. */
  static void handleVoteRequest(Raft raft, Message.VoteRequest request) {
    if (request.term() > raft.term()) {
      // A partitioned or removed member must not depose a leader that the others still follow (R15,
      // R20).
      if (!request.inTransfer() && raft.role().hasLiveLeader()) {
        return;
      }
      if (!request.preVote()) {
        raft.becomeFollower(request.term(), 0);
      }
    }
    boolean granted = canVoteFor(raft, request) && isUpToDate(raft, request.last());
    if (granted && !request.preVote()) {
      raft.vote(request.from());
      if (raft.role() instanceof Follower follower) {
        follower.onVoted();
      }
    }
    if (granted && request.preVote() && yieldsTo(raft, request)) {
      raft.becomeFollower(raft.term(), 0);
    }
    reply(raft, request, granted);
    if (request.preVote()
        && !isUpToDate(raft, request.last())
        && raft.role().kind() == Role.Kind.PRE_CANDIDATE) {
      // This member has the more up-to-date log and has already requested a pre-vote, which the
      // sender may have ignored while it still had a live leader. The sender no longer has one, so
      // ask again. The sender will
      // grant this request, so the two members cannot keep asking each other forever.
      requestVote(raft, request.from(), raft.term() + 1, true, false);
    }
  }

  /**
   * Whether this pre-candidate abandons its campaign in favor of the sender's. If two members
   * campaigned at the same time, both would win the pre-vote and then vote for themselves, which
   * costs an election timeout. The one with the older log, or else the lower ID, yields. It loses
   * nothing, because the responses to its own requests can only arrive after this request.
   */
  private static boolean yieldsTo(Raft raft, Message.VoteRequest request) {
    return raft.role().kind() == Role.Kind.PRE_CANDIDATE
        && (!request.last().equals(raft.log().last())
            || Long.compareUnsigned(request.from(), raft.memberId()) > 0);
  }

  /**
   * Handles a message from an older term. Responding saves the sender from waiting for a timeout.
   */
  static void handleStaleMessage(Raft raft, Message message) {
    if (message instanceof Message.VoteRequest request) {
      reply(raft, request, false);
    } else if (message instanceof Message.Propose propose) {
      raft.rejectAll(propose); // only the leader of the message's term may append it
    } else if (message instanceof Message.VoteReply reply && raft.role() instanceof Campaign) {
      learnCommitted(raft, reply); // a pre-vote rejection has the voter's old term
    } else if (message.isFromLeader()) {
      // This response makes the old leader step down. Otherwise a member that rejoined with a
      // higher term would keep ignoring that leader, and no other member could win an election
      // against it.
      raft.send(new Message.HeartbeatReply(raft.memberId(), message.from(), raft.term(), 0));
    }
  }

  /**
   * Lets a candidate learn the commit index from vote responses. Without this a cluster could be
   * stuck forever.
   *
   * <p>For example, the leader of a two-member cluster commits its own removal, and stops before
   * the other member learns of the commit. The old leader has the longer log, so it withholds its
   * vote, and it is no longer a voter, so it does not campaign. The remaining member still counts
   * the old leader as a voter, and needs its vote until it learns that the removal is committed.
   */
  static void learnCommitted(Raft raft, Message.VoteReply reply) {
    if (raft.log().contains(reply.committed())) {
      raft.commit(reply.committed().index());
    }
  }

  /** Whether this member's vote in the requested term is still available to the sender. */
  private static boolean canVoteFor(Raft raft, Message.VoteRequest request) {
    if (request.term() > raft.term()) {
      return true; // a pre-vote, which is nonbinding, for a term that this member has not entered
    }
    long vote = raft.hardState().vote();
    return vote == request.from() || vote == 0 && raft.role().leaderId() == 0;
  }

  /**
   * Whether the candidate's last term is higher, or is equal and its log is at least as long (Raft
   * paper, section 5.4.1).
   */
  private static boolean isUpToDate(Raft raft, EntryId last) {
    EntryId localLast = raft.log().last();
    return last.term() > localLast.term()
        || last.term() == localLast.term() && last.index() >= localLast.index();
  }

  private static void reply(Raft raft, Message.VoteRequest request, boolean granted) {
    // A granted pre-vote carries the requested term. Any other response carries this member's own
    // term.
    long term = granted ? request.term() : raft.term();
    if (term > 0) {
      raft.send(
          new Message.VoteReply(
              raft.memberId(),
              request.from(),
              term,
              request.preVote(),
              granted,
              raft.log().idAt(raft.log().committedIndex())));
    }
  }
}
