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

  /** Ends the watch, without waiting. At most one more call of the listener may be under way. */
  @Override
  public void close() {
    subscription.close();
  }
}
