package io.mooring.client;

import io.mooring.client.internal.Loop;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * An instance that this client keeps in the {@link Registry}. It returns by itself when its lease
 * has expired or its key was deleted, and it follows the drain and the weight in its control key.
 */
public final class Registration implements AutoCloseable {

  private final Registrar registrar;
  private final Publication publication;
  private final String name;
  private final String id;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  Registration(Registrar registrar, Publication publication, ServiceInstance instance) {
    this.registrar = registrar;
    this.publication = publication;
    this.name = instance.name();
    this.id = instance.id();
  }

  /** Returns the instance as it was last stored, with the operator's drain and weight. */
  public ServiceInstance instance() {
    return publication.published();
  }

  /**
   * Replaces the instance. Changes apply in the order of the calls, and the future completes when
   * this one or a later one is stored. While a newer process has the id, the change is only
   * remembered, and the future completes.
   *
   * <p>The client repeats a change until it is stored. The future does not wait that long: it fails
   * with {@code OUTCOME_UNKNOWN} after the client's timeout, or as soon as the cluster refuses, as
   * for lack of space; the refusal is then its cause. Only with {@code INVALID_REQUEST}, for an
   * instance that is too large, and with {@code CLOSED} is the change dropped.
   *
   * @throws IllegalArgumentException if the name or the id differs, or a text has an unpaired
   *     surrogate
   */
  public CompletableFuture<Void> update(ServiceInstance instance) {
    if (!instance.name().equals(name) || !instance.id().equals(id)) {
      throw new IllegalArgumentException(
          "cannot change the name or ID of registration " + name + "/" + id);
    }
    ServiceInstance checked = RegistryFormat.checkStorable(instance);
    return registrar.change(stored -> publication.update(this, checked, stored));
  }

  /** Changes the status alone, as {@link #update} does. An operator's drain overrides it. */
  public CompletableFuture<Void> setStatus(ServiceInstance.Status status) {
    Objects.requireNonNull(status, "status");
    return registrar.change(stored -> publication.setStatus(this, status, stored));
  }

  /**
   * Returns a future that completes when the registration or the client is closed. Nothing else
   * ends a registration. It never fails.
   */
  public CompletableFuture<Void> ended() {
    return registrar.endedWith(closed);
  }

  /**
   * Takes the instance out of the registry. The future completes when that is done, or else after
   * the client's timeout or a refusal, in which case the client goes on trying. It never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    CompletableFuture<Void> removed = registrar.deregister(this, publication);
    closed.complete(null);
    return removed;
  }

  /** Another name for {@link #closeAsync}. */
  public CompletableFuture<Void> deregister() {
    return closeAsync();
  }

  /** Waits for {@link #closeAsync}. On an event loop or when interrupted, it only begins it. */
  @Override
  public void close() {
    Loop.awaitClosed(closeAsync());
  }
}
