package io.mooring.dialect.eureka;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.InstanceOverride;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.Status;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.control.OverrideWriter.UndrainResult;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.InstanceAccess;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Implements the instance operations of Eureka clients and servers, whether they arrive as a
 * request or as a {@link PeerBatch} item. Every operation is safe to retry. Confined to its event
 * loop.
 *
 * <p>An instance belongs to the {@link Sender} that last registered it. A heartbeat from the
 * instance itself transfers ownership from a peer to the client, which is how a service migrates to
 * Mooring.
 *
 * <p>A peer is authoritative for the overrides of its own instances, so its heartbeats repair lost
 * override updates. The exception is an override that was changed here: it takes precedence until
 * the peer confirms it, and {@link PeerQueue} sends it to the peer.
 */
final class InstanceOperations {

  static final WireError VIP_TAKEN =
      new TransportError(
          Code.PERMISSION_DENIED,
          "vipAddress or secureVipAddress belongs to another service: change it, or run `mooring"
              + " auth service VIP --grant USER`, with the VIP in lowercase, for every user who"
              + " can register this service");

  /** The result of an operation that did not fail with an error. */
  enum Outcome {
    DONE(200),
    /** In response to a heartbeat, this makes the sender re-register. */
    NOT_FOUND(404),
    /** The peer's document is older than the stored one, which is returned in the response. */
    OUTDATED(409);

    private final int statusCode;

    Outcome(int statusCode) {
      this.statusCode = statusCode;
    }

    int statusCode() {
      return statusCode;
    }

    private static Outcome doneIf(boolean found) {
      return found ? DONE : NOT_FOUND;
    }
  }

  /**
   * What a heartbeat reports about the sender's version of the document.
   *
   * @param dirtyMs its {@code lastDirtyTimestamp}, or 0 if the heartbeat has none
   * @param status null if the heartbeat has none
   * @param override the override on the peer
   */
  record Heartbeat(
      long dirtyMs, @Nullable InstanceStatus status, InstanceStatus override, Sender sender) {

    /** Parses query parameters or a batch item. */
    static Heartbeat parse(Fields sent, Sender sender) {
      return new Heartbeat(
          EurekaRegistration.dirtyMsOf(sent),
          InstanceStatus.named(sent.value("status")),
          InstanceStatus.orUnknown(sent.value("overriddenStatus")),
          sender);
    }

    /** Returns the ID of the lease to renew, or 0 if the sender must re-register. */
    private long leaseToRenew(Instance instance) {
      InstanceDetails.Summary stored = InstanceDetails.Summary.of(instance);
      return stored == null || isNewerThan(stored) ? 0 : instance.leaseId();
    }

    /** Returns whether the sender has a change that never reached Mooring. */
    private boolean isNewerThan(InstanceDetails.Summary stored) {
      if (dirtyMs != stored.dirtyMs()) {
        return dirtyMs > stored.dirtyMs();
      }
      // An override does not change the timestamp, and peers do not resend a lost one, so compare
      // statuses.
      boolean bothFromPeer = sender == Sender.PEER && stored.sender() == Sender.PEER;
      return bothFromPeer
          && !stored.unconfirmed()
          && status != null
          && status.catalogStatus() != stored.status();
    }

    private boolean confirms(InstanceDetails.Summary stored) {
      return sender == Sender.PEER && stored.unconfirmed() && override == stored.override();
    }

    private boolean isOlderThan(InstanceDetails.Summary stored) {
      return dirtyMs != 0 && dirtyMs < stored.dirtyMs();
    }
  }

  private final RegistryAccess registry;
  private final InstanceAccess access;
  private final DialectLoop loop;
  private final Namespace namespace;
  private final Vips vips;

  InstanceOperations(RegistryAccess registry, DialectLoop loop, Namespace namespace, Vips vips) {
    this.loop = loop;
    this.vips = vips;
    this.registry = registry;
    this.access = registry.instances();
    this.namespace = namespace;
  }

  Namespace namespace() {
    return namespace;
  }

  /**
   * Returns the instance name with a lowercase service name, or throws if the name is invalid. The
   * other methods resolve it to the service's spelling in the catalog.
   */
  InstanceName nameOf(String app, String id) {
    ServiceName service = new ServiceName(namespace, FoldedNames.fold(app));
    InstanceName name = new InstanceName(service, RegistryAccess.escapeSegment(id));
    if (!ServiceName.isValidSegment(service.name()) || !ServiceName.isValidSegment(name.id())) {
      throw Exchange.invalid(
          "the app name and instance ID must be valid text, and the app name must not contain '/'");
    }
    return name;
  }

