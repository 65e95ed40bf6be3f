package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.api.util.ReplicaIds;
import io.mooring.log.LogReader;
import io.mooring.raft.RaftStatus;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.HardState;
import io.mooring.raft.core.Message;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks Raft's invariants during a run. It observes every message that a member sends, every
 * scheduler step, and every disk that a process opens. From these it records each term's votes and
 * leader, the entry at each index and term, and each member's acknowledgements.
 */
final class RaftInvariants {

  final AnnouncementInvariants announcements = new AnnouncementInvariants(this);
  final ReplicaInvariants replicas;

  private final World world;
  private final Map<Long, Long> leaderOfTerm = new HashMap<>();
  private final Map<EntryId, Integer> entryHashes = new HashMap<>();

  /**
   * The members that voted for each candidate, by term and candidate. This map and those below use
   * {@link EntryId} keys as plain (term, member ID) pairs.
   */
  private final Map<EntryId, Set<Long>> votes = new HashMap<>();

  /** Each candidate's last entry, by term and candidate. */
  private final Map<EntryId, EntryId> lastEntryByCandidate = new HashMap<>();

  /** Highest index that a member acknowledged to the leader of a term, by term and member. */
  private final Map<EntryId, Long> acked = new HashMap<>();

  /** The index of the empty entry with which the leader began its term, by term. */
  private final Map<Long, Long> firstIndexByTerm = new HashMap<>();

  /** When each round of heartbeats began. */
  private final Map<Round, Long> roundStartNs = new HashMap<>();

  /**
   * The start time of the latest heartbeat round that a member has responded to, by term and
   * member.
   */
  private final Map<EntryId, Long> respondedNs = new HashMap<>();

  /** When each ReadIndex request arrived at the leader. */
  private final Map<Round, Long> readArrivalNs = new HashMap<>();

  /** The highest index that had been applied or announced when each ReadIndex request was sent. */
  private final Map<Round, Long> visibleAtRequest = new HashMap<>();

  private final Map<SimulatedMember, RaftStatus> previousStatus = new HashMap<>();

  /** The applied index that each member's Raft core knew before the current step. */
  private final Map<SimulatedMember, Long> coreApplied = new HashMap<>();

  /** The highest commit index of any member. */
  private long commitIndex;

  private long recoveries;

  /** Identifies a member's heartbeat round or ReadIndex request within a term. */
  private record Round(long memberId, long term, long number) {}

  RaftInvariants(World world) {
    this.world = world;
    this.replicas = new ReplicaInvariants(world);
  }

  // Messages.

  void onSend(Incarnation incarnation, Message message) {
    SimulatedMember member = incarnation.member;
    that(message.from() == member.id, "the message's sender ID is not that of the sending member");
    replicas.onSend(incarnation, message);
    if (message.isPreVote()) {
      return;
    }
    HardState durable = incarnation.log.hardState();
    if (requiresDurableState(message)) {
      that(
          durable.term() >= message.term(),
          () -> "R2 " + member + " sent " + message + " and has stored " + durable);
    }
    member.sentTerm = Math.max(member.sentTerm, message.term());
    switch (message) {
      case Message.VoteRequest request -> {
        recordVote(member, request.term(), member.id, durable);
        lastEntryByCandidate.put(new EntryId(request.term(), member.id), request.last());
      }
      case Message.VoteReply reply when reply.granted() -> {
        recordVote(member, reply.term(), reply.to(), durable);
        checkCandidateLog(incarnation, reply);
      }
      case Message.Appended ack -> checkAcknowledgement(incarnation, ack);
      case Message.AppendEntries append -> {
        checkLeader(member, append.term());
        for (Entry entry : append.entries()) {
          if (checkLogMatching(entry)) {
            RenewalInvariants.checkExpiry(incarnation, entry);
          }
        }
        announcements.onSend(incarnation, append);
      }
      case Message.Heartbeat heartbeat -> {
        checkLeader(member, message.term());
        roundStartNs.putIfAbsent(
            new Round(member.id, heartbeat.term(), heartbeat.round()), world.nowNs());
      }
      case Message.ReadIndex read ->
          visibleAtRequest.put(
              new Round(member.id, read.term(), read.context()),
              Math.max(world.reference.last().index(), announcements.announcedIndex(read.term())));
      case Message.ReadIndexReply reply -> checkReadIndexReply(incarnation, reply);
      default -> {}
    }
  }

