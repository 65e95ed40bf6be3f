package io.mooring.raft.core;

import io.mooring.api.util.ReplicaIds;
import io.mooring.raft.core.SimDisk.MachineState;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Checks the invariants of Raft after each event of a simulated cluster. */
final class SimChecker {

  private final Map<Long, Long> leaderOfTerm = new HashMap<>();
  private final Map<EntryId, Long> written = new HashMap<>();
  private final Map<EntryId, Long> voteOf = new HashMap<>();

  /** All entries that any member has considered committed. */
  private final TreeMap<Long, EntryId> committed = new TreeMap<>();

  /** The term of the leader that committed each of them. */
  private final Map<Long, Long> committedIn = new HashMap<>();

  private final Map<Long, Long> hashAt = new HashMap<>();
  private final TreeMap<Long, Configuration> configurationAt = new TreeMap<>();
  long committedIndex;

  /** Data of the commands that some member has applied, and of those that none ever may. */
  private final Set<byte[]> applied = Collections.newSetFromMap(new IdentityHashMap<>());

  private final Set<byte[]> neverWritten = Collections.newSetFromMap(new IdentityHashMap<>());

  /**
   * A command that a member has proposed.
   *
   * @param term of that member at the time
   */
  @SuppressWarnings("ArrayRecordComponent") // compared by identity
  record Command(long term, byte[] data) {}

  /** A command may be proposed again, so this one must not be in any log (R26). */
  void neverWritten(Command command) {
    that(!applied.contains(command.data()), "R26 applied, and held to be lost");
    neverWritten.add(command.data());
  }

  void applied(Entry entry) {
    that(!neverWritten.contains(entry.data()), "R26 lost, and applied: " + EntryId.of(entry));
    applied.add(entry.data());
  }

  /** R5: an index and term identify the same entry, with the same predecessor, on all members. */
  void appended(Entry entry, EntryId before) {
    long hash = Arrays.hashCode(entry.data()) * 31L + before.term() * 7 + entry.kind().id();
    Long known = written.putIfAbsent(EntryId.of(entry), hash);
    that(known == null || known == hash, "R5 another entry as " + EntryId.of(entry));
  }

  /** R1, R7: one leader per term, and it has all committed entries. */
  void leads(long member, long term, RaftLog log) {
    Long known = leaderOfTerm.putIfAbsent(term, member);
    that(known == null || known == member, "R1 two leaders in term " + term);
    if (known == null) {
      for (EntryId id : committed.tailMap(log.base().index()).values()) {
        // A member may win an old term late. It need not hold what a later leader has committed.
        boolean mustHold = committedIn.getOrDefault(id.index(), id.term()) < term;
        that(!mustHold || log.contains(id), "R7 leader " + member + " of " + term + " lacks " + id);
      }
    }
  }

  /** R9, R10: a commit index only rises, over entries on a quorum of disks. */
  void commits(SimMember member, long from, long to) {
    that(to >= from, "R9 commit index of " + member.id + " fell");
    for (long index = Math.max(from + 1, member.raft.log().base().index() + 1);
        index <= to;
        index++) {
      EntryId id = member.raft.log().idAt(index);
      EntryId known = committed.putIfAbsent(index, id);
      committedIn.putIfAbsent(index, member.raft.hardState().term());
      that(known == null || known.equals(id), "R8 committed " + id + " and " + known);
    }
    committedIndex = Math.max(committedIndex, to);
  }

  /** R10, R34: checks on the simulated disks an index that no other member has committed yet. */
  void commitsFirst(SimMember member, Map<Long, SimMember> members) {
    EntryId id = member.raft.log().idAt(member.raft.commitIndex());
    that(id.term() == member.raft.hardState().term(), "R10 committed by counting an older " + id);
    // A follower may not have applied the latest configuration, so the committed log decides.
    Quorum quorum =
        new Quorum(
            member.isLeader()
                ? member.raft.configuration()
                : configurationAt.lastEntry().getValue());
    that(
        quorum.isReached(voter -> members.containsKey(voter) && members.get(voter).disk.holds(id)),
        "R10 no quorum holds " + id);
  }

  /** R8, R26, R21: members with the same applied index have the same state and configuration. */
  void applied(MachineState before, MachineState after) {
    that(after.last().index() == before.last().index() + 1, "R26 applied out of order");
    state(after);
  }

  void state(MachineState state) {
    long index = state.last().index();
    Long hash = hashAt.putIfAbsent(index, state.hash());
    that(hash == null || hash == state.hash(), "R8 other state at " + state.last());
    Configuration known = configurationAt.putIfAbsent(index, state.configuration());
    that(known == null || known.equals(state.configuration()), "R21 configuration at " + index);
    EntryId entry = committed.putIfAbsent(index, state.last());
    that(entry == null || entry.equals(state.last()), "R8 applied " + state.last());
  }

  /** R2, R3, R11: a message depends only on durable state. */
  void sends(Message message, SimDisk disk) {
    if (!message.isPreVote()) {
      that(message.term() <= disk.hardState.term(), "R2 sent beyond the stored term " + message);
    }
    if (message instanceof Message.VoteReply vote && vote.granted() && !vote.preVote()) {
      vote(vote.from(), vote.to(), vote.term());
      that(disk.hardState.term() > vote.term() || disk.hardState.vote() == vote.to(), "R3 " + vote);
    } else if (message instanceof Message.VoteRequest request && !request.preVote()) {
      vote(request.from(), request.from(), request.term());
    } else if (message instanceof Message.Appended ack) {
      that(ack.matchIndex() <= disk.lastIndex(), "R11 acknowledged what is not durable " + ack);
    } else if (message instanceof Message.AppendEntries append
        && ReplicaIds.isReplica(append.to())) {
      that(
          append.entries().isEmpty() || append.last().index() <= committedIndex,
          "R36 sent a replica an uncommitted entry");
    }
  }

  private void vote(long voter, long candidate, long term) {
    Long known = voteOf.putIfAbsent(new EntryId(term, voter), candidate);
    that(known == null || known == candidate, "R3 " + voter + " voted twice in " + term);
  }

  /** R13: a read index covers every entry that was committed when the read began. */
  void read(long asked, long index) {
    that(index >= asked, "R13 stale read: " + index + " after " + asked);
  }

  int terms() {
    return leaderOfTerm.size();
  }

  static void that(boolean condition, String message) {
    if (!condition) {
      throw new AssertionError(message);
    }
  }
}
