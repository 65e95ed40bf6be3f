package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.Backoff;
import io.mooring.client.internal.Transport;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A serial executor for one recipe, such as a lock or a registration. Responses, watch events and
 * timers all arrive as steps, which run in order and one at a time, so the recipe's state needs no
 * lock. Steps must not block or run application code.
 */
final class StepExecutor {

  private static final System.Logger LOG = System.getLogger(StepExecutor.class.getPackageName());

  /** The backoff resets after this long without a retry. Must exceed the longest backoff delay. */
  private static final long BACKOFF_RESET_NS = TimeUnit.SECONDS.toNanos(5);

  private final Transport transport;
  private final Executor mailbox;
  private int retries;
  private long lastRetryNs;

  StepExecutor(Transport transport) {
    this.transport = transport;
    this.mailbox = transport.newMailbox();
  }

  /**
   * Returns whether a call got no response or hit a client-side limit. Such a call should be
   * retried if that is safe.
   */
  static boolean isTransient(MooringException error) {
    return error.reason() == Reason.UNAVAILABLE
        || error.reason() == Reason.OUTCOME_UNKNOWN
        || error.reason() == Reason.LIMIT_EXCEEDED;
  }

  static void warn(String what, Exception cause) {
    warn(what + ": " + cause.getMessage());
  }

  /** Logs one line, replacing control characters because keys are untrusted. */
  static void warn(String line) {
    LOG.log(System.Logger.Level.WARNING, line.replaceAll("\\p{Cntrl}", "?"));
  }

  void run(Runnable step) {
    mailbox.execute(step);
  }

  /** Runs {@code onResult} or {@code onError} as a step when a future completes. */
  <T extends @Nullable Object> void then(
      CompletableFuture<T> future, Consumer<T> onResult, Consumer<MooringException> onError) {
    var _ =
        future.whenComplete((result, error) ->
            run(() -> {
              if (error == null) {
                onResult.accept(result);
              } else if (Transport.unwrap(error) instanceof MooringException failure) {
                onError.accept(failure);
              } else {
                onError.accept(new MooringException(Reason.REFUSED, "" + error, error));
              }
            }));
  }

  /**
   * Runs a step after a delay. If {@code unless} completes first, the timer is canceled
   * immediately.
   */
  void after(long delayNs, CompletableFuture<?> unless, Runnable step) {
    CompletableFuture<Boolean> due =
        new CompletableFuture<Boolean>().completeOnTimeout(true, delayNs, TimeUnit.NANOSECONDS);
    var _ = unless.whenComplete((result, error) -> due.complete(false));
    var _ =
        due.thenAccept(isDue -> {
          if (isDue) {
            run(step);
          }
        });
  }

  /** Runs a step after a backoff that grows with consecutive retries. */
  void retry(Runnable step) {
    long nowNs = System.nanoTime();
    retries =
        retries == 0 || nowNs - lastRetryNs > BACKOFF_RESET_NS ? 1 : Math.min(retries + 1, 100);
    lastRetryNs = nowNs;
    after(Backoff.delayNs(retries), new CompletableFuture<>(), step);
  }

  /**
   * Returns the future through which the application receives a resource that it must close.
   *
   * @param abandon runs, possibly twice, if the application cancels or completes the future before
   *     the result is delivered
   */
  <T> CompletableFuture<T> toCallerFuture(CompletableFuture<T> source, Runnable abandon) {
    CompletableFuture<T> callerFuture = new CompletableFuture<>();
    var _ =
        source.whenComplete((result, error) ->
            transport
                .newMailbox()
                .execute(() -> {
                  if (error != null) {
                    callerFuture.completeExceptionally(Transport.unwrap(error));
                  } else if (!callerFuture.complete(result)) {
                    abandon.run();
                  }
                }));
    var _ =
        callerFuture.whenComplete((result, error) -> {
          if (!source.isDone()) {
            abandon.run();
          }
        });
    return callerFuture;
  }

  /** Starts a watch whose updates and error are delivered as steps. Must be called from a step. */
  StepWatch watch(
      MooringClient client,
      Watch watch,
      Consumer<WatchUpdate> onUpdate,
      Consumer<MooringException> onError) {
    return new StepWatch(client, watch, onUpdate, onError);
  }

  /** A watch that delivers no more steps after the step that closes it. */
  final class StepWatch implements WatchListener {
    private final Consumer<WatchUpdate> onUpdate;
    private final Consumer<MooringException> onError;
    private final Watcher watcher;
    private boolean closed;

    private StepWatch(
        MooringClient client,
        Watch watch,
        Consumer<WatchUpdate> onUpdate,
        Consumer<MooringException> onError) {
      this.onUpdate = onUpdate;
      this.onError = onError;
      this.watcher = client.watch(watch, this);
    }

    @Override
    public void onUpdate(WatchUpdate update) {
      runIfOpen(() -> onUpdate.accept(update));
    }

    @Override
    public void onError(MooringException error) {
      runIfOpen(() -> onError.accept(error));
    }

    private void runIfOpen(Runnable step) {
      run(() -> {
        if (!closed) {
          step.run();
        }
      });
    }

    /** Runs a step if no member has accepted the watch within the client's timeout. */
    void onStartTimeout(Runnable step) {
      then(
          watcher.ready(),
          started -> {},
          error -> {
            if (!closed && error.reason() == Reason.UNAVAILABLE) {
              step.run();
            }
          });
    }

    void close() {
      closed = true;
      watcher.close();
    }
  }
}
