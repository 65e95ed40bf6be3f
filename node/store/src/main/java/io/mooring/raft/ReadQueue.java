package io.mooring.raft;

import io.mooring.api.error.EtcdError;
import io.mooring.api.util.ReplicaIds;
import io.mooring.base.BackPressure;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.machine.View;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.ReadState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Linearizable reads that are waiting for their view. Confined to the Raft event loop. A read
 * passes through three stages:
 *
 * <pre>
 *   waiting    until the next ReadIndex round begins
 *   round      until the leader confirms the round, which many reads share
 *   confirmed  until the confirmed index, or an entry of a later term, has been applied
 * </pre>
 *
 * <p>A read that arrives during a round needs another one, because the leader may have confirmed
 * the round before the read arrived. While few reads are in flight, that round begins immediately.
 * Under load, it begins when the earlier ones are confirmed, so that many reads share it. An
 * overdue round stays open alongside the next one, because on a slow link every response is late. A
 * response also confirms the reads of all earlier rounds (R13).
 *
 * <p>A <i>probe</i> is a round that no read requested. Like any round, it tells the {@link
 * LagDetector} how old this member's state is.
 */
final class ReadQueue {

  /** An unconfirmed round is retried after this time, as in etcd. */
  private static final long RETRY_NS = 500_000_000;

  /** Maximum number of open rounds. */
  private static final int MAX_ROUNDS = 64;

  /** With this many reads or rounds in flight, new reads wait instead of beginning a round. */
  private static final int MAX_PIPELINED_READS = 4;

  private final DriverConfig config;
  private final ReplyBatch replies;
  private final RaftMeter meter;
  private final LagDetector lag;

  private List<Read> waiting = new ArrayList<>();
  private final ArrayDeque<Round> rounds = new ArrayDeque<>();
  private final ArrayDeque<Confirmed> confirmed = new ArrayDeque<>();

  private long lastContext;
  private boolean probeRequested;

  /** The number of reads in all three stages. */
  private int pendingCount;

  /**
   * A request for a view.
   *
   * @param deadlineNs on the Raft event loop's clock
   * @param timeoutError the error for a missed deadline, which distinguishes the caller's deadline
   *     from the server's timeout
   * @param waitsForApply false to skip the last stage and accept a view that may be too old
   */
  record Read(Reply<View> reply, long deadlineNs, EtcdError timeoutError, boolean waitsForApply) {

    Read(Reply<View> reply, long deadlineNs, EtcdError timeoutError) {
      this(reply, deadlineNs, timeoutError, true);
    }

    boolean isExpired(long nowNs) {
      return nowNs - deadlineNs >= 0;
    }
  }

  private record Round(long context, long beganNs, List<Read> reads) {}

  /**
   * Reads that a leader has confirmed.
   *
   * @param index the index that must be applied, or 0 for reads that accept any view
   * @param term that leader's term
   */
  private record Confirmed(long index, long term, List<Read> reads) {

    /**
     * Whether the view is recent enough. The index may have been announced but never committed, and
     * the next leader's log may end before it (R34). An entry of a later term is enough too,
     * because it follows everything that was committed in this term.
     */
    boolean isVisibleIn(View view) {
      return index <= view.appliedIndex() || term < view.appliedTerm();
    }
  }

  ReadQueue(DriverConfig config, ReplyBatch replies, RaftMeter meter, LagDetector lag) {
    this.config = config;
    // Start at a random value, so that a late response to a read from before a restart matches no
    // context.
    this.lastContext = config.processEpoch() & (Long.MAX_VALUE >> 1);
    this.replies = replies;
    this.meter = meter;
    this.lag = lag;
  }

  /** Adds a turn's reads, rejecting those that exceed the limit. */
  void add(List<Read> arrived) {
    for (Read read : arrived) {
      if (pendingCount < config.maxWaiting()) {
        pendingCount++;
        waiting.add(read);
      } else {
        replies.fail(read.reply, BackPressure.Reason.READ_INDEX.exception());
      }
    }
  }

  /** Requests a round even if no read is waiting. */
  void requestProbe() {
    probeRequested = true;
  }

  /**
   * Begins a round if one is needed, unless many reads are still waiting for recent rounds. A round
   * with no response for 500 ms may have been lost, and is followed by another with a new context
   * (R13).
   */
  void maybeBeginRound(Raft raft, long nowNs) {
    int inFlight = unconfirmedReads();
    boolean due =
        inFlight == 0
            ? probeRequested || !waiting.isEmpty()
            : nowNs - rounds.getLast().beganNs >= RETRY_NS || mayPipeline(inFlight);
    if (due && raft.readIndex(++lastContext) == null) {
      if (rounds.size() == MAX_ROUNDS) {
        waiting.addAll(rounds.remove().reads);
      }
      rounds.add(new Round(lastContext, nowNs, waiting));
      waiting = new ArrayList<>();
      probeRequested = false;
    }
  }

