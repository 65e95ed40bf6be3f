package io.mooring.eventloop;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects replies and completes them in one task per loop, avoiding a wakeup for each reply.
 * Confined to the thread that fills it, and reusable after {@link #flush}.
 */
public final class ReplyBatch {

  /** Ordered, because a {@link Strand} may run its task at once, and simulations must repeat. */
  private final Map<Loop, List<Runnable>> byLoop = new LinkedHashMap<>();

  public <T> void succeed(Reply<T> reply, @Nullable T value) {
    add(reply.loop(), () -> reply.promise().tryComplete(value));
  }

  public void fail(Reply<?> reply, Throwable cause) {
    add(reply.loop(), () -> reply.promise().tryFail(cause));
  }

  /** Completes all collected replies, with one task per loop. */
  public void flush() {
    for (Map.Entry<Loop, List<Runnable>> entry : byLoop.entrySet()) {
      List<Runnable> completions = entry.getValue();
      entry.getKey().execute(() -> completions.forEach(Runnable::run));
    }
    byLoop.clear();
  }

  private void add(Loop loop, Runnable completion) {
    byLoop.computeIfAbsent(loop, l -> new ArrayList<>()).add(completion);
  }
}
