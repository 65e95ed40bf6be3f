package io.mooring.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.net.http.DirectConsensus;
import io.mooring.raft.FakeConsensus;
import io.mooring.raft.RaftStatus;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LearnerPromotionTest {

  private static final long ELECTION_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(1);

  private final SimScheduler scheduler = new SimScheduler(1);

  @ParameterizedTest(name = "behind from {0} to {1} ms, it asks at {2} ms")
  @CsvSource({
    "0, 0, 10000", // never behind
    "0, 2400, 12500", // not yet caught up at the start
    "4900, 6900, 10000", // a short lag is allowed
    "4900, 8900, 19000"
  })
  void aLearnerAsksToVoteWhenItHasKeptUpForTenTimeouts(
      long behindFromMs, long behindUntilMs, long expectedMs, @TempDir Path directory)
      throws IOException {
    Promise<Long> askedMs = Promise.promise();
    try (DirectConsensus store = new DirectConsensus(directory)) {
      LearnerPromotion promotion =
          new LearnerPromotion(
              scheduler.loop("learner"),
              7,
              new Learner(store.view(), behindFromMs, behindUntilMs),
              leader -> {
                askedMs.complete(nowMs());
                return Future.succeededFuture(JoinResponse.getDefaultInstance());
              },
              ELECTION_TIMEOUT_NS);
      var _ = promotion.start();
      scheduler.runUntil(askedMs.future()::isComplete, 1_000);
    }

    // It reads four times in each timeout.
    assertThat(askedMs.future().result()).isBetween(expectedMs, expectedMs + 250);
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(scheduler.nowNs());
  }

  /** A member whose linearizable reads fail while it is behind. */
  private final class Learner implements FakeConsensus {
    private final View view;
    private final long behindFromMs;
    private final long behindUntilMs;

    Learner(View view, long behindFromMs, long behindUntilMs) {
      this.view = view;
      this.behindFromMs = behindFromMs;
      this.behindUntilMs = behindUntilMs;
    }

    @Override
    public Future<View> linearizable(Loop loop, long deadlineNs) {
      return nowMs() >= behindFromMs && nowMs() < behindUntilMs
          ? Future.failedFuture(EtcdError.TIMEOUT.exception())
          : Future.succeededFuture(view);
    }

    @Override
    public View view() {
      return view;
    }

    @Override
    public RaftStatus status() {
      return new RaftStatus(2, 1, 0, 0, 0, 0);
    }

    @Override
    public boolean isBacklogged() {
      return false;
    }

    @Override
    public Future<Outcome> propose(Loop loop, Command command, long deadlineNs) {
      throw new AssertionError("a learner asks the leader, and proposes nothing");
    }
  }
}
