package io.mooring.eventloop;

import io.mooring.base.StartupException;
import io.vertx.core.Future;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Blocking waits for futures, for use on the thread that starts and stops a member, which is not an
 * event loop.
 */
public final class BlockingFutures {

  /**
   * The default timeout, which is longer than any startup or shutdown step except for Raft log
   * replay and syncing.
   */
  private static final long TIMEOUT_SECONDS = 60;

  private BlockingFutures() {}

  /**
   * Waits for up to a minute.
   *
   * @param action the operation being awaited, for the error message
   * @throws RuntimeException if the future fails
   * @throws StartupException if the wait times out
   */
  public static <T> T await(Future<T> future, String action) {
    return await(future, TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS), action);
  }

  /** Like {@link #await(Future, String)}, but without a timeout. */
  public static <T> T awaitWithoutTimeout(Future<T> future, String action) {
    return await(future, Long.MAX_VALUE, action);
  }

  private static <T> T await(Future<T> future, long timeoutNs, String action) {
    try {
      return future.toCompletionStage().toCompletableFuture().get(timeoutNs, TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new StartupException(action + ": " + e.getCause());
    } catch (TimeoutException e) {
      throw new StartupException(action + ": timed out after " + TIMEOUT_SECONDS + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException(action + ": interrupted");
    }
  }
}
