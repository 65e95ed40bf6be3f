package io.mooring.eventloop;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The promise of a {@link Loop}. Any thread may complete it, but its future completes in a task of
 * the loop, so the listeners that the loop adds run in the order in which it added them.
 *
 * <p>A promise of Vert.x alone does not keep that order. When another thread completes it between
 * two calls of {@code onSuccess}, the first listener is queued and the second runs at once.
 */
public final class LoopPromise<T> implements Promise<T> {

  private final Loop loop;
  private final Promise<T> inner;
  private final AtomicBoolean completed = new AtomicBoolean();

  /** Creates a promise whose future calls its listeners on a loop. */
  public LoopPromise(Loop loop) {
    this(loop, Promise.promise());
  }

  /** Wraps the promise of the loop's Vert.x context. */
  LoopPromise(Loop loop, Promise<T> inner) {
    this.loop = loop;
    this.inner = inner;
  }

  @Override
  public boolean tryComplete(@Nullable T result) {
    return complete(() -> inner.complete(result));
  }

  @Override
  public boolean tryFail(Throwable cause) {
    return complete(() -> inner.fail(cause));
  }

  @Override
  public Future<T> future() {
    return inner.future();
  }

  private boolean complete(Runnable completion) {
    if (!completed.compareAndSet(false, true)) {
      return false;
    }
    if (loop.isCurrent()) {
      completion.run();
    } else {
      loop.execute(completion);
    }
    return true;
  }
}
