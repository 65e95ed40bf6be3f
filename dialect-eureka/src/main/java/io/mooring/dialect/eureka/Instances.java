package io.mooring.dialect.eureka;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.RegistryAccess;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** What clients and peers do to an instance. Each result is a status code. Confined to its loop. */
final class Instances {

  static final int OK = 200;
  static final int UNKNOWN = 404;

  /** A peer's copy of the instance is older. */
  static final int OUTDATED = 409;

  private final RegistryAccess registry;
  private final Namespace namespace;

  Instances(RegistryAccess registry, Namespace namespace) {
    this.registry = registry;
    this.namespace = namespace;
  }

  InstanceName nameOf(String app, String id) {
    InstanceName name =
        new InstanceName(
            new ServiceName(namespace, FoldedNames.fold(app)), RegistryAccess.segment(id));
    if (!ServiceName.isSegment(name.service().name()) || !ServiceName.isSegment(name.id())) {
      throw Exchange.invalid("an app or an id must be text; an app has no slash");
    }
    return name;
  }

  Future<Integer> register(CallContext context, Registration sent, boolean fromPeer) {
    InstanceName name = nameOf(sent.app(), sent.id());
    long nowMs = registry.unixMs();
    long dirtyMs = sent.dirtyMs() == 0 ? nowMs : sent.dirtyMs();
    InstanceRegistrar.Edit replace =
        stored -> {
          InstanceDetails old = ours(stored);
          if (stored != null && old != null && old.dirtyMs() > dirtyMs) {
            return stored.ownLease(sent.ttlSeconds());
          }
          InstanceStatus override =
              old == null
                      || old.override() == InstanceStatus.UNKNOWN
                      || (fromPeer && old.fromPeer())
                  ? sent.override()
                  : old.override();
          long sinceMs = old == null ? nowMs : old.sinceMs();
          // A peer's document has the status with its override applied.
          boolean overridden =
              fromPeer
                  && sent.status() == InstanceStatus.OUT_OF_SERVICE
                  && sent.override() == sent.status();
          InstanceStatus own = overridden ? InstanceStatus.UP : sent.status();
          return new InstanceDetails(sent.fields(), own, override, dirtyMs, sinceMs, fromPeer)
              .into(Draft.of(name, EurekaFlags.NAME, sent.endpoints(), sent.metadata()))
              .ownLease(sent.ttlSeconds());
        };
    return registry.edit(context, name, replace).map(OK);
  }

  private static @Nullable InstanceDetails ours(@Nullable Draft stored) {
    InstanceDetails kept = InstanceDetails.of(stored);
    if (stored != null && kept == null) {
      throw Exchange.invalid("this instance is registered through another protocol");
    }
    return kept;
  }

  /**
   * What a heartbeat says.
   *
   * @param dirtyMs the time of the sender's document; 0 if it says none
   * @param status what the sender shows; null if it says none
   */
  record Heartbeat(long dirtyMs, @Nullable InstanceStatus status, boolean fromPeer) {

    /** Returns whether the sender has a document that we have missed. */
    boolean isAheadOf(InstanceDetails.Summary kept) {
      // An override leaves the time as it is, and a peer does not repeat one that was lost.
      boolean otherStatus = status != null && status.inCatalogue != kept.status();
      return dirtyMs > kept.dirtyMs()
          || (fromPeer && kept.fromPeer() && dirtyMs == kept.dirtyMs() && otherStatus);
    }
  }

  /** Renews the lease, and writes nothing unless the instance has just left its Eureka server. */
  Future<Integer> heartbeat(CallContext context, InstanceName name, Heartbeat sent) {
    return renew(context, name, registry.view(), sent)
        .compose(
            code ->
                code != UNKNOWN
                    ? Future.succeededFuture(code)
                    : registry
                        .read(context, true)
                        .compose(sure -> renew(context, name, sure.view(), sent)));
  }

  private Future<Integer> renew(
      CallContext context, InstanceName name, CatalogueView view, Heartbeat sent) {
    Instance instance = view.instance(name);
    InstanceDetails.Summary kept = InstanceDetails.Summary.of(instance);
    if (instance == null || kept == null || instance.leaseId() == 0 || sent.isAheadOf(kept)) {
      return Future.succeededFuture(UNKNOWN);
    }
    return registry
        .registrar()
        .renewLease(context, instance.leaseId())
        .compose(
            alive -> {
              if (alive && kept.fromPeer() && !sent.fromPeer) {
                return change(context, name, (draft, old) -> old.local().into(draft));
              }
              boolean outdated =
                  sent.fromPeer && sent.dirtyMs != 0 && sent.dirtyMs < kept.dirtyMs();
              return Future.succeededFuture(!alive ? UNKNOWN : outdated ? OUTDATED : OK);
            });
  }

  /** A peer does not cancel an instance that has moved here: that may be a late farewell. */
  Future<Integer> cancel(CallContext context, InstanceName name, boolean fromPeer) {
    AtomicLong lease = new AtomicLong();
    return change(
            context,
            name,
            (draft, kept) -> {
              boolean stays = fromPeer && !kept.fromPeer();
              lease.set(stays ? 0 : draft.leaseId());
              return stays ? draft : null;
            })
        .compose(
            code ->
                code == OK && lease.get() != 0
                    ? registry.store().release(context, lease.get()).map(code)
                    : Future.succeededFuture(code));
  }

  /** Sets the override; {@link InstanceStatus#UNKNOWN} removes it. */
  Future<Integer> override(CallContext context, InstanceName name, InstanceStatus status) {
    return change(context, name, (draft, kept) -> kept.withOverride(status).into(draft));
  }

  Future<Integer> merge(CallContext context, InstanceName name, Map<String, List<String>> entries) {
    return change(
        context,
        name,
        (draft, kept) -> {
          entries.forEach((key, values) -> draft.metadata().put(key, values.get(0)));
          return draft;
        });
  }

  private interface Update {
    @Nullable Draft apply(Draft stored, InstanceDetails kept);
  }

  private Future<Integer> change(CallContext context, InstanceName name, Update update) {
    InstanceRegistrar.Edit edit =
        stored -> {
          InstanceDetails kept = ours(stored);
          return stored == null || kept == null ? null : update.apply(stored, kept);
        };
    return registry.edit(context, name, edit).map(existed -> existed ? OK : UNKNOWN);
  }

  /** Returns the document that this member has of an instance, or null. Checks no permission. */
  @Nullable JsonObject document(InstanceName name) {
    Instance instance = registry.view().instance(name);
    return instance == null
        ? null
        : Documents.of(new RegistryAccess.Named(name.service(), instance), Documents.ADDED);
  }
}
