package io.mooring.raft.core;

/**
 * The messages of elections: requests for votes and the answers to them. A member answers alike in
 * every role. Learners answer, too: a learner that is asked may have been promoted without knowing
 * it yet (R22).
 */
final class Elections {

  private Elections() {}

  /** Sends a request to each other voter. */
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

  /** Answers a request for a vote in this term or a newer one. */
  static void answer(Raft raft, Message.VoteRequest request) {
    if (request.term() > raft.term()) {
      // A member that was cut off or removed must not depose a leader that others follow (R15,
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
        follower.voted();
      }
    }
    if (granted && request.preVote() && yieldsTo(raft, request)) {
      raft.becomeFollower(raft.term(), 0);
    }
    reply(raft, request, granted);
    if (request.preVote()
        && !isUpToDate(raft, request.last())
        && raft.role().kind() == Role.Kind.PRE_CANDIDATE) {
      // This member has the longer log, and asked first. The other one ignored that if it still
      // believed in its leader. Now it does not, so it is asked again. It will grant this request,
      // and two members never ask each other without end.
      requestVote(raft, request.from(), raft.term() + 1, true, false);
    }
  }

  /**
   * Whether this pre-candidate gives up its own campaign for another's. If two campaigned at the
   * same time, both would be encouraged and each would vote for itself, which costs an election
   * timeout. The one that gives up loses nothing: answers to its own requests can only arrive after
   * this request.
   */
  private static boolean yieldsTo(Raft raft, Message.VoteRequest request) {
    return raft.role().kind() == Role.Kind.PRE_CANDIDATE
        && (!request.last().equals(raft.log().last())
            || Long.compareUnsigned(request.from(), raft.memberId()) > 0);
  }

  /** Handles a message from an older term. A response spares its sender a timeout. */
  static void answerOld(Raft raft, Message message) {
    if (message instanceof Message.VoteRequest request) {
      reply(raft, request, false);
    } else if (message instanceof Message.Propose propose) {
      raft.refuseAll(propose); // only the leader of its term may append it
    } else if (message instanceof Message.VoteReply reply && raft.role() instanceof Campaign) {
      learnCommitted(raft, reply); // a rejected pre-vote carries the voter's term, however old
    } else if (message.isFromLeader()) {
      // The old leader steps down on this answer. Otherwise a member that returned with a term
      // above the leader's would ignore that leader, and no other member could win against it.
      raft.send(new Message.HeartbeatReply(raft.memberId(), message.from(), raft.term(), 0));
    }
  }

  /**
   * Lets a candidate learn the commit index from the answers. Without it a cluster can block for
   * ever, as in this example: the leader of two members removes itself and commits that, then stops
   * before the other member knows. The old leader has the longer log, so it refuses its vote; it is
   * no voter any more, so it does not campaign. The remaining member still counts the old leader as
   * a voter and needs its vote, until it learns that the removal is committed.
   */
  static void learnCommitted(Raft raft, Message.VoteReply reply) {
    if (raft.log().holds(reply.committed())) {
      raft.commit(reply.committed().index());
    }
  }

  /** Whether this member has not voted for another member in the requested term. */
  private static boolean canVoteFor(Raft raft, Message.VoteRequest request) {
    if (request.term() > raft.term()) {
      return true; // a pre-vote: an opinion about a term that this member has not entered
    }
    long vote = raft.hardState().vote();
    return vote == request.from() || vote == 0 && raft.role().leaderId() == 0;
  }

  /** Section 5.4.1: the candidate's last term is higher, or equal and its log at least as long. */
  private static boolean isUpToDate(Raft raft, EntryId last) {
    EntryId own = raft.log().last();
    return last.term() > own.term() || last.term() == own.term() && last.index() >= own.index();
  }

  private static void reply(Raft raft, Message.VoteRequest request, boolean granted) {
    // A granted pre-vote carries the requested term, any other answer this member's own.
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
