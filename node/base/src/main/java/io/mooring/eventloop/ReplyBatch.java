package io.mooring.eventloop;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects the replies of one turn and completes them with one task per loop, instead of one
 * wake-up per reply. Confined to the thread that fills it; reusable after {@link #flush}.
 */
public final class ReplyBatch {

  private final IdentityHashMap<Loop, List<Runnable>> byLoop = new IdentityHashMap<>();

  /** Adds a success. */
  public <T> void succeed(Reply<T> reply, @Nullable T value) {
    add(reply.loop(), () -> reply.promise().tryComplete(value));
  }

  /** Adds a failure. */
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