  /** Observes a message that has just been added to a member's inbox. */
  void onArrival(Message message) {
    announcements.onArrival(message);
    replicas.onArrival(message);
    if (message instanceof Message.HeartbeatReply reply) {
      Long beganNs = roundStartNs.get(new Round(reply.to(), reply.term(), reply.round()));
      if (beganNs != null) {
        respondedNs.merge(new EntryId(reply.term(), reply.from()), beganNs, Math::max);
      }
    } else if (message instanceof Message.ReadIndex read) {
      readArrivalNs.putIfAbsent(new Round(read.from(), read.term(), read.context()), world.nowNs());
    }
  }

  /**
   * Checks a ReadIndex response (R13). Its index must cover everything that any member had applied
   * or the leader had announced when the request was sent. In addition, a quorum must have
   * confirmed the leader. The leader itself and the requester count toward the quorum, as do
   * members that responded to a heartbeat sent after the request arrived.
   */
  private void checkReadIndexReply(Incarnation incarnation, Message.ReadIndexReply reply) {
    Round request = new Round(reply.to(), reply.term(), reply.context());
    Long arrivedNs = readArrivalNs.get(request);
    that(arrivedNs != null, () -> "R13 " + reply + " has no request");
    boolean toReplica = ReplicaIds.isReplica(reply.to());
    that(
        reply.index() >= visibleAtRequest.getOrDefault(request, 0L),
        () -> (toReplica ? "R13, R37 " : "R13 ") + reply + " is stale");
    checkQuorum(
        incarnation,
        toReplica ? "R13, R35, R37 %s confirms a read" : "R13 %s confirms a read",
        voter ->
            voter == incarnation.member.id
                || voter == reply.to()
                || (arrivedNs != null && hasResponded(voter, reply.term(), arrivedNs)));
  }

  /**
   * Returns whether a quorum was in the leader's term at or after {@code sinceNs} (R13).
   *
   * @param fromIndex the voter set at this or any later applied index may form the quorum
   * @param requester a member whose request has proven its term; 0 if there is none
   */
  boolean isConfirmed(Incarnation leader, long term, long fromIndex, long sinceNs, long requester) {
    long id = leader.member.id;
    return leaderOfTerm.getOrDefault(term, id) == id
        && hasMajority(
            world.reference.voterSets(fromIndex, leader.apply.view().appliedIndex()),
            voter -> voter == id || voter == requester || hasResponded(voter, term, sinceNs));
  }

  private boolean hasResponded(long voter, long term, long sinceNs) {
    return respondedNs.getOrDefault(new EntryId(term, voter), -1L) >= sinceNs;
  }

  /** Returns whether a message relies on a durable term, vote or entry. */
  private static boolean requiresDurableState(Message message) {
    return message instanceof Message.VoteReply
        || message instanceof Message.VoteRequest
        || message instanceof Message.Appended;
  }

  private void recordVote(SimulatedMember voter, long term, long candidate, HardState durable) {
    that(
        voter.votedTerm != term || voter.votedFor == candidate,
        () -> "R3 " + voter + " voted twice in term " + term);
    that(term >= voter.votedTerm, () -> "R2 " + voter + " votes in an old term " + term);
    that(
        durable.term() > term || durable.vote() == candidate,
        () -> "R3 " + voter + " has not stored its vote in term " + term);
    voter.votedTerm = term;
    voter.votedFor = candidate;
    votes.computeIfAbsent(new EntryId(term, candidate), key -> new HashSet<>()).add(voter.id);
  }

  /** Checks that a voter's log does not extend beyond the candidate's within the same term (R7). */
  private void checkCandidateLog(Incarnation incarnation, Message.VoteReply vote) {
    EntryId candidateLast = lastEntryByCandidate.get(new EntryId(vote.term(), vote.to()));
    EntryId voterLast = incarnation.log.last();
    // While a vote waits to be persisted, the leader of a later term may send more entries.
    boolean laterTerm = incarnation.log.hardState().term() > vote.term();
    that(
        candidateLast != null
            && (laterTerm
                || voterLast.term() != candidateLast.term()
                || voterLast.index() <= candidateLast.index()),
        () ->
            "R7 "
                + incarnation.member
                + " has "
                + voterLast
                + " and votes for a log up to "
                + candidateLast);
  }

