package io.mooring.client;

import io.mooring.client.internal.ClientLoop;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * An instance that this client keeps in the {@link Registry}. The client registers it again
 * automatically if its lease expires or its key is deleted, and applies any drain or weight
 * override that an operator sets.
 */
public final class Registration implements AutoCloseable {

  private final RegistrationManager manager;
  private final InstancePublisher publisher;
  private final String name;
  private final String id;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  Registration(RegistrationManager manager, InstancePublisher publisher, ServiceInstance instance) {
    this.manager = manager;
    this.publisher = publisher;
    this.name = instance.name();
    this.id = instance.id();
  }

  /**
   * Returns the instance as it was last stored, including the operator's drain and weight
   * overrides.
   */
  public ServiceInstance instance() {
    return publisher.published();
  }

  /**
   * Replaces the instance. Changes are applied in call order, and the future completes when this
   * change or a later one has been stored. While a newer process owns the ID, the change is only
   * recorded locally, and the future completes.
   *
   * <p>The client retries a change until it is stored, but the future does not wait that long. The
   * future fails with {@code OUTCOME_UNKNOWN} after the client's timeout, or as soon as the cluster
   * rejects the write, for example for lack of space. A rejection becomes the exception's cause.
   * The change is dropped only if the future fails with {@code INVALID_REQUEST}, because the
   * instance is too large, or with {@code CLOSED}.
   *
   * @throws IllegalArgumentException if the name or ID differs, or any text in the instance
   *     contains an unpaired surrogate
   */
  public CompletableFuture<Void> update(ServiceInstance instance) {
    if (!instance.name().equals(name) || !instance.id().equals(id)) {
      throw new IllegalArgumentException(
          "cannot change the name or ID of registration " + name + "/" + id);
    }
    ServiceInstance checked = RegistryFormat.checkStorable(instance);
    return manager.submitChange(stored -> publisher.update(this, checked, stored));
  }

  /**
   * Like {@link #update}, but changes only the status. An operator's drain takes precedence over
   * this status.
   */
  public CompletableFuture<Void> setStatus(ServiceInstance.Status status) {
    Objects.requireNonNull(status, "status");
    return manager.submitChange(stored -> publisher.setStatus(this, status, stored));
  }

  /**
   * Returns a future that completes when the registration or the client is closed. Nothing else
   * ends a registration. The future never fails.
   */
  public CompletableFuture<Void> ended() {
    return manager.endedWith(closed);
  }

  /**
   * Removes the instance from the registry. The future completes when that is done. It also
   * completes after the client's timeout or a rejection by the cluster, in which case the client
   * keeps retrying. The future never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    CompletableFuture<Void> removed = manager.deregister(this, publisher);
    closed.complete(null);
    return removed;
  }

  /** An alias for {@link #closeAsync}. */
  public CompletableFuture<Void> deregister() {
    return closeAsync();
  }

  /**
   * Calls {@link #closeAsync} and waits for it. Does not wait on an event loop or if the thread is
   * interrupted.
   */
  @Override
  public void close() {
    ClientLoop.awaitClosed(closeAsync());
  }
}
