package io.mooring.eventloop;

import io.vertx.core.Promise;

/**
 * A promise together with the loop of the caller that waits for it, so that {@link ReplyBatch} can
 * complete many promises of one loop with a single task.
 *
 * @param loop loop of the caller
 * @param promise promise of that loop
 */
public record Reply<T>(Loop loop, Promise<T> promise) {

  /** Creates a reply for a caller on the given loop. */
  public static <T> Reply<T> on(Loop loop) {
    return new Reply<>(loop, loop.promise());
  }
}