  /** A read replica never pipelines, because its purpose is to take load off the leader. */
  private boolean mayPipeline(int inFlight) {
    return !waiting.isEmpty()
        && Math.max(inFlight, rounds.size()) < MAX_PIPELINED_READS
        && !ReplicaIds.isReplica(config.core().memberId());
  }

  private int unconfirmedReads() {
    int count = 0;
    for (Round round : rounds) {
      count += round.reads.size();
    }
    return count;
  }

  /**
   * Fails the reads that were sent to the previous leader, because a late response from it could be
   * stale (R13).
   */
  void onLeaderChanged() {
    if (unconfirmedReads() > 0) {
      meter.failedReads.increment();
    }
    probeRequested |= !rounds.isEmpty();
    rounds.forEach(lost -> fail(lost.reads, EtcdError.LEADER_CHANGED));
    rounds.clear();
  }

  /**
   * Handles the confirmation of a round by the leader of {@code term}. Ignores it if the round is
   * no longer open.
   */
  void onConfirmed(ReadState response, long term) {
    if (!isOpen(response.context())) {
      meter.slowReads.increment();
      return;
    }
    Round round;
    do {
      round = rounds.remove();
      if (round.context == response.context()
          && !round.reads.isEmpty()
          && !rounds.isEmpty()
          && rounds.getLast().beganNs - round.beganNs >= RETRY_NS) {
        meter.slowReads.increment(); // the round had already been retried
      }
      round.reads.removeIf(this::confirmIfNotWaitingForApply);
      if (!round.reads.isEmpty()) {
        confirmed.add(new Confirmed(response.index(), term, round.reads));
      }
    } while (round.context != response.context());
    lag.recordLeaderApplied(response.index() - response.leaderBacklog(), round.beganNs);
  }

  private boolean isOpen(long context) {
    for (Round round : rounds) {
      if (round.context == context) {
        return true;
      }
    }
    return false;
  }

  /** If a read accepts any view, adds it to the front of the confirmed queue and returns true. */
  private boolean confirmIfNotWaitingForApply(Read read) {
    if (!read.waitsForApply) {
      confirmed.addFirst(new Confirmed(0, 0, new ArrayList<>(List.of(read))));
    }
    return !read.waitsForApply;
  }

  /** Completes the confirmed reads for which the view is recent enough. */
  void resolve(View view) {
    for (Confirmed first = confirmed.peek();
        first != null && first.isVisibleIn(view);
        first = confirmed.peek()) {
      pendingCount -= first.reads.size();
      for (Read read : confirmed.remove().reads) {
        replies.succeed(read.reply, view);
      }
    }
  }

  /** Fails the reads whose deadline has passed. */
  void expire(long nowNs) {
    boolean slow = expire(waiting, nowNs);
    for (Round round : rounds) {
      slow |= expire(round.reads, nowNs);
    }
    if (slow) {
      meter.slowReads.increment();
    }
    for (Confirmed each : confirmed) {
      expire(each.reads, nowNs);
    }
  }

  /**
   * Fails the expired reads in one list.
   *
   * @return whether any of them reached the server's timeout, rather than the caller's deadline
   */
  private boolean expire(List<Read> reads, long nowNs) {
    boolean slow = false;
    for (Read read : reads) {
      slow |= read.isExpired(nowNs) && read.timeoutError == EtcdError.TIMEOUT;
    }
    reads.removeIf(read -> {
      boolean expired = read.isExpired(nowNs);
      if (expired) {
        pendingCount--;
        replies.fail(read.reply, read.timeoutError.exception());
      }
      return expired;
    });
    return slow;
  }

  boolean isEmpty() {
    return pendingCount == 0;
  }

  /** Fails all reads because the member is stopping. */
  void stop() {
    fail(waiting, EtcdError.STOPPED);
    rounds.forEach(round -> fail(round.reads, EtcdError.STOPPED));
    rounds.clear();
    confirmed.forEach(each -> fail(each.reads, EtcdError.STOPPED));
    confirmed.clear();
  }

  private void fail(List<Read> reads, EtcdError error) {
    pendingCount -= reads.size();
    reads.forEach(read -> replies.fail(read.reply, error.exception()));
    reads.clear();
  }
}
