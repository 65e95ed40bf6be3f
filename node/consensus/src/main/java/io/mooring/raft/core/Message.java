package io.mooring.raft.core;

import java.util.List;

/**
 * The messages between members. The network may lose, delay, duplicate or reorder them, but not
 * alter them. Byte arrays inside are immutable and shared, not copied.
 *
 * <p>A message carries the sender's term. The exceptions are a request for a pre-vote and its
 * grant: they carry the next term, which no member has entered (R15).
 */
public sealed interface Message {

  /**
   * Messages with a higher term are malformed: at one term per ns it takes 146 years to get here.
   */
  long MAX_TERM = Long.MAX_VALUE / 2;

  /** The types of messages. */
  enum Kind {
    APPEND_ENTRIES,
    APPENDED,
    APPEND_REFUSED,
    HEARTBEAT,
    HEARTBEAT_REPLY,
    VOTE_REQUEST,
    VOTE_REPLY,
    INSTALL_SNAPSHOT,
    TIMEOUT_NOW,
    PROPOSE,
    PROPOSALS_REFUSED,
    READ_INDEX,
    READ_INDEX_REPLY
  }

  /** The type of this message. */
  Kind kind();

  /** The member that sent it. */
  long from();

  /** The member that it is addressed to. */
  long to();

  /** The sender's term, or the next one in a pre-vote. */
  long term();

  /** Whether the fields are consistent; a malformed message is ignored (B90). */
  default boolean isWellFormed() {
    return term() > 0;
  }

  /** Whether only the leader of the term sends such a message. */
  default boolean isFromLeader() {
    return false;
  }

  /** Whether it carries a term that the sender has not entered. */
  default boolean isPreVote() {
    return false;
  }

  /** The approximate size in memory and on the network. */
  default long sizeBytes() {
    return 64;
  }

  /**
   * Replicates entries of the leader. Without entries it is a probe, or brings a new commit index
   * or announced index.
   *
   * @param previous the entry right before them in the leader's log
   * @param entries following it without a gap
   * @param commitIndex of the leader; may be beyond these entries
   * @param announcedIndex entries up to here are committed as soon as they are durable on the
   *     receiver; 0 for none. See {@link Leader#announce}
   * @param commitOnly whether it only brings these two indexes and needs no acknowledgement
   */
  record AppendEntries(
      long from,
      long to,
      long term,
      EntryId previous,
      List<Entry> entries,
      long commitIndex,
      long announcedIndex,
      boolean commitOnly)
      implements Message {

    /** Makes the list immutable. */
    public AppendEntries {
      entries = List.copyOf(entries);
    }

    /** An append that must be acknowledged. */
    public AppendEntries(
        long from, long to, long term, EntryId previous, List<Entry> entries, long commitIndex) {
      this(from, to, term, previous, entries, commitIndex, 0, false);
    }

    @Override
    public Kind kind() {
      return Kind.APPEND_ENTRIES;
    }

    @Override
    public boolean isFromLeader() {
      return true;
    }

    /** The last entry that the receiver's log has in common with the leader's after this. */
    EntryId last() {
      return entries.isEmpty() ? previous : EntryId.of(entries.get(entries.size() - 1));
    }

    @Override
    public boolean isWellFormed() {
      EntryId before = previous;
      if (term <= 0 || before.index() < 0 || before.term() < 0 || commitIndex < 0) {
        return false;
      }
      if (commitOnly && !entries.isEmpty()) {
        return false;
      }
      for (Entry entry : entries) {
        if (entry.index() != before.index() + 1 || entry.term() < before.term()) {
          return false;
        }
        before = EntryId.of(entry);
      }
      return before.term() <= term && announcedIndex >= 0 && announcedIndex <= before.index();
    }

    @Override
    public long sizeBytes() {
      long bytes = 64;
      for (Entry entry : entries) {
        bytes += entry.sizeBytes();
      }
      return bytes;
    }
  }

  /**
   * Acknowledges entries (R11).
   *
   * @param matchIndex last index that is durable on the sender and equal to the leader's
   * @param acceptsAnnouncements false if the sender's release ignores announced indexes
   */
  record Appended(long from, long to, long term, long matchIndex, boolean acceptsAnnouncements)
      implements Message {

    /** An acknowledgement from this release. */
    public Appended(long from, long to, long term, long matchIndex) {
      this(from, to, term, matchIndex, true);
    }

    @Override
    public Kind kind() {
      return Kind.APPENDED;
    }

    @Override
    public boolean isWellFormed() {
      return term > 0 && matchIndex >= 0;
    }
  }

  /**
   * Refuses an append because the sender's log lacks the entry before it.
   *
   * @param refusedIndex index of that missing entry
   * @param hint the sender's last entry that may agree with the leader's log: at or below the
   *     refused index, and of a term not above that of the missing entry
   */
  record AppendRefused(long from, long to, long term, long refusedIndex, EntryId hint)
      implements Message {
    @Override
    public Kind kind() {
      return Kind.APPEND_REFUSED;
    }

    @Override
    public boolean isWellFormed() {
      return term > 0 && hint.index() >= 0 && hint.index() <= refusedIndex && hint.term() <= term;
    }
  }

  /**
   * Shows that the leader is alive, and asks the receiver to confirm that it still follows.
   *
   * @param commitIndex committed, and known to be in the receiver's log
   * @param round rises with each heartbeat of a term and is never reused (R13)
   * @param checksLagLimits false if the sender's release ignores a proposal's {@link LagLimit}
   */
  record Heartbeat(
      long from, long to, long term, long commitIndex, long round, boolean checksLagLimits)
      implements Message {

    /** A heartbeat from this release. */
    public Heartbeat(long from, long to, long term, long commitIndex, long round) {
      this(from, to, term, commitIndex, round, true);
    }

    @Override
    public Kind kind() {
      return Kind.HEARTBEAT;
    }

    @Override
    public boolean isFromLeader() {
      return true;
    }

    @Override
    public boolean isWellFormed() {
      return term > 0 && commitIndex >= 0;
    }
  }