  /**
   * Returns the instance's document, or empty if the instance does not exist or the requester may
   * not read it.
   */
  Future<Optional<JsonObject>> document(Requester requester, InstanceName name) {
    return access
        .resolve(requester, name)
        .compose(storedName ->
            registry
                .read(requester, Consistency.LOCAL)
                .map(reading -> document(reading, storedName)));
  }

  private Optional<JsonObject> document(CatalogReading reading, InstanceName name) {
    return Optional.ofNullable(reading.view().instance(name))
        .filter(reading.filter()::matches)
        .map(instance -> InstanceDocuments.of(new NamedInstance(name.service(), instance)))
        .map(it -> vips.restrict(it, name.service(), reading.registrants(), reading.view()));
  }

  // Registrations.

  /** Adds or replaces an instance, and renews its lease. */
  Future<Outcome> register(Requester requester, EurekaRegistration sent, Sender sender) {
    InstanceName name = nameOf(sent.app(), sent.id());
    if (!registry.registrants().areRestricted()
        || Vips.aliasesIn(sent.fields(), name.service()).findAny().isEmpty()) {
      return register(requester, sent, sender, 0);
    }
    return access
        .resolve(requester, name)
        .compose(storedName -> requireOwnVips(requester, storedName, sent, sender))
        .compose(allowed -> register(requester, sent, sender, 0));
  }

  private Future<?> requireOwnVips(
      Requester requester, InstanceName name, EurekaRegistration sent, Sender sender) {
    return access
        .requireWrite(requester, name)
        .compose(allowed -> registry.read(requester, Consistency.LINEARIZABLE))
        .compose(reading ->
            loop.offLoop(
                () -> vips.takesAnothersVip(reading, name.service(), sent.fields(), sender)))
        .compose(taken ->
            taken
                ? registry.store().deny(requester, "use another service's VIP", VIP_TAKEN)
                : Future.succeededFuture());
  }

  /**
   * Registers an instance with a lease TTL of at least {@code minTtlSeconds}, regardless of its
   * document.
   */
  Future<Outcome> register(
      Requester requester, EurekaRegistration sent, Sender sender, long minTtlSeconds) {
    long nowMs = registry.unixMs();
    return access
        .resolve(requester, nameOf(sent.app(), sent.id()))
        .compose(name ->
            access.register(
                requester,
                name,
                List.of(),
                storedDraft -> {
                  InstanceDraft draft =
                      draftForRegistration(name, storedDraft, sent, sender, nowMs);
                  if (sender == Sender.CLIENT) { // a peer's instance may run in any region
                    draft.recordRegion(registry.region(), storedDraft);
                  }
                  return draft.requestOwnLease(Math.max(draft.ownLeaseTtlSeconds(), minTtlSeconds));
                }))
        .map(Outcome.DONE);
  }

  private static InstanceDraft draftForRegistration(
      InstanceName name,
      @Nullable InstanceDraft storedDraft,
      EurekaRegistration sent,
      Sender sender,
      long nowMs) {
    long dirtyMs = sent.dirtyMs() == 0 ? nowMs : sent.dirtyMs();
    InstanceStatus override = sent.override();
    long registeredMs = nowMs;
    if (storedDraft != null) {
      InstanceDetails stored = InstanceDetails.of(storedDraft);
      if (stored.dirtyMs() > dirtyMs) {
        return storedDraft.requestOwnLease(
            sent.ttlSeconds()); // as in Eureka, the newer document wins
      }
      if (stored.dirtyMs() == dirtyMs
          && sender == Sender.PEER
          && stored.sender() == Sender.CLIENT) {
        return draftForEcho(name, stored, sent);
      }
      boolean bothFromPeer = sender == Sender.PEER && stored.sender() == Sender.PEER;
      boolean keepsStoredOverride = bothFromPeer ? stored.unconfirmed() : stored.hasOverride();
      if (keepsStoredOverride) {
        override = stored.override();
      }
      registeredMs = stored.registeredMs();
    }
    InstanceStatus reportedStatus = reportedStatusOf(sent, sender);
    boolean unconfirmed = sender == Sender.PEER && override != sent.override();
    return new InstanceDetails(
            sent.fields(), reportedStatus, override, dirtyMs, registeredMs, sender, unconfirmed)
        .writeTo(InstanceDraft.of(name, EurekaFlags.NAME, sent.endpoints(), sent.metadata()))
        .requestOwnLease(sent.ttlSeconds());
  }

