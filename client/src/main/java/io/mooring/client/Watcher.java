package io.mooring.client;

import io.mooring.client.internal.Subscription;
import java.util.concurrent.CompletableFuture;

/** A running watch. */
public final class Watcher implements AutoCloseable {

  private final Subscription subscription;

  Watcher(Subscription subscription) {
    this.subscription = subscription;
  }

  /**
   * Returns a future that completes once a member has accepted the watch, or the listener has
   * returned from the first listing. The watch sees every write that begins after that.
   *
   * <p>The future fails if the watch ends first, or with {@code UNAVAILABLE} after the client's
   * timeout. In the second case the watch keeps trying, and this method may be called again.
   */
  public CompletableFuture<Void> ready() {
    return subscription.ready();
  }

  /**
   * Returns the revision up to which the listener has seen the range, or 0 before the watch has
   * started. Another watch continues this one from the next revision.
   */
  public long revision() {
    return subscription.revision();
  }

  /**
   * Returns a future that completes when the watch is closed, and fails when it ends for a reason
   * of {@link WatchListener#onError}, after that call.
   */
  public CompletableFuture<Void> ended() {
    return subscription.ended();
  }

  /**
   * Ends the watch. The future completes when the last call of the listener has returned, so the
   * listener must not wait for it. It never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    return subscription.closeAsync();
  }

  /** Ends the watch, without waiting. At most one more call of the listener may be under way. */
  @Override
  public void close() {
    subscription.close();
  }
}
