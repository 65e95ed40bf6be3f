package io.mooring.raft;

import io.mooring.api.error.EtcdError;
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
 * Linearizable reads that wait for their view, on the raft loop. They pass three stages:
 *
 * <pre>
 *   waiting    until the next round begins
 *   round      until the leader confirms it; shared by its reads
 *   confirmed  until the machine has applied the confirmed index, or an entry of a later term
 * </pre>
 *
 * <p>A read that arrives during a round waits for the next one: the leader may have confirmed the
 * round before the read arrived. A round that is overdue stays open beside the next one, since on a
 * slow link every answer is late. An answer also serves the reads of all earlier rounds (R13).
 *
 * <p>A <i>probe</i> is a round that no read has asked for. Like any round, it shows the {@link
 * LagDetector} how old the state is.
 */
final class ReadQueue {

  /** After this time an unconfirmed round is repeated; as in etcd. */
  private static final long RETRY_NS = 500_000_000;

  /** Bounds the open rounds. */
  private static final int MAX_ROUNDS = 64;

  private final DriverConfig config;
  private final ReplyBatch replies;
  private final RaftMeter meter;
  private final LagDetector lag;

  private List<Read> waiting = new ArrayList<>();
  private final ArrayDeque<Round> rounds = new ArrayDeque<>();
  private final ArrayDeque<Confirmed> confirmed = new ArrayDeque<>();

  private long lastContext;
  private boolean probeWanted;

  /** Reads in all three stages. */
  private int unanswered;

  /**
   * A request for a view.
   *
   * @param deadlineNs on the raft loop's clock
   * @param timeoutError the reply after the deadline: it tells the caller's deadline from the
   *     server's timeout
   * @param waitsForApply false to skip the last stage, and get a view that may be too old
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
   * @param index 0 for reads that take any view
   * @param term of that leader
   */
  private record Confirmed(long index, long term, List<Read> reads) {

    /**
     * The index may have been announced but never committed, and the next leader's log may end
     * below it (R34). An entry of a later term follows everything committed in this one.
     */
    boolean isVisibleIn(View view) {
      return index <= view.appliedIndex() || term < view.appliedTerm();
    }
  }

  ReadQueue(DriverConfig config, ReplyBatch replies, RaftMeter meter, LagDetector lag) {
    this.config = config;
    // Contexts begin at random, so that a late answer to a read from before a restart fits none.
    this.lastContext = config.processEpoch() & (Long.MAX_VALUE >> 1);
    this.replies = replies;
    this.meter = meter;
    this.lag = lag;
  }

  /** Adds the reads of a turn; those above the bound are refused. */
  void add(List<Read> arrived) {
    for (Read read : arrived) {
      if (unanswered < config.maxWaiting()) {
        unanswered++;
        waiting.add(read);
      } else {
        replies.fail(read.reply, BackPressure.Reason.READ_INDEX.exception());
      }
    }
  }

  /** Asks for a round even if no read waits. */
  void probe() {
    probeWanted = true;
  }

  /**
   * Begins a round if one is needed, unless reads wait for a recent one. A round without an answer
   * for 500 ms may be lost, and is followed by one with a context of its own (R13).
   */
  void begin(Raft raft, long nowNs) {
    boolean due =
        hasUnconfirmedReads()
            ? nowNs - rounds.getLast().beganNs >= RETRY_NS
            : probeWanted || !waiting.isEmpty();
    if (due && raft.readIndex(++lastContext) == null) {
      if (rounds.size() == MAX_ROUNDS) {
        waiting.addAll(rounds.remove().reads);
      }
      rounds.add(new Round(lastContext, nowNs, waiting));
      waiting = new ArrayList<>();
      probeWanted = false;
    }
  }

  private boolean hasUnconfirmedReads() {
    for (Round round : rounds) {
      if (!round.reads.isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /** Fails the reads sent to the previous leader; a late answer from it could be stale (R13). */
  void leaderChanged() {
    if (hasUnconfirmedReads()) {
      meter.failedRead();
    }
    probeWanted |= !rounds.isEmpty();
    rounds.forEach(lost -> fail(lost.reads, EtcdError.LEADER_CHANGED));
    rounds.clear();
  }

  /** Takes the answer of a term's leader to a round; ignores it if the round is not open. */
  void confirmed(ReadState answer, long term) {
    if (!isOpen(answer.context())) {
      meter.slowRead();
      return;
    }
    Round round;
    do {
      round = rounds.remove();
      if (round.context == answer.context() && !rounds.isEmpty() && !round.reads.isEmpty()) {
        meter.slowRead(); // it has been repeated
      }
      round.reads.removeIf(this::skipsApply);
      if (!round.reads.isEmpty()) {
        confirmed.add(new Confirmed(answer.index(), term, round.reads));
      }
    } while (round.context != answer.context());
    lag.leaderApplied(answer.index() - answer.leaderBacklog(), round.beganNs);
  }

  private boolean isOpen(long context) {
    for (Round round : rounds) {
      if (round.context == context) {
        return true;
      }
    }
    return false;
  }

  /** Puts a read in front of all others if any view will do for it. */
  private boolean skipsApply(Read read) {
    if (!read.waitsForApply) {
      confirmed.addFirst(new Confirmed(0, 0, new ArrayList<>(List.of(read))));
    }
    return !read.waitsForApply;
  }

  /** Answers the confirmed reads that a view is new enough for. */
  void resolve(View view) {
    for (Confirmed first = confirmed.peek();
        first != null && first.isVisibleIn(view);
        first = confirmed.peek()) {
      unanswered -= first.reads.size();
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
      meter.slowRead();
    }
    for (Confirmed each : confirmed) {
      expire(each.reads, nowNs);
    }
  }

  /**
   * Fails the expired reads of one list.
   *
   * @return whether one of them waited for as long as the server allows
   */
  private boolean expire(List<Read> reads, long nowNs) {
    boolean slow = false;
    for (Read read : reads) {
      slow |= read.isExpired(nowNs) && read.timeoutError == EtcdError.TIMEOUT;
    }
    reads.removeIf(
        read -> {
          boolean expired = read.isExpired(nowNs);
          if (expired) {
            unanswered--;
            replies.fail(read.reply, read.timeoutError.exception());
          }
          return expired;
        });
    return slow;
  }

  boolean isEmpty() {
    return unanswered == 0;
  }

  /** Fails all reads: the member stops. */
  void stop() {
    fail(waiting, EtcdError.STOPPED);
    rounds.forEach(round -> fail(round.reads, EtcdError.STOPPED));
    rounds.clear();
    confirmed.forEach(each -> fail(each.reads, EtcdError.STOPPED));
    confirmed.clear();
  }

  private void fail(List<Read> reads, EtcdError error) {
    unanswered -= reads.size();
    reads.forEach(read -> replies.fail(read.reply, error.exception()));
    reads.clear();
  }
}
