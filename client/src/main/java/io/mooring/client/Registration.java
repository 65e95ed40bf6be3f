package io.mooring.client;

import io.mooring.client.internal.Loop;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * An instance that this client keeps in the {@link Registry}. It returns by itself when its lease
 * has expired or its key was deleted, and it follows the drain and the weight in its control key.
 */
public final class Registration implements AutoCloseable {

  private final Registrar registrar;
  private final Publication publication;
  private final String name;
  private final String id;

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
   * this one or a later one is stored. After the client's timeout it fails with {@code
   * OUTCOME_UNKNOWN}, and the client goes on trying. After any other failure the instance stays as
   * it was.
   *
   * @throws IllegalArgumentException if the name or the id differs, or a text has an unpaired
   *     surrogate
   */
  public CompletableFuture<Void> update(ServiceInstance instance) {
    if (!instance.name().equals(name) || !instance.id().equals(id)) {
      throw new IllegalArgumentException(
          "the registration of " + name + "/" + id + " cannot be updated to " + instance);
    }
    ServiceInstance checked = RegistryFormat.checkStorable(instance);
    return change(old -> checked);
  }

  /** Changes the status alone, as {@link #update} does. An operator's drain overrides it. */
  public CompletableFuture<Void> setStatus(ServiceInstance.Status status) {
    Objects.requireNonNull(status, "status");
    return change(old -> old.toBuilder().status(status).build());
  }

  /**
   * Takes the instance out of the registry. The future completes when that is done, or after the
   * client's timeout, in which case the client goes on trying. It never fails.
   */
  public CompletableFuture<Void> deregister() {
    return registrar.deregister(this, publication);
  }

  /** Waits for {@link #deregister}. On an event loop or when interrupted, it only begins it. */
  @Override
  public void close() {
    Loop.awaitClosed(deregister());
  }

  private CompletableFuture<Void> change(UnaryOperator<ServiceInstance> change) {
    return registrar.change(this, publication, change);
  }
}
