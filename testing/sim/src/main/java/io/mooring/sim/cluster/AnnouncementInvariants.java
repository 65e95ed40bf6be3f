package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.raft.RaftStatus;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks each condition of R34: when a leader may announce an index, and when a follower may be the
 * first to commit an entry. {@link RaftInvariants} forwards its observations to this class.
 */
final class AnnouncementInvariants {

  /** One in this many announced indexes gets a {@link ReadProbe}. */
  private static final int PROBE_INTERVAL = 16;

  private final RaftInvariants raft;
  private final Map<Long, TermState> terms = new HashMap<>();

  /** What the leader of one term has sent and received. */
  private static final class TermState {
    final Map<Long, Entry> commands = new HashMap<>();
    long lastConfigChangeIndex;
    long announcedIndex;

    /** The highest announced index that has reached each member. */
    final Map<Long, Long> received = new HashMap<>();
  }

  AnnouncementInvariants(RaftInvariants raft) {
    this.raft = raft;
  }

  private TermState termState(long number) {
    return terms.computeIfAbsent(number, key -> new TermState());
  }

  /** Returns the highest index that the leader of a term has announced to anyone. */
  long announcedIndex(long term) {
    return termState(term).announcedIndex;
  }

  void onSend(Incarnation leader, Message.AppendEntries append) {
    TermState term = termState(append.term());
    for (Entry entry : append.entries()) {
      if (entry.kind() == Entry.Kind.CONFIG) {
        term.lastConfigChangeIndex = Math.max(term.lastConfigChangeIndex, entry.index());
      } else if (entry.kind() == Entry.Kind.COMMAND) {
        term.commands.put(entry.index(), entry);
      }
    }
    long index = append.announcedIndex();
    if (index > 0) {
      checkConditions(leader, append, term);
    }
    if (index > term.announcedIndex) {
      leader.world.count("announcement");
      term.announcedIndex = index;
      Entry command = term.commands.get(index);
      if (command != null && index % PROBE_INTERVAL == 0) {
        new ReadProbe(leader, command).start();
      }
    }
  }

  private void checkConditions(Incarnation leader, Message.AppendEntries append, TermState term) {
    long index = append.announcedIndex();
    that(
        raft.wasAppendedInTerm(append.commitIndex(), append.term()),
        () -> violation(append, "before the first commit of its term (R12)"));
    that(
        isDurable(leader, index, append.term()),
        () -> violation(append, "although its disk ends at " + leader.log.last()));
    that(
        term.lastConfigChangeIndex <= leader.apply.view().appliedIndex(),
        () ->
            violation(append, "while the change at " + term.lastConfigChangeIndex + " is pending"));
    raft.checkQuorum(
        leader,
        "R34 %s announces to member " + append.to(),
        voter -> voter == append.from() || voter == append.to());
  }

  private static String violation(Message.AppendEntries append, String reason) {
    return "R34 member %s announces index %s to member %s %s"
        .formatted(append.from(), append.announcedIndex(), append.to(), reason);
  }

  /** Observes a message that has just been added to a member's inbox. */
  void onArrival(Message message) {
    if (message instanceof Message.AppendEntries append) {
      termState(append.term()).received.merge(append.to(), append.announcedIndex(), Math::max);
    }
  }

  /** Checks a follower that is the first member to commit an index. */
  void checkFollowerCommit(Incarnation follower, RaftStatus status) {
    follower.world.count("commit by a follower");
    long index = status.commitIndex();
    that(
        index <= termState(status.term()).received.getOrDefault(follower.member.id, 0L),
        () -> "R34 " + follower.member + " commits what its leader has not announced: " + status);
    that(
        isDurable(follower, index, status.term()),
        () ->
            "R34 %s commits index %s of term %s although its disk ends at %s"
                .formatted(follower.member, index, status.term(), follower.log.last()));
  }

  /**
   * Whether a member's disk matches the log of the leader of {@code term} up to {@code index}.
   * Relies on log matching (R5).
   */
  private static boolean isDurable(Incarnation incarnation, long index, long term) {
    EntryId last = incarnation.log.last();
    return last.term() == term && last.index() >= index;
  }
}
