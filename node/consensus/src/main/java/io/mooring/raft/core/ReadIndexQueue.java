package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Reads that wait for proof that this leader still leads. The proof is a round of heartbeats that a
 * quorum answers; all reads that arrive before the round begins share it.
 *
 * <p>Why this is enough (R13): each member of that quorum was still in this term after the reads
 * had arrived. So no other leader can have committed anything before that moment, and the read
 * index from the beginning of the round covers every write that the reads must see.
 *
 * <p>The queue belongs to one leader and ends with its role, so no answer crosses a leader change.
 */
final class ReadIndexQueue {

  private final int maxWaiting;
  private List<Read> arrived = new ArrayList<>();
  private final ArrayDeque<Round> rounds = new ArrayDeque<>();

  /** The last round that each member has answered. */
  private final TreeMap<Long, Long> acknowledged = new TreeMap<>();

  private long lastRound;
  private int waiting;

  /** A read of one member, with the context that it chose. */
  record Read(long memberId, long context) {}

  /** Reads that share a round of heartbeats; {@code index} was the read index when it began. */
  record Round(long number, long index, List<Read> reads) {}

  ReadIndexQueue(int maxWaiting) {
    this.maxWaiting = maxWaiting;
  }

  /** Adds a read; returns false when the queue is full. */
  boolean add(Read read) {
    if (waiting == maxWaiting) {
      return false;
    }
    waiting++;
    arrived.add(read);
    return true;
  }

  /** Whether a read waits for a round to begin. */
  boolean hasArrived() {
    return !arrived.isEmpty();
  }

  /**
   * Begins a round. The caller must send its heartbeats right after.
   *
   * @param readIndex see {@link Leader#readIndex}
   * @param mayRead whether this leader has committed an entry in its term. Before that, its commit
   *     index may be below what an earlier leader acknowledged (R12)
   * @return the number of the round, which is never reused
   */
  long begin(long readIndex, boolean mayRead) {
    lastRound++;
    if (mayRead && !arrived.isEmpty()) {
      rounds.add(new Round(lastRound, readIndex, arrived));
      arrived = new ArrayList<>();
    }
    return lastRound;
  }

  /** A member has answered the heartbeat of a round, and so all rounds before it. */
  void acknowledged(long memberId, long round) {
    if (round <= lastRound) {
      acknowledged.merge(memberId, round, Math::max);
    }
  }

  /**
   * Removes the rounds that a quorum has answered.
   *
   * @param self this leader, which counts without an answer
   */
  List<Round> confirmed(Quorum quorum, long self) {
    List<Round> confirmed = List.of();
    for (Round first = rounds.peek(); first != null; first = rounds.peek()) {
      long number = first.number;
      if (!quorum.reached(
          voter -> voter == self || acknowledged.getOrDefault(voter, 0L) >= number)) {
        break;
      }
      if (confirmed.isEmpty()) {
        confirmed = new ArrayList<>();
      }
      confirmed.add(rounds.remove());
      waiting -= first.reads.size();
    }
    Check.that(waiting >= arrived.size(), "the number of waiting reads is wrong (R13)", waiting);
    return confirmed;
  }
}
