package io.mooring.eventloop;

import io.vertx.core.Promise;

/**
 * A promise paired with the loop of the caller that is waiting for it, so that {@link ReplyBatch}
 * can complete many of a loop's promises in a single task.
 *
 * @param loop the caller's loop
 * @param promise a promise created by that loop
 */
public record Reply<T>(Loop loop, Promise<T> promise) {

  /** Creates a reply for a caller on the given loop. */
  public static <T> Reply<T> on(Loop loop) {
    return new Reply<>(loop, loop.promise());
  }
}
