package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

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
 * Checks the rules of Raft during a run. It observes every message that a member sends, every step
 * of the scheduler, and every disk that a process opens. From these it records the votes and the
 * leader of each term, the entry at each index and term, and the acknowledgements of each member.
 */
final class RaftInvariants {

  final AnnouncementInvariants announcements = new AnnouncementInvariants(this);

  private final World world;
  private final Map<Long, Long> leaderOfTerm = new HashMap<>();
  private final Map<EntryId, Integer> written = new HashMap<>();

  /** Members that voted for a candidate in a term, by term and candidate. */
  private final Map<EntryId, Set<Long>> votes = new HashMap<>();

  /** The last entry of a candidate, by term and candidate. */
  private final Map<EntryId, EntryId> lastOfCandidate = new HashMap<>();

  /** Highest index that a member acknowledged to the leader of a term, by term and member. */
  private final Map<EntryId, Long> acked = new HashMap<>();

  /** Index of the empty entry with which a leader begins its term. */
  private final Map<Long, Long> beginningOfTerm = new HashMap<>();

  /** When a leader began a round of heartbeats. */
  private final Map<Round, Long> roundNs = new HashMap<>();

  /** When the newest round began that a member has answered, by term and member. */
  private final Map<EntryId, Long> answeredNs = new HashMap<>();

  /** When a member's request for a read index arrived at a leader. */
  private final Map<Round, Long> readNs = new HashMap<>();

  /** The highest index that had been applied or announced when that request was sent. */
  private final Map<Round, Long> visibleAtRequest = new HashMap<>();

  /** The requests for a read index that came from the {@link PreviousRelease}. */
  private final Set<Round> needsCommittedIndex = new HashSet<>();

  private final Set<Long> termsOfPreviousRelease = new HashSet<>();

  private final Map<Member, RaftStatus> before = new HashMap<>();

  /** What the Raft core of each member knew to be applied before the current step. */
  private final Map<Member, Long> coreApplied = new HashMap<>();

  /** The highest commit index of any member. */
  private long commitIndex;

  private long recoveries;

  /** A numbered request of a member in a term. */
  private record Round(long memberId, long term, long number) {}

  RaftInvariants(World world) {
    this.world = world;
  }

  // Messages.

  void sends(Incarnation life, Message message) {
    Member member = life.member;
    that(message.from() == member.id, "sent in the name of another");
    if (message.isPreVote()) {
      return;
    }
    HardState durable = life.log.hardState();
    if (promises(message)) {
      that(
          durable.term() >= message.term(),
          () -> "R2 " + member + " sent " + message + " and has stored " + durable);
    }
    member.sentTerm = Math.max(member.sentTerm, message.term());
    if (message instanceof Message.VoteRequest request) {
      votes(member, request.term(), member.id, durable);
      lastOfCandidate.put(new EntryId(request.term(), member.id), request.last());
    } else if (message instanceof Message.VoteReply reply && reply.granted()) {
      votes(member, reply.term(), reply.to(), durable);
      chooses(life, reply);
    } else if (message instanceof Message.Appended ack) {
      acknowledges(life, ack);
    } else if (message instanceof Message.AppendEntries append) {
      leads(member, append.term());
      for (Entry entry : append.entries()) {
        if (stands(entry)) {
          RenewalInvariants.checkExpiry(life, entry);
        }
      }
      announcements.sends(life, append);
    } else if (message instanceof Message.Heartbeat heartbeat) {
      leads(member, message.term());
      roundNs.putIfAbsent(new Round(member.id, heartbeat.term(), heartbeat.round()), world.nowNs());
    } else if (message instanceof Message.ReadIndex read) {
      Round request = new Round(member.id, read.term(), read.context());
      visibleAtRequest.put(
          request,
          Math.max(world.reference.last().index(), announcements.announcedIndex(read.term())));
      if (life.previousRelease) {
        needsCommittedIndex.add(request);
      }
    } else if (message instanceof Message.ReadIndexReply reply) {
      confirmsRead(life, reply);
    } else if (message instanceof Message.Propose propose) {
      that(
          !termsOfPreviousRelease.contains(propose.term())
              || propose.payloads().stream().allMatch(payload -> payload.lagLimit() == null),
          () -> "M16 " + member + " sends a lag limit to a leader that ignores it");
    }
  }

