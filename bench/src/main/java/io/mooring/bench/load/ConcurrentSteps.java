package io.mooring.bench.load;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/**
 * Runs numbered asynchronous steps with bounded concurrency. Each unit of concurrency is a
 * <i>lane</i>, which starts a new step when its previous one completes.
 */
final class ConcurrentSteps {

  private final IntPredicate shouldContinue;
  private final IntFunction<CompletionStage<?>> step;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private int started;
  private int running;

  /**
   * Creates the steps without starting them. The predicate tests whether to run the step with a
   * given number, and {@code step} starts it.
   */
  ConcurrentSteps(IntPredicate shouldContinue, IntFunction<CompletionStage<?>> step) {
    this.shouldContinue = shouldContinue;
    this.step = step;
  }

  /**
   * Starts the lanes on {@code loop}, which must be the event loop on which the steps complete. The
   * future fails as soon as any step does.
   */
  CompletableFuture<Void> start(int lanes, Executor loop) {
    running = lanes;
    for (int i = 0; i < lanes; i++) {
      loop.execute(this::next);
    }
    return done;
  }

  /** Returns the number of steps started. Must be called on the event loop. */
  int started() {
    return started;
  }

  private void next() {
    if (!done.isDone() && shouldContinue.test(started)) {
      var unused =
          step.apply(started++)
              .thenRun(this::next)
              .handle((end, failure) -> failure != null && done.completeExceptionally(failure));
    } else if (--running == 0) {
      done.complete(null);
    }
  }
}
