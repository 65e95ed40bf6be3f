package io.mooring.dialect;

import io.mooring.api.error.EtcdError;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.control.InstanceOwnership;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.control.OverrideWriter;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.VertxLoop;
import io.mooring.health.ProbePolicy;
import io.mooring.raft.Availability;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;

/**
 * The instance operations of one compatibility API, subject to {@link InstanceOwnership}. Every
 * call checks the requester's permission. A write completes only once this member's catalog
 * reflects it and everything acknowledged before it, so the next read on this member sees them.
 * Confined to a client event loop.
 */
public final class InstanceAccess {

  private final String apiName;
  private final Set<String> dialects;
  private final VertxLoop loop;
  private final Catalogue catalogue;
  private final ProbePolicy policy;
  private final InstanceRegistrar registrar;
  private final OverrideWriter overrideWriter;

  private final BooleanSupplier rejectsWrites;

  InstanceAccess(
      String apiName, VertxLoop loop, RegistryAccess.Shared member, InstanceRegistrar registrar) {
    this.apiName = apiName;
    this.dialects = member.undrainers().keySet();
    this.loop = loop;
    this.catalogue = member.catalogue();
    this.policy = member.policy();
    this.registrar = registrar;
    this.overrideWriter = new OverrideWriter(registrar, member.undrainers());

    this.rejectsWrites = () -> Availability.rejectsWrites(member.consensus());
  }

  /**
   * Returns the name under which to find or register an instance, for an API with case-insensitive
   * service names. That API's clients treat all spellings as one service, so the other APIs must
   * also see only one service: a new instance adopts the spelling that a compatibility API already
   * uses. An existing instance keeps its key. If the requester may not write the other spelling,
   * the given name is returned unchanged.
   */
  public Future<InstanceName> resolve(Requester requester, InstanceName name) {
    InstanceName respelled = resolveSpelling(catalogue.view(), name);
    return respelled.equals(name)
        ? Future.succeededFuture(name)
        : requireWrite(requester.tentative(), respelled).map(respelled).otherwise(name);
  }

  private InstanceName resolveSpelling(CatalogueView view, InstanceName name) {
    if (view.spellings().size() == 0 && name.service().equals(name.service().toLowerCase())) {
      return name;
    }
    if (view.instance(name) != null) {
      return name;
    }
    InstanceName resolved = name;
    for (Service service : view.servicesIgnoringCase(name.service())) {
      InstanceName other = new InstanceName(service.fullName(), name.id());
      Instance instance = view.instance(other);
      if (instance != null && instance.origin().via().equals(apiName)) {
        return other;
      }
      if (instance == null
          && view.service(resolved.service()) == null
          && hasCompatibilityApiInstance(service)) {
        resolved = other;
      }
    }
    return resolved;
  }

  private boolean hasCompatibilityApiInstance(Service service) {
    for (Instance instance : service.allInstances()) {
      if (dialects.contains(instance.origin().via())) {
        return true;
      }
    }
    return false;
  }

  /** Fails unless the requester may write the instance, whether or not it exists. */
  public Future<?> requireWrite(Requester requester, InstanceName name) {
    return registrar.requireWrite(requester, name);
  }

  /**
   * Fails unless the requester may write the instance and the member is allowed to run these
   * checks.
   */
  public Future<?> admit(Requester requester, InstanceName name, List<HealthCheck> checks) {
    return requireWrite(requester, name)
        .compose(allowed -> policy.validateProbes(loop.context(), checks));
  }

  /**
   * Adds or replaces an instance.
   *
   * @param checks the checks in this registration that have not been {@linkplain #admit admitted}
   *     yet
   */
  public Future<Void> register(
      Requester requester,
      InstanceName name,
      List<HealthCheck> checks,
      InstanceRegistrar.Registration registration) {
    return requireLeader()
        .compose(hasLeader -> admit(requester, name, checks))
        .compose(admitted -> registrar.register(requester, name, apiName, registration));
  }

  /**
   * Modifies or removes an instance that was registered through this API.
   *
   * @return false if there is no such instance
   */
  public Future<Boolean> update(
      Requester requester, InstanceName name, InstanceRegistrar.Update update) {
    return requireLeader()
        .compose(hasLeader -> registrar.update(requester, name, apiName, update))
        .compose(this::awaitCatalog);
  }

  /** Removes an instance registered through any API. Returns false if it does not exist. */
  public Future<Boolean> deregister(Requester requester, InstanceName name) {
    return requireLeader()
        .compose(hasLeader -> registrar.deregister(requester, name, apiName))
        .compose(this::awaitCatalog);
  }

  /**
   * Removes an instance's drains, whichever APIs they were made through; see {@link
   * OverrideWriter}. Removing an operator's drain also requires permission for the override key.
   */
  public Future<OverrideWriter.UndrainResult> undrain(Requester requester, InstanceName name) {
    return requireLeader()
        .compose(hasLeader -> requireWrite(requester, name))
        .compose(allowed -> overrideWriter.undrain(requester, name))
        .compose(this::awaitCatalog);
  }

  /** Handles a heartbeat; see {@link InstanceRegistrar#renew}. */
  public Future<Optional<Instance>> renew(
      Requester requester, InstanceName name, ToLongFunction<Instance> leaseOf) {
    return requireLeader().compose(hasLeader -> registrar.renew(requester, name, leaseOf));
  }

  /** Renews a lease whose ID the caller has just read. Returns false if it has expired. */
  public Future<Boolean> renewLease(Requester requester, long leaseId) {
    return requireLeader().compose(hasLeader -> registrar.renewLease(requester, leaseId));
  }

  /**
   * Renews a lease whose ID came from a local read; see {@link InstanceRegistrar#renewAndCatchUp}.
   */
  public Future<Boolean> renewAndCatchUp(Requester requester, long leaseId) {
    return requireLeader().compose(hasLeader -> registrar.renewAndCatchUp(requester, leaseId));
  }

  /** Renews a TTL check and sets its status; returns false if there is no such check. */
  public Future<Boolean> renewCheck(
      Requester requester,
      InstanceName name,
      String checkId,
      HealthCheck.State state,
      String reason) {

    return requireLeader()
        .compose(hasLeader -> registrar.renewCheck(requester, name, checkId, state, reason))
        .compose(this::awaitCatalog);
  }

  /**
   * Fails fast if the member has been leaderless for longer than an election takes. Requests wait
   * out an election, but not a loss of quorum.
   */
  private Future<Void> requireLeader() {
    return rejectsWrites.getAsBoolean()
        ? Future.failedFuture(EtcdError.NO_LEADER.exception())
        : Future.succeededFuture();
  }

  private <T> Future<T> awaitCatalog(T result) {
    return catalogue.current(loop).map(view -> result);
  }
}
