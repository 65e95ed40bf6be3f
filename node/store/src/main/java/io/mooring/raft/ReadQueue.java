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
import org.jspecify.annotations.Nullable;

/**
 * Linearizable reads that wait for their view, on the raft loop. They pass three stages:
 *
 * <pre>
 *   waiting    until the next round begins
 *   round      until the leader confirms it; one round at a time, shared by its reads
 *   confirmed  until the machine has applied the confirmed index
 * </pre>
 *
 * <p>A read that arrives during a round waits for the next one: the leader may have confirmed the
 * round before the read arrived.
 */
final class ReadQueue {

  /** After this time an unconfirmed round is repeated; as in etcd. */
  private static final long RETRY_NS = 500_000_000;

  private final DriverConfig config;
  private final ReplyBatch replies;
  private final RaftMeter meter;

  private List<Read> waiting = new ArrayList<>();
  private @Nullable Round round;
  private final ArrayDeque<Confirmed> confirmed = new ArrayDeque<>();

  private long lastContext;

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

  private record Confirmed(long index, List<Read> reads) {}

  ReadQueue(DriverConfig config, ReplyBatch replies, RaftMeter meter) {
    this.config = config;
    // Contexts begin at random, so that a late answer to a read from before a restart fits none.
    this.lastContext = config.processEpoch() & (Long.MAX_VALUE >> 1);
    this.replies = replies;
    this.meter = meter;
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

  /**
   * Begins a round if reads wait and no round is in progress. A round without an answer for 500 ms
   * was probably lost: its reads join the next one, which has a context of its own (R13).
   */
  void begin(Raft raft, long nowNs) {
    Round current = round;
    if (current != null && nowNs - current.beganNs >= RETRY_NS) {
      current.reads.addAll(waiting);
      waiting = current.reads;
      round = null;
    }
    if (round == null && !waiting.isEmpty() && raft.readIndex(++lastContext) == null) {
      round = new Round(lastContext, nowNs, waiting);
      waiting = new ArrayList<>();
    }
  }

  /** Fails the reads sent to the previous leader; a late answer from it could be stale (R13). */
  void leaderChanged() {
    Round lost = round;
    if (lost != null) {
      meter.failedRead();
      unanswered -= lost.reads.size();
      lost.reads.forEach(read -> replies.fail(read.reply, EtcdError.LEADER_CHANGED.exception()));
      round = null;
    }
  }

  /** Takes the leader's answer to a round; one to an earlier round is ignored. */
  void confirmed(ReadState answer) {
    Round current = round;
    if (current != null && current.context == answer.context()) {
      current.reads.removeIf(this::skipsApply);
      confirmed.add(new Confirmed(answer.index(), current.reads));
      round = null;
    } else {
      meter.slowRead();
    }
  }

  /** Puts a read in front of all others if any view will do for it. */
  private boolean skipsApply(Read read) {
    if (!read.waitsForApply) {
      confirmed.addFirst(new Confirmed(0, new ArrayList<>(List.of(read))));
    }
    return !read.waitsForApply;
  }

  /** Answers the confirmed reads that a view is new enough for. */
  void resolve(View view) {
    for (Confirmed first = confirmed.peek();
        first != null && first.index <= view.appliedIndex();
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
    if (round != null) {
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
    return waiting.isEmpty() && round == null && confirmed.isEmpty();
  }

  /** Fails all reads: the member stops. */
  void stop() {
    stop(waiting);
    if (round != null) {
      stop(round.reads);
      round = null;
    }
    confirmed.forEach(each -> stop(each.reads));
    confirmed.clear();
  }

  private void stop(List<Read> reads) {
    unanswered -= reads.size();
    reads.forEach(read -> replies.fail(read.reply, EtcdError.STOPPED.exception()));
    reads.clear();
  }
}