  private void checkAcknowledgement(Incarnation incarnation, Message.Appended ack) {
    SimulatedMember member = incarnation.member;
    that(
        ack.matchIndex() <= incarnation.log.last().index(),
        () -> "R11 " + member + " acknowledged " + ack + ", durable is " + incarnation.log.last());
    if (ack.term() > member.ackedTerm) {
      member.ackedTerm = ack.term();
      member.ackedIndex = 0;
    }
    member.ackedIndex = Math.max(member.ackedIndex, ack.matchIndex());
    acked.merge(new EntryId(ack.term(), member.id), ack.matchIndex(), Math::max);
  }

  /**
   * Checks that a term has only one leader, that a quorum elected it (R1), and that it has every
   * previously committed entry (R7).
   */
  private void checkLeader(SimulatedMember member, long term) {
    Long existing = leaderOfTerm.putIfAbsent(term, member.id);
    that(existing == null || existing == member.id, () -> "R1 two leaders in term " + term);
    if (existing != null) {
      return;
    }
    world.count("leader");
    world.trace.recordEvent("member %s leads in term %s", member.id, term);
    Incarnation incarnation = java.util.Objects.requireNonNull(member.incarnation());
    Set<Long> voted = new HashSet<>(votes.getOrDefault(new EntryId(term, member.id), Set.of()));
    if (incarnation.log.hardState().equals(new HardState(term, member.id))) {
      voted.add(member.id); // a sole voter sends no vote request, so only its disk shows its vote
    }
    checkQuorum(incarnation, "R1 %s leads", voted::contains);
    EntryId last = world.reference.last();
    that(
        last.term() >= term || incarnation.raft.status().lastIndex() >= last.index(),
        () -> "R7 " + member + " leads term " + term + " and lacks " + last);
  }

  /**
   * Checks that a majority of the voters supports a leader's decision. The Raft core learns of a
   * membership change some time after the state machine has applied it, possibly in this step, so a
   * majority from either before or after the change is accepted.
   *
   * @param decision the start of the failure message, with {@code %s} for the leader
   */
  void checkQuorum(Incarnation incarnation, String decision, Predicate<Long> supports) {
    RaftStatus status = previousStatus.getOrDefault(incarnation.member, incarnation.raft.status());
    long knownIndex =
        coreApplied.getOrDefault(incarnation.member, incarnation.raft.coreAppliedIndex());
    Collection<List<Long>> voterSets =
        world.reference.voterSets(knownIndex, incarnation.apply.view().appliedIndex());
    that(
        hasMajority(voterSets, supports),
        () ->
            decision.formatted(incarnation.member)
                + " without a majority of "
                + voterSets
                + ": "
                + status);
  }

  private static boolean hasMajority(Collection<List<Long>> voterSets, Predicate<Long> supports) {
    return voterSets.stream()
        .anyMatch(voters -> 2 * voters.stream().filter(supports).count() > voters.size());
  }

  /**
   * Returns whether the leader of {@code term} appended the entry at {@code index} itself, rather
   * than inheriting it from an earlier term.
   */
  boolean wasAppendedInTerm(long index, long term) {
    return index >= firstIndexByTerm.getOrDefault(term, Long.MAX_VALUE);
  }

  /**
   * Checks that a member loads a Raft snapshot only if the snapshot is newer than the member's
   * state (R24).
   */
  void checkSnapshotIsNewer(Incarnation incarnation, EntryId snapshot) {
    that(
        snapshot.index() > incarnation.apply.view().appliedIndex(),
        () -> "R24 " + incarnation.member + " loads the old snapshot of " + snapshot);
  }

  /**
   * Checks that all members have the same entry at an index and term (R5).
   *
   * @return true if the entry has not been seen before
   */
  private boolean checkLogMatching(Entry entry) {
    int hash = Arrays.hashCode(entry.data()) * 31 + entry.kind().id();
    Integer existing = entryHashes.putIfAbsent(EntryId.of(entry), hash);
    that(
        existing == null || existing == hash,
        () -> "R5 two different entries have the ID " + EntryId.of(entry));
    return existing == null;
  }

  // Scheduler steps.

