package io.mooring.loadclient;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/**
 * Runs numbered asynchronous steps with bounded concurrency. Each unit of concurrency is a
 * <i>lane</i>, which starts a new step when its previous one completes.
 */
public final class ConcurrentSteps {

  private final IntPredicate shouldContinue;
  private final IntFunction<CompletionStage<?>> step;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private int startedCount;
  private int activeLanes;

  /**
   * Creates the steps without starting them. The predicate tests whether to run the step with a
   * given number, and {@code step} starts it.
   */
  public ConcurrentSteps(IntPredicate shouldContinue, IntFunction<CompletionStage<?>> step) {
    this.shouldContinue = shouldContinue;
    this.step = step;
  }

  /**
   * Starts the lanes on {@code loop}, which must be the event loop on which the steps complete. The
   * future fails as soon as any step does.
   */
  public CompletableFuture<Void> start(int lanes, Executor loop) {
    activeLanes = lanes;
    for (int i = 0; i < lanes; i++) {
      loop.execute(this::startNextStep);
    }
    return done;
  }

  /** Returns the number of steps started. Must be called on the event loop. */
  public int startedCount() {
    return startedCount;
  }

  private void startNextStep() {
    if (!done.isDone() && shouldContinue.test(startedCount)) {
      var _ =
          step.apply(startedCount++)
              .thenRun(this::startNextStep)
              .handle((end, failure) -> failure != null && done.completeExceptionally(failure));
    } else if (--activeLanes == 0) {
      done.complete(null);
    }
  }
}
