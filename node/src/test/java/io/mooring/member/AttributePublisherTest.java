package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.internalpb.Command;
import io.mooring.base.StartupException;
import io.mooring.machine.Outcome;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AttributePublisherTest {

  private final SimScheduler clock = new SimScheduler(1);
  private Future<Outcome> answer = Future.succeededFuture(Outcome.done(1));
  private int attempts;

  private Future<Void> publishFor(long ms) {
    Future<Void> published =
        AttributePublisher.propose(
            clock.loop("caller"),
            (loop, command, deadlineNs) -> {
              attempts++;
              return answer;
            },
            Command.getDefaultInstance());
    clock.advance(TimeUnit.MILLISECONDS.toNanos(ms));
    return published;
  }

  @Test
  void aRefusedProposalIsRepeatedAfterAPauseUntilItSucceeds() {
    answer = Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
    Future<Void> published = publishFor(900);
    assertThat(attempts).as("at once, and then every 200 ms").isEqualTo(5);
    assertThat(published.isComplete()).isFalse();

    answer = Future.succeededFuture(Outcome.done(1));
    clock.advance(TimeUnit.SECONDS.toNanos(10));
    assertThat(published.succeeded()).isTrue();
    assertThat(attempts).isEqualTo(6);
  }

  @Test
  void aStopEndsTheAttempts() {
    answer = Future.failedFuture(EtcdError.STOPPED.exception());
    assertThat(publishFor(900).cause()).hasMessage(EtcdError.STOPPED.text());
    assertThat(attempts).isOne();
  }

  @Test
  void aRefusalOfTheStateMachineFailsTheStart() {
    answer = Future.succeededFuture(Outcome.rejected(1, EtcdError.MEMBER_NOT_FOUND));
    assertThat(publishFor(900).cause())
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(EtcdError.MEMBER_NOT_FOUND.text());
    assertThat(attempts).isOne();
  }
}
