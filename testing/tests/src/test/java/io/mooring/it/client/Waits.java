package io.mooring.it.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.mooring.client.BlockingClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Waits with a bound that a loaded machine does not reach. */
final class Waits {

  static final Duration LIMIT = Duration.ofSeconds(60);

  private Waits() {}

  static <T> T get(CompletableFuture<T> future) {
    return BlockingClient.await(future.copy().orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS));
  }

  static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    T next = queue.poll(LIMIT.toSeconds(), TimeUnit.SECONDS);
    assertThat(next).as("the next call of the listener").isNotNull();
    return next;
  }

  static ConditionFactory eventually(String what) {
    return Awaitility.await(what)
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10));
  }

  static void until(Callable<Boolean> condition) {
    eventually("a condition").pollInSameThread().until(condition);
  }

  static MooringException assertFails(CompletableFuture<?> future, Reason reason) {
    return assertFails(() -> get(future), reason);
  }

  static MooringException assertFails(ThrowingCallable call, Reason reason) {
    MooringException error = catchThrowableOfType(MooringException.class, call);
    assertThat(error).as("the failure").isNotNull();
    assertThat(error.reason()).as("%s", error).isEqualTo(reason);
    return error;
  }
}
