package io.mooring.raft.core;

import io.mooring.api.util.ReplicaIds;
import io.mooring.base.Check;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Reads that are waiting for leadership confirmation. Leadership is confirmed when a quorum
 * responds to a round of heartbeats, and all reads that arrive before a round begins share that
 * round.
 *
 * <p>This is sufficient (R13) because every member of that quorum was still in this term after the
 * reads arrived. No other leader can therefore have committed anything before then, and the read
 * index from the start of the round covers every write that the reads must see. The argument
 * depends on no clock (R14), but on a member never returning to an earlier term (R2).
 *
 * <p>A read replica is in no quorum (R35), so its reads always wait for a round, and then until the
 * replica has applied the read index. They never join the round in flight, whose responses may be
 * older than the reads. A deposed leader can still feed a replica, but only with committed entries
 * (R36), and cannot complete a round, so the replica's linearizable reads fail (R37).
 *
 * <p>The queue belongs to one {@link Leader} and is discarded with it, so no read is confirmed
 * across a leader change.
 */
final class ReadIndexQueue {

  private final int maxWaiting;
  private List<Read> awaitingRound = new ArrayList<>();
  private final ArrayDeque<Round> rounds = new ArrayDeque<>();

  /** The latest round that each member has acknowledged. */
  private final TreeMap<Long, Long> lastAckedRoundByMember = new TreeMap<>();

  /** The first members to acknowledge {@link #latestAckedRound}, in the order in which they did. */
  private final List<Long> fastestMembers = new ArrayList<>();

  private long latestAckedRound;

  /** Whether {@link #awaitingRound} contains a read that is not from a read replica. */
  private boolean memberIsWaiting;

  private long lastRound;
  private int waitingCount;

  /** A read request, identified by the requesting member and the context that it chose. */
  record Read(long memberId, long context) {}

  /**
   * Reads that share a round of heartbeats. {@code index} is the read index at the start of the
   * round.
   */
  record Round(long number, long index, List<Read> reads) {}

  ReadIndexQueue(int maxWaiting) {
    this.maxWaiting = maxWaiting;
  }

  /** Adds a read; returns false when the queue is full. */
  boolean add(Read read) {
    if (waitingCount == maxWaiting) {
      return false;
    }
    waitingCount++;
    awaitingRound.add(read);
    memberIsWaiting |= !ReplicaIds.isReplica(read.memberId);
    return true;
  }

  /**
   * Whether a round must begin now. Reads from read replicas never start a second round while one
   * is in flight, so their cost to the voters does not grow with the number of replicas.
   */
  boolean isRoundDue() {
    return memberIsWaiting || (!awaitingRound.isEmpty() && rounds.isEmpty());
  }

  /**
   * Begins a round. The caller must send the round's heartbeats immediately afterward.
   *
   * @param readIndex see {@link Leader#readIndex}
   * @param mayRead whether this leader has committed an entry in its term. Until then, its commit
   *     index may be lower than what an earlier leader acknowledged (R12)
   * @return the round's number, which is never reused
   */
  long beginRound(long readIndex, boolean mayRead) {
    lastRound++;
    if (mayRead && !awaitingRound.isEmpty()) {
      rounds.add(new Round(lastRound, readIndex, awaitingRound));
      awaitingRound = new ArrayList<>();
      memberIsWaiting = false;
    }
    return lastRound;
  }

  long lastRound() {
    return lastRound;
  }

  /** Returns the first unconfirmed round with reads that follows the given one, or 0 if none. */
  long firstUnconfirmedAfter(long number) {
    for (Round round : rounds) {
      if (round.number > number) {
        return round.number;
      }
    }
    return 0;
  }

  /** Records a member's response to a round, which also acknowledges all earlier rounds. */
  void onAcknowledged(long memberId, long round) {
    if (round > lastRound) {
      return;
    }
    lastAckedRoundByMember.merge(memberId, round, Math::max);
    if (round > latestAckedRound) {
      latestAckedRound = round;
      fastestMembers.clear();
    }
    if (round == latestAckedRound && !fastestMembers.contains(memberId)) {
      fastestMembers.add(memberId);
    }
  }

  /**
   * Returns the fewest members that completed a quorum for the latest acknowledged round, or an
   * empty list if that round has none yet.
   */
  List<Long> fastestQuorum(Quorum quorum, long self) {
    for (int count = 1; count <= fastestMembers.size(); count++) {
      List<Long> first = fastestMembers.subList(0, count);
      if (quorum.isReached(voter -> voter == self || first.contains(voter))) {
        return first;
      }
    }
    return List.of();
  }

  /**
   * Removes and returns the rounds that a quorum has acknowledged.
   *
   * @param self this leader's ID, which counts without a response
   */
  List<Round> takeConfirmed(Quorum quorum, long self) {
    List<Round> confirmed = List.of();
    for (Round first = rounds.peek(); first != null; first = rounds.peek()) {
      long number = first.number;
      if (!quorum.isReached(
          voter -> voter == self || lastAckedRoundByMember.getOrDefault(voter, 0L) >= number)) {
        break;
      }
      if (confirmed.isEmpty()) {
        confirmed = new ArrayList<>();
      }
      confirmed.add(rounds.remove());
      waitingCount -= first.reads.size();
    }
    Check.that(
        waitingCount >= awaitingRound.size(),
        "the number of waiting reads is wrong (R13)",
        waitingCount);
    return confirmed;
  }
}