  /**
   * Confirms that the sender was still in the term of a heartbeat when it received it.
   *
   * @param round of the heartbeat; 0 if this only tells an old leader about a newer term
   */
  record HeartbeatReply(long from, long to, long term, long round) implements Message {
    @Override
    public Kind kind() {
      return Kind.HEARTBEAT_REPLY;
    }
  }

  /**
   * Requests a vote.
   *
   * @param last last entry of the candidate's log
   * @param preVote whether it only asks if the receiver would vote for the sender
   * @param inTransfer whether the leader itself wants this election, so that the receiver need not
   *     protect that leader
   */
  record VoteRequest(
      long from, long to, long term, EntryId last, boolean preVote, boolean inTransfer)
      implements Message {
    @Override
    public Kind kind() {
      return Kind.VOTE_REQUEST;
    }

    @Override
    public boolean isPreVote() {
      return preVote;
    }

    @Override
    public boolean isWellFormed() {
      return term > 0 && last.index() >= 0 && last.term() < term;
    }
  }

  /**
   * Answers a request for a vote.
   *
   * @param granted a promise, or after a pre-vote only an opinion
   * @param committed the last entry that the sender knows to be committed; see {@link
   *     Elections#learnCommitted}
   */
  record VoteReply(
      long from, long to, long term, boolean preVote, boolean granted, EntryId committed)
      implements Message {
    @Override
    public Kind kind() {
      return Kind.VOTE_REPLY;
    }

    /** A refused pre-vote carries the sender's own term, so that the pre-candidate learns it. */
    @Override
    public boolean isPreVote() {
      return preVote && granted;
    }

    @Override
    public boolean isWellFormed() {
      return term > 0 && committed.index() >= 0 && committed.term() <= term;
    }
  }

  /**
   * Asks the receiver to install a snapshot, which has been sent to it completely before.
   *
   * @param metadata the entry and configuration that the snapshot stands for
   */
  record InstallSnapshot(long from, long to, long term, SnapshotMetadata metadata)
      implements Message {
    @Override
    public Kind kind() {
      return Kind.INSTALL_SNAPSHOT;
    }

    @Override
    public boolean isFromLeader() {
      return true;
    }

    @Override
    public boolean isWellFormed() {
      return term > 0 && metadata.last().index() > 0 && metadata.last().term() <= term;
    }
  }

  /** Tells the new leader of a leadership transfer to campaign now. */
  record TimeoutNow(long from, long to, long term) implements Message {
    @Override
    public Kind kind() {
      return Kind.TIMEOUT_NOW;
    }

    @Override
    public boolean isFromLeader() {
      return true;
    }
  }

  /**
   * Brings a follower's proposals to the leader of this term. Unlike other messages it must not
   * arrive twice, because both copies would be written. Only refused proposals are answered.
   *
   * @param firstNumber names the first proposal, the next number the second one, and so on; 0 when
   *     the sender wants no answer
   */
  record Propose(long from, long to, long term, long firstNumber, List<ProposedEntry> payloads)
      implements Message {

    /** Makes the list immutable. */
    public Propose {
      payloads = List.copyOf(payloads);
    }

    @Override
    public Kind kind() {
      return Kind.PROPOSE;
    }

    @Override
    public long sizeBytes() {
      long bytes = 64;
      for (ProposedEntry payload : payloads) {
        bytes += payload.sizeBytes();
      }
      return bytes;
    }
  }

  /**
   * Returns proposals that the sender has not appended and never will; see {@link Raft#refuse}. It
   * holds in every term.
   *
   * @param firstNumber number of the first one
   * @param count how many, with rising numbers
   */
  record ProposalsRefused(
      long from, long to, long term, long firstNumber, int count, Refusal refusal)
      implements Message {

    /** More than any {@link Propose} brings. */
    private static final int MAX_COUNT = 1 << 20;

    @Override
    public Kind kind() {
      return Kind.PROPOSALS_REFUSED;
    }

    @Override
    public boolean isWellFormed() {
      return term > 0 && firstNumber > 0 && count > 0 && count <= MAX_COUNT;
    }
  }

  /**
   * Asks the leader for the lowest index at which a follower's reads are linearizable.
   *
   * @param context chosen by the follower; see {@link Raft#readIndex}
   * @param acceptsAnnouncements as in {@link Appended}
   */
  record ReadIndex(long from, long to, long term, long context, boolean acceptsAnnouncements)
      implements Message {

    /** A request from this release. */
    public ReadIndex(long from, long to, long term, long context) {
      this(from, to, term, context, true);
    }

    @Override
    public Kind kind() {
      return Kind.READ_INDEX;
    }
  }

  /**
   * Answers a {@link ReadIndex}. A follower that has another leader by then ignores it.
   *
   * @param leaderBacklog see {@link ReadState#leaderBacklog}
   */
  record ReadIndexReply(long from, long to, long term, long context, long index, long leaderBacklog)
      implements Message {
    @Override
    public Kind kind() {
      return Kind.READ_INDEX_REPLY;
    }

    @Override
    public boolean isFromLeader() {
      return true;
    }

    @Override
    public boolean isWellFormed() {
      return term > 0 && index > 0 && leaderBacklog >= 0 && leaderBacklog <= index;
    }
  }
}