  /**
   * Handles a document that {@link PeerReplicator} sent and that the server echoes back after a
   * metadata change there. The stored details are kept, because the echo has different lease
   * settings and shows the effective rather than the reported status.
   */
  private static InstanceDraft draftForEcho(
      InstanceName name, InstanceDetails stored, EurekaRegistration sent) {
    EurekaRegistration registered = EurekaRegistration.parse(stored.fields());
    return stored
        .withSender(Sender.PEER)
        .writeTo(InstanceDraft.of(name, EurekaFlags.NAME, registered.endpoints(), sent.metadata()))
        .requestOwnLease(Math.max(registered.ttlSeconds(), sent.ttlSeconds()));
  }

  /**
   * Infers the instance's reported status. A peer's document contains only the effective status,
   * with the override applied.
   */
  private static InstanceStatus reportedStatusOf(EurekaRegistration sent, Sender sender) {
    boolean showsOverride =
        sent.override() != InstanceStatus.NO_OVERRIDE && sent.override() == sent.status();
    return sender == Sender.PEER && showsOverride ? InstanceStatus.UP : sent.status();
  }

  // Heartbeats.

  /**
   * Renews the instance's lease. This writes nothing unless the instance has just migrated from its
   * Eureka server, or that server confirms an override.
   *
   * <p>A miss requires the same permission as a renewal, so that responses do not reveal to an
   * unauthorized caller which instances exist (G9).
   */
  Future<Outcome> heartbeat(Requester requester, InstanceName name, Heartbeat sent) {
    return withStoredName(requester, name, storedName -> renew(requester, storedName, sent))
        .compose(outcome ->
            outcome == Outcome.NOT_FOUND
                ? access.requireWrite(requester, name).map(outcome)
                : Future.succeededFuture(outcome));
  }

  private Future<Outcome> renew(Requester requester, InstanceName name, Heartbeat sent) {
    return access
        .renew(requester, name, sent::leaseToRenew)
        .compose(renewed -> {
          InstanceDetails.Summary stored = InstanceDetails.Summary.of(renewed.orElse(null));
          if (stored == null) {
            return Future.succeededFuture(Outcome.NOT_FOUND);
          }
          if (sent.sender == Sender.CLIENT && stored.sender() == Sender.PEER) {
            return update(requester, name, this::takeOverFromPeer);
          }
          boolean outdated = sent.sender == Sender.PEER && sent.isOlderThan(stored);
          if (!outdated && sent.confirms(stored)) {
            return updateDetails(requester, name, details -> details.confirmedBy(sent.override));
          }
          return Future.succeededFuture(outdated ? Outcome.OUTDATED : Outcome.DONE);
        });
  }

  /**
   * Transfers ownership of an instance from a peer to the instance's own client. Also resets the
   * TTL, because a copied instance has a longer lease than its document requests.
   */
  private InstanceDraft takeOverFromPeer(InstanceDraft storedDraft) {
    InstanceDetails details = InstanceDetails.of(storedDraft);
    long ttlSeconds = EurekaRegistration.parse(details.fields()).ttlSeconds();
    return details
        .withSender(Sender.CLIENT)
        .writeTo(storedDraft)
        .recordRegion(registry.region(), null)
        .requestOwnLease(ttlSeconds);
  }

  // Updates.

  /**
   * Removes an instance. A peer cannot remove an instance that has migrated to Mooring: the peer's
   * cancellation may be late, and refer to an earlier process that had the same ID and still used
   * the Eureka server.
   */
  Future<Outcome> cancel(Requester requester, InstanceName name, Sender sender) {
    return update(
        requester,
        name,
        storedDraft -> {
          boolean hasMigrated = InstanceDetails.of(storedDraft).sender() == Sender.CLIENT;
          return sender == Sender.PEER && hasMigrated ? storedDraft : null;
        });
  }

  /** Sets the override; see {@link InstanceDetails#withOverride}. */
  Future<Outcome> setOverride(
      Requester requester, InstanceName name, InstanceStatus status, Sender caller) {
    return changeStatus(requester, name, status, details -> details.withOverride(status, caller));
  }

  /** Removes the override; see {@link InstanceDetails#withoutOverride}. */
  Future<Outcome> deleteOverride(
      Requester requester, InstanceName name, InstanceStatus status, Sender caller) {
    return changeStatus(
        requester, name, status, details -> details.withoutOverride(status, caller));
  }

