package io.mooring.client;

/**
 * Receives a watch's events exactly once, in order, and one call at a time.
 *
 * <p>A listener may block. The watch then pauses when its buffer is full, and resumes from history
 * once the listener has caught up. If the listener throws, the exception is logged and the watch
 * continues with the next update.
 *
 * <p>The buffer holds 4 MiB of events for one listener, and 32 MiB for all of a client's listeners.
 *
 * <p>An idle watch advances its revision every 5 s, so that compaction does not cancel it. With
 * etcd before 3.4.31 or 3.5.13, or behind {@code etcd grpc-proxy}, this happens only every 10
 * minutes by default.
 */
@FunctionalInterface
public interface WatchListener {

  /** Receives the next batch of events. */
  void onUpdate(WatchUpdate update);

  /**
   * Called after the last update with the reason why the watch has ended. The default
   * implementation logs it. The reason is one of:
   *
   * <ul>
   *   <li>{@code COMPACTED}, which also covers a restored store
   *   <li>{@code LIMIT_EXCEEDED}, if the events of one revision exceed {@link
   *       ClientBuilder#maxResponseBytes}
   *   <li>{@code INVALID_REQUEST}, {@code PERMISSION_DENIED} or {@code UNAUTHENTICATED}
   *   <li>{@code CLOSED}, if the client was closed
   * </ul>
   *
   * <p>An unreachable cluster never ends a watch. This method is not called after {@link
   * Watcher#close}.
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
