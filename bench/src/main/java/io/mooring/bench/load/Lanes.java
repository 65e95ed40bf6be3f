package io.mooring.bench.load;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/** Takes numbered steps in lanes, each of which begins its next when its last has ended. */
final class Lanes {

  private final IntPredicate more;
  private final IntFunction<CompletionStage<?>> step;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private int started;
  private int running;

  /** Takes whether there is a step with a number, and what begins it. */
  Lanes(IntPredicate more, IntFunction<CompletionStage<?>> step) {
    this.more = more;
    this.step = step;
  }

  /** Starts on the event loop on which the steps end. Fails with the first step that does. */
  CompletableFuture<Void> start(int lanes, Executor loop) {
    running = lanes;
    for (int i = 0; i < lanes; i++) {
      loop.execute(this::next);
    }
    return done;
  }

  /** Returns how many steps have begun. On that loop. */
  int started() {
    return started;
  }

  private void next() {
    if (!done.isDone() && more.test(started)) {
      var unused =
          step.apply(started++)
              .thenRun(this::next)
              .handle((end, failure) -> failure != null && done.completeExceptionally(failure));
    } else if (--running == 0) {
      done.complete(null);
    }
  }
}