  private Future<Outcome> changeStatus(
      Requester requester,
      InstanceName name,
      InstanceStatus status,
      UnaryOperator<InstanceDetails> change) {
    Supplier<Future<Outcome>> write =
        () ->
            updateDetails(requester, name, change)
                .compose(outcome -> renewIfDone(outcome, requester, name));
    boolean returnsToService = status == InstanceStatus.UP || status == InstanceStatus.NO_OVERRIDE;
    return returnsToService ? undrainThen(requester, name, write) : write.get();
  }

  /**
   * Applies a change that returns an instance to service. Eureka lists show every drain as an
   * override, so this first removes drains made through other APIs (G1). For an instance from
   * another API, nothing else changes.
   */
  private Future<Outcome> undrainThen(
      Requester requester, InstanceName name, Supplier<Future<Outcome>> change) {
    return access
        .requireWrite(requester, name)
        .compose(allowed -> registry.read(requester, Consistency.LINEARIZABLE))
        .compose(caughtUp -> access.resolve(requester, name))
        .compose(storedName -> {
          Instance instance = registry.view().instance(storedName);
          if (instance == null || !isDrainedThroughOtherApi(instance)) {
            return change.get();
          }
          boolean isEurekaInstance = InstanceDetails.Summary.of(instance) != null;
          return access
              .undrain(requester, storedName)
              .compose(result -> isEurekaInstance ? change.get() : outcomeOf(result));
        });
  }

  private static boolean isDrainedThroughOtherApi(Instance instance) {
    InstanceDetails.Summary details = InstanceDetails.Summary.of(instance);
    InstanceOverride operatorOverride = instance.override();
    boolean onlyByEureka =
        details != null
            && details.status() == Status.DRAINED
            && (operatorOverride == null || !operatorOverride.drain());
    return instance.status() == Status.DRAINED && !onlyByEureka;
  }

  private static Future<Outcome> outcomeOf(UndrainResult result) {
    return result.remainingDrainReason().isEmpty()
        ? Future.succeededFuture(Outcome.DONE)
        : Future.failedFuture(
            Exchange.error(Code.FAILED_PRECONDITION, result.remainingDrainReason()));
  }

  /** Adds or replaces metadata entries. They last until the instance's next registration. */
  Future<Outcome> mergeMetadata(
      Requester requester, InstanceName name, Map<String, String> entries) {
    return update(
            requester,
            name,
            storedDraft -> {
              entries.forEach(storedDraft.metadata()::put);
              return storedDraft;
            })
        .compose(outcome -> renewIfDone(outcome, requester, name));
  }

  /**
   * Renews the lease after a successful change, because Eureka counts a status or metadata update
   * as a heartbeat.
   */
  private Future<Outcome> renewIfDone(Outcome outcome, Requester requester, InstanceName name) {
    if (outcome != Outcome.DONE) {
      return Future.succeededFuture(outcome);
    }
    return access
        .resolve(requester, name)
        .compose(storedName -> {
          Instance instance = registry.view().instance(storedName);
          return instance == null
              ? Future.succeededFuture(outcome)
              : access.renewLease(requester, instance.leaseId()).map(outcome);
        });
  }

  private Future<Outcome> updateDetails(
      Requester requester, InstanceName name, UnaryOperator<InstanceDetails> change) {
    return update(
        requester,
        name,
        storedDraft -> change.apply(InstanceDetails.of(storedDraft)).writeTo(storedDraft));
  }

  private Future<Outcome> update(
      Requester requester, InstanceName name, InstanceRegistrar.Update update) {
    return withStoredName(
        requester,
        name,
        storedName -> access.update(requester, storedName, update).map(Outcome::doneIf));
  }

  /**
   * Runs an operation under the instance's stored name. After a miss, this member has caught up and
   * may resolve the name to a different spelling, in which case the operation is retried.
   */
  private Future<Outcome> withStoredName(
      Requester requester, InstanceName name, Function<InstanceName, Future<Outcome>> call) {
    return access
        .resolve(requester, name)
        .compose(tried ->
            call.apply(tried)
                .compose(outcome ->
                    outcome == Outcome.NOT_FOUND
                        ? retryIfNameChanged(requester, name, tried, call)
                        : Future.succeededFuture(outcome)));
  }

  private Future<Outcome> retryIfNameChanged(
      Requester requester,
      InstanceName name,
      InstanceName tried,
      Function<InstanceName, Future<Outcome>> call) {
    return access
        .resolve(requester, name)
        .compose(resolvedName ->
            resolvedName.equals(tried)
                ? Future.succeededFuture(Outcome.NOT_FOUND)
                : call.apply(resolvedName));
  }
}
