package io.mooring.loadclient;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;

/**
 * Helpers for waiting on servers, which report every failure as an {@link IOException}. The
 * blocking ones must not be called on an event loop.
 */
public final class Waits {

  /** A condition that is checked by querying a server. */
  @FunctionalInterface
  public interface Condition {
    boolean holds() throws IOException;
  }

  private Waits() {}

  /**
   * Waits for a future's result. If the future fails, the exception has the message of its cause.
   */
  public static <T> T await(Future<T> future, double timeoutSeconds) throws IOException {
    try {
      return future.get((long) (timeoutSeconds * 1e9), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    } catch (TimeoutException e) {
      throw new IOException(
          "the server did not respond within " + Math.round(timeoutSeconds) + " s", e);
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
  }

  public static CompletableFuture<Void> all(List<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }

  /** Polls until a condition holds. On timeout, throws with {@code failure} in the message. */
  public static void until(Condition condition, double pollMs, long timeoutSeconds, String failure)
      throws IOException {
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds);
    while (!condition.holds()) {
      if (System.nanoTime() - deadlineNs >= 0) {
        throw new IOException(failure + " after " + timeoutSeconds + " s");
      }
      LockSupport.parkNanos((long) (pollMs * 1e6));
    }
  }

  /** Returns a predicate that ignores its argument and is true for {@code seconds} from now. */
  public static IntPredicate during(double seconds) {
    long endNs = System.nanoTime() + (long) (seconds * 1e9);
    return job -> System.nanoTime() - endNs < 0;
  }

  public static void pause(long ms) throws IOException {
    try {
      TimeUnit.MILLISECONDS.sleep(ms);
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
  }
}
