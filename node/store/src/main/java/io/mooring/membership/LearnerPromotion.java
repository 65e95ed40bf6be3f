package io.mooring.membership;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.raft.Consensus;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests promotion for a learner that joined automatically, once it has kept up with the leader
 * for ten election timeouts (R33).
 *
 * <p>A linearizable read completes when this member has <em>applied</em> everything that the leader
 * had committed. The learner is therefore keeping up as long as successive reads complete quickly.
 * The leader cannot determine this itself, because it sees only what the learner has written to its
 * log. Confined to one loop.
 */
public final class LearnerPromotion {

  private static final Logger LOG = LoggerFactory.getLogger(LearnerPromotion.class);

  // Durations in election timeouts.
  private static final int KEEP_UP_TIMEOUTS = 10;
  private static final int MAX_LAG_TIMEOUTS = 3;

  private static final int READS_PER_TIMEOUT = 4;

  private final Loop loop;
  private final long memberId;
  private final Consensus consensus;
  private final LongFunction<Future<JoinResponse>> requestPromotion;
  private final long electionTimeoutNs;
  private final Promise<Void> promoted;

  /** When the last successful read began. */
  private long caughtUpNs;

  private long keepingUpSinceNs;
  private String lastRejection = "";

  /**
   * Creates the task for a learner.
   *
   * @param requestPromotion sends the promotion request to the member with the given ID; its future
   *     completes on the loop
   */
  public LearnerPromotion(
      Loop loop,
      long memberId,
      Consensus consensus,
      LongFunction<Future<JoinResponse>> requestPromotion,
      long electionTimeoutNs) {
    this.loop = loop;
    this.memberId = memberId;
    this.consensus = consensus;
    this.requestPromotion = requestPromotion;
    this.electionTimeoutNs = electionTimeoutNs;
    this.promoted = loop.promise();
  }

  /**
   * Starts the task. Call once, from any thread.
   *
   * @return a future that completes when this member is a voter, and fails if its consensus stops
   */
  public Future<Void> start() {
    loop.execute(() -> {
      LOG.info(
          "this member is a learner; it will request promotion once it has caught up with the"
              + " leader");
      keepingUpSinceNs = loop.nowNs();
      // The learner may be far behind, so the time before its first successful read counts as
      // lag.
      caughtUpNs = keepingUpSinceNs - MAX_LAG_TIMEOUTS * electionTimeoutNs;
      read();
    });
    return promoted.future();
  }

  private void read() {
    long beganNs = loop.nowNs();
    consensus
        .linearizable(loop, beganNs + electionTimeoutNs)
        .onComplete(view -> onRead(view, beganNs));
  }

  private void onRead(AsyncResult<View> read, long beganNs) {
    if (read.cause() instanceof EtcdException rejected && rejected.error() == EtcdError.STOPPED) {
      promoted.fail(rejected);
    } else if (consensus.view().members().voters().contains(memberId)) {
      promoted.complete();
    } else if (read.succeeded() && hasKeptUp(beganNs)) {
      requestPromotion.apply(consensus.status().leaderId()).onComplete(this::onResponse);
    } else {
      readLater();
    }
  }

  private boolean hasKeptUp(long readBeganNs) {
    long nowNs = loop.nowNs();
    if (nowNs - caughtUpNs > MAX_LAG_TIMEOUTS * electionTimeoutNs) {
      keepingUpSinceNs = nowNs;
    }
    caughtUpNs = readBeganNs;
    return nowNs - keepingUpSinceNs >= KEEP_UP_TIMEOUTS * electionTimeoutNs;
  }

  private void onResponse(AsyncResult<JoinResponse> response) {
    String reason =
        response.succeeded()
            ? response.result().getFailureReason()
            : String.valueOf(response.cause().getMessage());
    if (!reason.isEmpty() && !reason.equals(lastRejection)) {
      LOG.warn("this member has not been promoted yet: {}", reason);
    }
    lastRejection = reason;
    readLater();
  }

  private void readLater() {
    loop.timer(electionTimeoutNs / READS_PER_TIMEOUT, this::read);
  }
}
