package io.mooring.dialect;

import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.control.Ownership;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.VertxLoop;
import io.mooring.health.ProbePolicy;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What one dialect does to instances, under the rule of {@link Ownership}. Each call checks the
 * requester's permission. A write completes when this member's catalogue has it, so the next read
 * on this member shows it. Confined to a client loop.
 */
public final class InstanceAccess {

  private final String door;
  private final VertxLoop loop;
  private final Catalogue catalogue;
  private final ProbePolicy policy;
  private final InstanceRegistrar registrar;
  private final StoreAccess store;

  InstanceAccess(
      String door,
      VertxLoop loop,
      RegistryAccess.Shared member,
      InstanceRegistrar registrar,
      StoreAccess store) {
    this.door = door;
    this.loop = loop;
    this.catalogue = member.catalogue();
    this.policy = member.policy();
    this.registrar = registrar;
    this.store = store;
  }

  /** Fails unless the requester may write an instance, whether or not it exists. */
  public Future<?> requireWrite(Requester requester, InstanceName name) {
    return registrar.requireWrite(requester, name);
  }

  /** Fails unless the requester may write an instance, and the member may run these checks. */
  public Future<?> admit(Requester requester, InstanceName name, List<HealthCheck> checks) {
    return requireWrite(requester, name).compose(allowed -> policy.admit(loop.context(), checks));
  }

  /**
   * Adds or replaces an instance.
   *
   * @param checks those that the registration brings, unless they are {@linkplain #admit admitted}
   */
  public Future<Void> register(
      Requester requester,
      InstanceName name,
      List<HealthCheck> checks,
      InstanceRegistrar.Registration registration) {
    return admit(requester, name, checks)
        .compose(admitted -> registrar.register(requester, name, door, registration))
        .compose(this::published);
  }

  /**
   * Changes or removes an instance of this dialect. A removal also revokes the instance's {@link
   * Draft#ownLease own lease}.
   *
   * @return false if there is no such instance
   */
  public Future<Boolean> update(
      Requester requester, InstanceName name, InstanceRegistrar.Update update) {
    AtomicLong unusedLease = new AtomicLong();
    InstanceRegistrar.Update observed =
        own -> {
          long leaseId = own.leaseId();
          Draft wanted = update.apply(own);
          unusedLease.set(wanted == null ? leaseId : 0);
          return wanted;
        };
    return registrar
        .update(requester, name, door, observed)
        .compose(
            existed ->
                existed && unusedLease.get() != 0
                    ? store.release(requester, unusedLease.get()).map(true)
                    : Future.succeededFuture(existed))
        .compose(this::published);
  }

  /** Removes an instance of any protocol, and returns false if there is none. */
  public Future<Boolean> deregister(Requester requester, InstanceName name) {
    return registrar.deregister(requester, name, door).compose(this::published);
  }

  /** Renews the lease of an instance, and returns false if it has expired. */
  public Future<Boolean> renewLease(Requester requester, long leaseId) {
    return registrar.renewLease(requester, leaseId);
  }

  /** Renews a TTL check and sets its status; returns false if there is no such check. */
  public Future<Boolean> renewCheck(
      Requester requester,
      InstanceName name,
      String checkId,
      HealthCheck.State state,
      String reason) {
    Instance known = catalogue.view().instance(name);
    return registrar
        .renewCheck(requester, name, known, checkId, state, reason)
        .compose(this::published);
  }

  private <T> Future<T> published(T result) {
    return catalogue.current(loop).map(view -> result);
  }
}
