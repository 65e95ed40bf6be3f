package io.mooring.raft.core;

import java.util.List;

/**
 * A Raft message between members. The network may lose, delay, duplicate or reorder messages, but
 * not alter them. Their byte arrays are immutable, and are shared rather than copied.
 *
 * <p>A message carries the sender's term. The exceptions are a pre-vote request and a granted
 * pre-vote, which carry the next term without anyone having entered it (R15).
 */
public sealed interface Message {

  /**
   * Messages with a higher term are malformed. At one term per nanosecond, reaching it would take
   * 146 years.
   */
  long MAX_TERM = Long.MAX_VALUE / 2;

  /** The sender's member ID. */
  long from();

  /** The recipient's member ID. */
  long to();

  /** The sender's term, or the next term in a pre-vote. */
  long term();

  /** Whether the fields are consistent. Malformed messages are ignored (B90). */
  default boolean isWellFormed() {
    return term() > 0;
  }

  /** Whether only the term's leader sends this type of message. */
  default boolean isFromLeader() {
    return false;
  }

  /** Whether the message carries a term that the sender has not entered. */
  default boolean isPreVote() {
    return false;
  }

  /** The approximate size in memory and on the wire. */
  default long sizeBytes() {
    return 64;
  }

  /**
   * Replicates the leader's entries. An append with no entries is either a probe or an update of
   * the commit index or announced index.
   *
   * @param previous the entry immediately before {@code entries} in the leader's log
   * @param entries consecutive entries that follow {@code previous}
   * @param commitIndex the leader's commit index, which may be beyond these entries
   * @param announcedIndex entries up to this index are committed as soon as they are durable on the
   *     receiver; 0 for none. See {@link Leader#indexToAnnounce}
   * @param commitOnly whether the message only updates these two indexes, and needs no
   *     acknowledgement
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

    public AppendEntries {
      entries = List.copyOf(entries);
    }

    /** Creates an append that announces nothing and must be acknowledged. */
    public AppendEntries(
        long from, long to, long term, EntryId previous, List<Entry> entries, long commitIndex) {
      this(from, to, term, previous, entries, commitIndex, 0, false);
    }

    @Override
    public boolean isFromLeader() {
      return true;
    }

    /**
     * The last entry known to match the leader's log once the receiver has accepted this append.
     */
    EntryId last() {
      return entries.isEmpty() ? previous : EntryId.of(entries.getLast());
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
   * @param matchIndex the highest index that is durable on the sender and matches the leader's log
   */
  record Appended(long from, long to, long term, long matchIndex) implements Message {
    @Override
    public boolean isWellFormed() {
      return term > 0 && matchIndex >= 0;
    }
  }

  /**
   * Rejects an append because the sender's log does not contain the preceding entry. A leader also
   * sends it to a read replica that has acknowledged an entry beyond the leader's log (R38).
   *
   * @param rejectedIndex the index of that missing entry
   * @param hint the sender's last entry that may match the leader's log. Neither its index nor its
   *     term is higher than the missing entry's
   */
  record AppendRejected(long from, long to, long term, long rejectedIndex, EntryId hint)
      implements Message {
    @Override
    public boolean isWellFormed() {
      return term > 0 && hint.index() >= 0 && hint.index() <= rejectedIndex && hint.term() <= term;
    }
  }

  /**
   * Shows that the leader is alive, and asks whether the receiver is still in this term.
   *
   * @param commitIndex an index that is committed and known to be in the receiver's log
   * @param round increases with each round of heartbeats in a term, and is never reused (R13)
   */
  record Heartbeat(long from, long to, long term, long commitIndex, long round) implements Message {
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
   * Confirms that the sender was still in the heartbeat's term when it received the heartbeat.
   *
   * @param round the heartbeat's round, or 0 if this message only informs an old leader of a newer
   *     term
   */
  record HeartbeatReply(long from, long to, long term, long round) implements Message {}

  /**
   * Requests a vote.
   *
   * @param last the last entry in the candidate's log
   * @param preVote whether this only asks if the receiver would vote for the sender
   * @param inTransfer whether the leader requested this election, in which case the receiver need
   *     not protect that leader
   */
  record VoteRequest(
      long from, long to, long term, EntryId last, boolean preVote, boolean inTransfer)
      implements Message {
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
   * The response to a {@link VoteRequest}.
   *
   * @param granted whether the vote was granted; a vote is binding, but a pre-vote is not
   * @param committed the last entry that the sender knows to be committed; see {@link
   *     Elections#learnCommitted}
   */
  record VoteReply(
      long from, long to, long term, boolean preVote, boolean granted, EntryId committed)
      implements Message {
    /** A rejected pre-vote carries the sender's own term, so that the pre-candidate learns it. */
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
   * Asks the receiver to install a snapshot whose data has already been fully transferred.
   *
   * @param metadata the snapshot's last entry and configuration
   */
  record InstallSnapshot(long from, long to, long term, SnapshotMetadata metadata)
      implements Message {
    @Override
    public boolean isFromLeader() {
      return true;
    }

    @Override
    public boolean isWellFormed() {
      return term > 0 && metadata.last().index() > 0 && metadata.last().term() <= term;
    }
  }

  /** Tells the target of a leadership transfer to campaign immediately. */
  record TimeoutNow(long from, long to, long term) implements Message {
    @Override
    public boolean isFromLeader() {
      return true;
    }
  }

  /**
   * Forwards a follower's proposals to this term's leader. Unlike other messages, it must never be
   * delivered twice, because both copies would be appended. The leader responds only if it rejects
   * proposals.
   *
   * @param firstNumber the number of the first proposal, from which the others are numbered
   *     consecutively; 0 if the sender wants no response
   */
  record Propose(long from, long to, long term, long firstNumber, List<ProposedEntry> payloads)
      implements Message {

    public Propose {
      payloads = List.copyOf(payloads);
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
   * Reports proposals that the sender has not appended and never will. Valid regardless of the
   * term. See {@link Raft#reject}.
   *
   * @param firstNumber the number of the first rejected proposal
   * @param count how many consecutively numbered proposals were rejected
   */
  record ProposalsRejected(
      long from, long to, long term, long firstNumber, int count, Rejection rejection)
      implements Message {

    /** No {@link Propose} carries this many proposals. */
    private static final int MAX_COUNT = 1 << 20;

    @Override
    public boolean isWellFormed() {
      return term > 0 && firstNumber > 0 && count > 0 && count <= MAX_COUNT;
    }
  }

  /**
   * Asks the leader for the lowest index at which a follower's reads are linearizable.
   *
   * @param context chosen by the follower; see {@link Raft#readIndex}
   */
  record ReadIndex(long from, long to, long term, long context) implements Message {}

  /**
   * The response to a {@link ReadIndex}. A follower ignores it if its leader has changed.
   *
   * @param leaderBacklog see {@link ReadState#leaderBacklog}
   */
  record ReadIndexReply(long from, long to, long term, long context, long index, long leaderBacklog)
      implements Message {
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
