package io.mooring.eventloop;

import io.mooring.base.StartException;
import io.vertx.core.Future;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for futures on the thread that starts and stops a member, which is not an event loop. */
public final class Futures {

  /** Every step of a start or stop is shorter, except for the replay of the log and a sync. */
  private static final long LIMIT_SECONDS = 60;

  private Futures() {}

  /**
   * Waits for at most a minute.
   *
   * @param action what the future is the end of, for the error message
   * @throws RuntimeException the failure of the future
   * @throws StartException when the time is up
   */
  public static <T> T await(Future<T> future, String action) {
    return await(future, TimeUnit.SECONDS.toNanos(LIMIT_SECONDS), action);
  }

  /** Waits like {@link #await(Future, String)}, without a limit. */
  public static <T> T awaitWithoutLimit(Future<T> future, String action) {
    return await(future, Long.MAX_VALUE, action);
  }

  private static <T> T await(Future<T> future, long limitNs, String action) {
    try {
      return future.toCompletionStage().toCompletableFuture().get(limitNs, TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new StartException(action + ": " + e.getCause());
    } catch (TimeoutException e) {
      throw new StartException(action + ": timed out after " + LIMIT_SECONDS + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException(action + ": interrupted");
    }
  }
}
