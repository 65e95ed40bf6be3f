package io.mooring.bench.support;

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

/** Waits for servers. Whatever goes wrong is an {@link IOException}. Not on an event loop. */
public final class Waits {

  /** A question to a server. */
  @FunctionalInterface
  public interface Condition {
    boolean holds() throws IOException;
  }

  private Waits() {}

  /** Returns a result, or throws with the message of its failure. */
  public static <T> T await(Future<T> future, double seconds) throws IOException {
    try {
      return future.get((long) (seconds * 1e9), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    } catch (TimeoutException e) {
      throw new IOException("the server did not respond within " + Text.decimal(seconds) + " s", e);
    } catch (InterruptedException e) {
      throw new IOException("interrupted", e);
    }
  }

  public static CompletableFuture<Void> all(List<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }

  /** Polls a condition; the failure says what is wrong if it does not hold in time. */
  public static void until(Condition condition, double pollMs, long seconds, String failure)
      throws IOException {
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (!condition.holds()) {
      if (System.nanoTime() - deadlineNs >= 0) {
        throw new IOException(failure + " after " + seconds + " s");
      }
      LockSupport.parkNanos((long) (pollMs * 1e6));
    }
  }

  /** Returns a condition for further jobs, which holds for some seconds from now. */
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