  /** Observes a message that has just been added to a member's inbox. */
  void arrived(Incarnation life, Message message) {
    announcements.arrived(life, message);
    if (message instanceof Message.HeartbeatReply reply) {
      Long beganNs = roundNs.get(new Round(reply.to(), reply.term(), reply.round()));
      if (beganNs != null) {
        answeredNs.merge(new EntryId(reply.term(), reply.from()), beganNs, Math::max);
      }
    } else if (message instanceof Message.ReadIndex read) {
      readNs.putIfAbsent(new Round(read.from(), read.term(), read.context()), world.nowNs());
    }
  }

  /**
   * Checks a confirmed read (R13). Its index must cover everything that any member had applied or
   * the leader had announced when it was requested. And a quorum must vouch for the leader: the
   * leader itself, the requester, and members that responded to a heartbeat sent after the request
   * had arrived.
   */
  private void confirmsRead(Incarnation life, Message.ReadIndexReply reply) {
    Round request = new Round(reply.to(), reply.term(), reply.context());
    Long arrivedNs = readNs.get(request);
    that(arrivedNs != null, () -> "R13 " + reply + " has no request");
    that(
        reply.index() >= visibleAtRequest.getOrDefault(request, 0L),
        () -> "R13 " + reply + " is stale");
    if (needsCommittedIndex.contains(request)) {
      life.raftLoop.execute( // the status is published at the end of this turn
          () ->
              that(
                  reply.index() <= life.raft.status().commitIndex(),
                  () -> "R34 " + reply + " gives the previous release an uncommitted index"));
    }
    quorum(
        life,
        "R13 %s confirms a read",
        voter ->
            voter == life.member.id
                || voter == reply.to()
                || (arrivedNs != null && hasAnswered(voter, reply.term(), arrivedNs)));
  }

  /**
   * Returns whether a quorum was in a leader's term at or after some time (R13).
   *
   * @param fromIndex the voters at this or any later applied index count
   * @param requester a member that has shown this by its request; 0 for none
   */
  boolean isConfirmed(Incarnation leader, long term, long fromIndex, long sinceNs, long requester) {
    long id = leader.member.id;
    return leaderOfTerm.getOrDefault(term, id) == id
        && hasMajority(
            world.reference.voters(fromIndex, leader.apply.view().appliedIndex()),
            voter -> voter == id || voter == requester || hasAnswered(voter, term, sinceNs));
  }

  private boolean hasAnswered(long voter, long term, long sinceNs) {
    return answeredNs.getOrDefault(new EntryId(term, voter), -1L) >= sinceNs;
  }

  /** Returns whether a message relies on a durable term, vote or entry. */
  private static boolean promises(Message message) {
    return message instanceof Message.VoteReply
        || message instanceof Message.VoteRequest
        || message instanceof Message.Appended;
  }

