package io.mooring.client.vertx.internal;

import io.mooring.client.MooringException;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the client's futures to Vert.x futures, unwrapping failures to the cause that the client
 * reported.
 */
public final class VertxFutures {
  private VertxFutures() {}

  /** Completes {@code target} on {@code executor}. */
  public static <T> void relay(
      CompletableFuture<T> source, Executor executor, Completable<T> target) {
    var _ =
        source.whenCompleteAsync(
            (result, failure) -> target.complete(result, failure == null ? null : cause(failure)),
            executor);
  }

  /** Returns a future that completes on the caller's context, and fails if {@code call} throws. */
  static <T> Future<T> onContext(Vertx vertx, Supplier<CompletableFuture<T>> call) {
    Promise<T> promise = Promise.promise();
    try {
      relay(call.get(), Runnable::run, promise);
    } catch (RuntimeException e) {
      promise.fail(e);
    }
    return Future.fromCompletionStage(
        promise.future().toCompletionStage(), vertx.getOrCreateContext());
  }

  static boolean isReason(@Nullable Throwable failure, MooringException.Reason reason) {
    return failure instanceof MooringException mooringFailure && mooringFailure.reason() == reason;
  }

  /** Unwraps the {@link CompletionException} that a dependent future adds. */
  public static Throwable cause(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }
}
