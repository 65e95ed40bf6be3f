package io.mooring.client;

/**
 * Receives the events of a watch: each once, in order, and one call at a time.
 *
 * <p>It may block. The watch then stops when its buffer is full, and resumes from history when the
 * listener has caught up. What it throws is logged, and the watch goes on with the next update.
 */
@FunctionalInterface
public interface WatchListener {

  /** Receives the next events. */
  void onUpdate(WatchUpdate update);

  /**
   * Receives the reason why the watch has ended, after its last update: {@code COMPACTED}, also for
   * a restored store, {@code LIMIT_EXCEEDED} for a revision above {@link
   * ClientBuilder#maxResponseBytes}, {@code INVALID_REQUEST}, {@code PERMISSION_DENIED}, {@code
   * UNAUTHENTICATED}, or {@code CLOSED} with the client. An unreachable cluster ends no watch. Not
   * called after {@link Watcher#close}. By default it logs the reason.
   */
  default void onError(MooringException error) {
    System.getLogger(WatchListener.class.getName())
        .log(
            error.reason() == MooringException.Reason.CLOSED
                ? System.Logger.Level.DEBUG
                : System.Logger.Level.ERROR,
            "a watch failed and has stopped",
            error);
  }
}
