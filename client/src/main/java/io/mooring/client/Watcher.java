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
   * Returns a future that completes once a member has accepted the watch or, for a watch with a
   * listing, once the listener has processed the first listing. The watch sees every write that
   * starts after that.
   *
   * <p>The future fails if the watch ends first, or with {@code UNAVAILABLE} after the client's
   * timeout. After a timeout the watch keeps retrying, and this method may be called again.
   */
  public CompletableFuture<Void> ready() {
    return subscription.ready();
  }

  /**
   * Returns the revision up to which the listener has seen the range, or 0 before the watch has
   * started. To continue with another watch, start it at the next revision.
   */
  public long revision() {
    return subscription.revision();
  }

  /**
   * Returns a future that completes when the watch is closed. If the watch fails instead, the
   * future fails with the same error after {@link WatchListener#onError} has been called.
   */
  public CompletableFuture<Void> ended() {
    return subscription.ended();
  }

  /**
   * Ends the watch. The future completes when the last listener call has returned, so the listener
   * must not wait for it. The future never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    return subscription.closeAsync();
  }

  /** Ends the watch, without waiting. At most one more listener call may still be in progress. */
  @Override
  public void close() {
    subscription.close();
  }
}
