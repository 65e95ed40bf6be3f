package io.mooring.eventloop;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A promise bound to a {@link Loop}. Any thread may complete it, but its future always completes on
 * the loop, so listeners added from the loop run in the order they were added.
 *
 * <p>A plain Vert.x promise does not guarantee that order. If another thread completes it between
 * two {@code onSuccess} calls, the first listener is queued and the second runs immediately.
 */
public final class LoopPromise<T> implements Promise<T> {

  private final Loop loop;
  private final Promise<T> inner;
  private final AtomicBoolean completed = new AtomicBoolean();

  /** Creates a promise whose listeners run on the given loop. */
  public LoopPromise(Loop loop) {
    this(loop, Promise.promise());
  }

  /** Wraps a promise from the loop's Vert.x context. */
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