  private void votes(Member voter, long term, long candidate, HardState durable) {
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

  /** Checks that a voter's log does not continue the candidate's in the same term (R7). */
  private void chooses(Incarnation life, Message.VoteReply vote) {
    EntryId theirs = lastOfCandidate.get(new EntryId(vote.term(), vote.to()));
    EntryId own = life.log.last();
    // While a vote waits for the disk, the leader of a later term may send further entries.
    boolean laterTerm = life.log.hardState().term() > vote.term();
    that(
        theirs != null
            && (laterTerm || own.term() != theirs.term() || own.index() <= theirs.index()),
        () -> "R7 " + life.member + " has " + own + " and votes for a log up to " + theirs);
  }

  private void acknowledges(Incarnation life, Message.Appended ack) {
    Member member = life.member;
    that(
        ack.matchIndex() <= life.log.last().index(),
        () -> "R11 " + member + " acknowledged " + ack + ", durable is " + life.log.last());
    if (ack.term() > member.ackedTerm) {
      member.ackedTerm = ack.term();
      member.ackedIndex = 0;
    }
    member.ackedIndex = Math.max(member.ackedIndex, ack.matchIndex());
    acked.merge(new EntryId(ack.term(), member.id), ack.matchIndex(), Math::max);
  }

  /**
   * Checks that a term has one leader, that a quorum elected it (R1), and that it has every entry
   * committed before (R7).
   */
  private void leads(Member member, long term) {
    Long known = leaderOfTerm.putIfAbsent(term, member.id);
    that(known == null || known == member.id, () -> "R1 two leaders in term " + term);
    if (known != null) {
      return;
    }
    world.count("leader");
    world.trace.note("member %s leads in term %s", member.id, term);
    Incarnation life = java.util.Objects.requireNonNull(member.life());
    if (life.previousRelease) {
      termsOfPreviousRelease.add(term);
    }
    Set<Long> voted = new HashSet<>(votes.getOrDefault(new EntryId(term, member.id), Set.of()));
    if (life.log.hardState().equals(new HardState(term, member.id))) {
      voted.add(member.id); // a single voter sends no request, so only its disk shows its vote
    }
    quorum(life, "R1 %s leads", voted::contains);
    EntryId last = world.reference.last();
    that(
        last.term() >= term || life.raft.status().lastIndex() >= last.index(),
        () -> "R7 " + member + " leads term " + term + " and lacks " + last);
  }

  /**
   * Checks that a majority of the voters supports a leader's decision. The Raft core learns of a
   * change of the members some time after the machine has applied it, possibly in this step, so the
   * voters before and after that change both count.
   *
   * @param decision the beginning of the message, with {@code %s} for the leader
   */
  void quorum(Incarnation life, String decision, Predicate<Long> supports) {
    RaftStatus status = before.getOrDefault(life.member, life.raft.status());
    long knownIndex = coreApplied.getOrDefault(life.member, life.raft.coreAppliedIndex());
    Collection<List<Long>> possible =
        world.reference.voters(knownIndex, life.apply.view().appliedIndex());
    that(
        hasMajority(possible, supports),
        () ->
            decision.formatted(life.member) + " without a majority of " + possible + ": " + status);
  }

  private static boolean hasMajority(Collection<List<Long>> possible, Predicate<Long> supports) {
    return possible.stream()
        .anyMatch(voters -> 2 * voters.stream().filter(supports).count() > voters.size());
  }

  /** Returns whether the leader of a term has appended the entry at an index of its log itself. */
  boolean isOfTerm(long index, long term) {
    return index >= beginningOfTerm.getOrDefault(term, Long.MAX_VALUE);
  }

  /** Checks that a member loads only a snapshot that is newer than its state (R24). */
  void loads(Incarnation life, EntryId snapshot) {
    that(
        snapshot.index() > life.apply.view().appliedIndex(),
        () -> "R24 " + life.member + " loads the old snapshot of " + snapshot);
  }

  /**
   * Checks that all members have the same entry at an index and term (R5).
   *
   * @return true if the entry has not been seen before
   */
  private boolean stands(Entry entry) {
    int hash = Arrays.hashCode(entry.data()) * 31 + entry.kind().id();
    Integer known = written.putIfAbsent(EntryId.of(entry), hash);
    that(known == null || known == hash, () -> "R5 two entries as " + EntryId.of(entry));
    return known == null;
  }

  // Steps.

  /** Checks all members after every step of the scheduler. */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  void look() {
    for (Member member : world.members()) {
      Incarnation life = member.life();
      if (life == null || life.raft == null) {
        before.remove(member);
        continue;
      }
      RaftStatus now = life.raft.status();
      RaftStatus old = before.putIfAbsent(member, now);
      boolean commitsFirst = now.commitIndex() > commitIndex;
      commitIndex = Math.max(commitIndex, now.commitIndex());
      if (old == null || old == now) {
        continue;
      }
      that(now.term() >= old.term(), () -> "R2 the term of " + member + " fell");
      that(
          now.commitIndex() >= old.commitIndex(),
          () -> "R9 the commit index of " + member + " fell");
      that(now.appliedIndex() >= old.appliedIndex(), () -> "R9 " + member + " applied less");
      that(now.appliedIndex() <= now.commitIndex(), () -> "R9 " + member + " applied too much");
      that(now.commitIndex() <= now.lastIndex(), () -> "R9 " + member + " commits what it lacks");
      boolean led = old.leaderId() == member.id && old.term() == now.term();
      if (!led && now.leaderId() == member.id) {
        that(
            now.lastIndex() > old.lastIndex(),
            () -> "R12 " + member + " begins term " + now.term() + " without an entry");
        beginningOfTerm.put(now.term(), old.lastIndex() + 1);
      }
      if (led && now.commitIndex() > old.commitIndex()) {
        commits(life, now);
      } else if (commitsFirst && old.leaderId() != member.id) {
        announcements.commitsFirst(life, now);
      }
      before.put(member, now);
      coreApplied.put(member, life.raft.coreAppliedIndex());
    }
  }

  /**
   * Checks that a leader commits only entries that a quorum has on disk, and those of earlier terms
   * only together with one of its own (R10).
   */
  private void commits(Incarnation life, RaftStatus status) {
    that(
        isOfTerm(status.commitIndex(), status.term()),
        () -> "R10 " + life.member + " commits only older terms: " + status);
    quorum(
        life,
        "R10 %s commits",
        voter ->
            voter == life.member.id
                ? life.log.last().index() >= status.commitIndex()
                : acked.getOrDefault(new EntryId(status.term(), voter), 0L)
                    >= status.commitIndex());
  }

  // Recovery.

  /**
   * Checks, when a process opens its disk, that the disk holds every vote, acknowledged entry and
   * applied entry (C9).
   */
  void opened(Incarnation life) {
    Member member = life.member;
    recoveries++;
    coreApplied.remove(member);
    before.remove(member);
    HardState found = life.log.hardState();
    that(
        found.term() >= member.votedTerm && found.term() >= member.ackedTerm,
        () -> "R2 " + member + " finds " + found + ", voted in " + member.votedTerm);
    that(
        found.term() > member.votedTerm || member.votedTerm == 0 || found.vote() == member.votedFor,
        () -> "R3 " + member + " forgot its vote for " + member.votedFor + ": " + found);
    EntryId last = life.log.last();
    that(
        found.term() > member.ackedTerm || last.index() >= member.ackedIndex,
        () ->
            "R11 " + member + " lost what it acknowledged: " + member.ackedIndex + ", has " + last);
    that(
        last.index() >= member.appliedIndex,
        () -> "R9 " + member + " lost what it applied: " + member.appliedIndex + ", has " + last);
    entries(life);
  }

  private void entries(Incarnation life) {
    long from = Math.max(life.log.previous().index(), life.apply.view().appliedIndex()) + 1;
    try (LogReader reader = life.log.reader(from)) {
      for (List<Entry> some = reader.next(1 << 16); !some.isEmpty(); some = reader.next(1 << 16)) {
        for (Entry entry : some) {
          stands(entry);
          boolean mustBe = entry.index() <= life.member.appliedIndex;
          that(
              !mustBe || world.reference.entry(entry.index()).term() == entry.term(),
              () -> "R8 " + life.member + " finds another entry at " + entry.index());
        }
      }
    }
  }

  long recoveries() {
    return recoveries;
  }

  int terms() {
    return leaderOfTerm.size();
  }
}