  /** Checks all members after every step of the scheduler. */
  @SuppressWarnings("ReferenceEquality") // the identity comparison is intentional
  void checkAfterStep() {
    for (SimulatedMember member : world.servers()) {
      Incarnation incarnation = member.incarnation();
      if (incarnation == null || incarnation.raft == null || world.isObsolete(member)) {
        previousStatus.remove(member);
        continue;
      }
      RaftStatus current = incarnation.raft.status();
      RaftStatus old = previousStatus.putIfAbsent(member, current);
      boolean commitsFirst = current.commitIndex() > commitIndex;
      commitIndex = Math.max(commitIndex, current.commitIndex());
      if (old == null || old == current) {
        continue;
      }
      that(current.term() >= old.term(), () -> "R2 the term of " + member + " fell");
      that(
          current.commitIndex() >= old.commitIndex(),
          () -> "R9 the commit index of " + member + " fell");
      that(
          current.appliedIndex() >= old.appliedIndex(),
          () -> "R9 " + member + " decreased its applied index");
      that(
          current.appliedIndex() <= current.commitIndex(),
          () -> "R9 " + member + " applied beyond its commit index");
      that(
          current.commitIndex() <= current.lastIndex(),
          () -> "R9 " + member + " committed beyond the end of its log");
      boolean wasLeader = old.leaderId() == member.id && old.term() == current.term();
      if (!wasLeader && current.leaderId() == member.id) {
        that(
            current.lastIndex() > old.lastIndex(),
            () -> "R12 " + member + " begins term " + current.term() + " without an entry");
        firstIndexByTerm.put(current.term(), old.lastIndex() + 1);
      }
      if (wasLeader && current.commitIndex() > old.commitIndex()) {
        checkLeaderCommit(incarnation, current);
      } else if (commitsFirst && old.leaderId() != member.id) {
        announcements.checkFollowerCommit(incarnation, current);
      }
      previousStatus.put(member, current);
      coreApplied.put(member, incarnation.raft.coreAppliedIndex());
    }
  }

  /**
   * Checks that a leader commits only entries that a quorum has on disk, and commits entries of
   * earlier terms only together with one of its own (R10).
   */
  private void checkLeaderCommit(Incarnation incarnation, RaftStatus status) {
    that(
        wasAppendedInTerm(status.commitIndex(), status.term()),
        () -> "R10 " + incarnation.member + " commits only older terms: " + status);
    checkQuorum(
        incarnation,
        "R10 %s commits",
        voter ->
            voter == incarnation.member.id
                ? incarnation.log.last().index() >= status.commitIndex()
                : acked.getOrDefault(new EntryId(status.term(), voter), 0L)
                    >= status.commitIndex());
  }

  // Recovery.

  /**
   * Checks at startup that the member's disk still has every vote, acknowledged entry and applied
   * entry (C9).
   */
  void checkRecoveredState(Incarnation incarnation) {
    SimulatedMember member = incarnation.member;
    recoveries++;
    coreApplied.remove(member);
    previousStatus.remove(member);
    HardState found = incarnation.log.hardState();
    that(
        found.term() >= member.votedTerm && found.term() >= member.ackedTerm,
        () -> "R2 " + member + " finds " + found + ", voted in " + member.votedTerm);
    that(
        found.term() > member.votedTerm || member.votedTerm == 0 || found.vote() == member.votedFor,
        () -> "R3 " + member + " forgot its vote for " + member.votedFor + ": " + found);
    EntryId last = incarnation.log.last();
    that(
        found.term() > member.ackedTerm || last.index() >= member.ackedIndex,
        () ->
            "R11 " + member + " lost what it acknowledged: " + member.ackedIndex + ", has " + last);
    that(
        last.index() >= member.appliedIndex,
        () -> "R9 " + member + " lost what it applied: " + member.appliedIndex + ", has " + last);
    checkRecoveredEntries(incarnation);
  }

  private void checkRecoveredEntries(Incarnation incarnation) {
    long from =
        Math.max(incarnation.log.previous().index(), incarnation.apply.view().appliedIndex()) + 1;
    try (LogReader reader = incarnation.log.reader(from)) {
      for (List<Entry> batch = reader.next(1 << 16);
          !batch.isEmpty();
          batch = reader.next(1 << 16)) {
        for (Entry entry : batch) {
          checkLogMatching(entry);
          boolean wasApplied = entry.index() <= incarnation.member.appliedIndex;
          that(
              !wasApplied || world.reference.entry(entry.index()).term() == entry.term(),
              () -> "R8 " + incarnation.member + " finds another entry at " + entry.index());
        }
      }
    }
  }

  long recoveries() {
    return recoveries;
  }

  int termCount() {
    return leaderOfTerm.size();
  }
}
