package io.mooring.dialect;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.base.LimitWarnings;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceCounts;
import io.mooring.catalogue.InstanceFilter;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.InstanceOverride;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.control.OverrideWriter;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.VertxLoop;
import io.mooring.health.ProbePolicy;
import io.mooring.outage.OutageHistory;
import io.mooring.raft.Availability;
import io.mooring.raft.Consensus;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Dialect}'s access to its member. Reads and writes are checked against the caller's
 * permissions unless a method says otherwise. Each client event loop has its own instance, which is
 * confined to that loop.
 */
public final class RegistryAccess {

  private static final WireError LOADING =
      new TransportError(Code.UNAVAILABLE, "mooring: the catalog is still loading");

  /** The member's components that all event loops share. */
  public record Shared(
      Clock clock,
      Consensus consensus,
      OutageHistory outages,
      Catalogue catalogue,
      ProbePolicy policy,
      Map<String, OverrideWriter.Undrainer> undrainers,
      ReaderPool readers,
      LimitWarnings limitWarnings) {}

  /** A catalog view, combined with the permissions of the caller who reads it. Thread-safe. */
  public record CatalogReading(
      CatalogueView view, CatalogueService.AuthorizedCaller reader, InstanceFilter filter) {

    private CatalogReading(CatalogueView view, CatalogueService.AuthorizedCaller reader) {
      this(view, reader, InstanceFilter.of(reader));
    }

    /** Returns the same caller's reading of a later view. */
    public CatalogReading at(CatalogueView later) {
      return new CatalogReading(later, reader, filter);
    }

    /** Returns this reading, restricted to the instances and nodes that meet a condition. */
    public CatalogReading only(Predicate<Instance> condition) {
      return new CatalogReading(view, reader, filter.and(condition));
    }

    /** Returns the services' instances that the caller may see. */
    public List<NamedInstance> instances(List<Service> services) {
      List<NamedInstance> all = new ArrayList<>();
      for (Service service : services) {
        filter.forEach(
            service, instance -> all.add(new NamedInstance(service.fullName(), instance)));
      }
      return all;
    }

    /** Counts the namespace's instances that the caller may see. */
    public InstanceCounts count(Namespace namespace) {
      return filter.count(view.servicesOf(namespace));
    }

    /**
     * Returns the change as the caller sees it in the namespace, or null if none of it is visible.
     */
    public @Nullable Change visibleChange(Change change, Namespace namespace) {
      return filter.filterChange(change, namespace, null);
    }

    /**
     * Returns the operator's reason for draining the instance, or an empty string if there is none
     * or the caller may not read it.
     */
    public String drainReason(Instance instance) {
      InstanceOverride override = instance.override();
      boolean visible =
          override != null && override.drain() && reader.mayRead(Keys.key(override.key()).range());
      return override != null && visible ? override.reason() : "";
    }

    private boolean mayReadOverrides(Service service) {
      String prefix = new InstanceName(service.fullName(), "").overrideKey();
      return reader.mayRead(Keys.prefix(prefix).range());
    }

    /** Returns whether the caller may read all of the namespace's node records. */
    public boolean mayReadNodes(Namespace namespace) {
      InstanceName any = new InstanceName(ServiceName.nodesOf(namespace), "");
      return view.service(any.service()) == null
          || (reader.mayRead(Keys.prefix(any.servingKey()).range())
              && reader.mayRead(Keys.prefix(any.standbyKey()).range()));
    }

    /**
     * Returns whether the caller may see the credentials in the checks of a service, or of a
     * namespace's {@linkplain ServiceName#nodesOf nodes}.
     */
    public boolean maySeeCredentials(ServiceName service) {
      if (!reader.view().auth().enabled()) {
        return true;
      }
      InstanceName any = new InstanceName(service, "");
      return reader.mayWrite(Keys.prefix(any.servingKey()).range())
          && reader.mayWrite(Keys.prefix(any.standbyKey()).range());
    }

    /** Returns the caller's user name, which is empty while authentication is disabled. */
    public String userName() {
      return reader.user();
    }

    public Registrants registrants() {
      return new Registrants(reader.view().auth());
    }

    /** Returns a cache key that identifies the caller's permissions. */
    public Permissions permissions() {
      return new Permissions(reader.view().auth().revision(), reader.user());
    }

    /**
     * Returns a version that is equal for two readings only if they see the entire catalog
     * identically.
     */
    public Version versionOfAll() {
      return new Version(List.of(view.revision()), view.shares().refillCount(), permissions());
    }

    /**
     * Returns a version that is equal for two readings only if they see these services identically.
     * Callers who may see all of the services' instances and overrides share a version, regardless
     * of their other permissions.
     */
    public Version versionOf(List<Service> services) {
      boolean seesAll =
          services.stream()
              .allMatch(service -> filter.matchesAll(service) && mayReadOverrides(service));
      List<Long> revisions = services.stream().map(Service::revision).toList();
      return new Version(revisions, view.shares().refillCount(), seesAll ? null : permissions());
    }
  }

  /** Identifies a caller's permissions. Callers with equal values may read the same keys. */
  public record Permissions(long authRevision, String user) {}

  /**
   * The version of a cached response.
   *
   * @param permissions null if the response is the same for all callers who may see everything in
   *     it
   */
  public record Version(
      List<Long> revisions, long refillCount, @Nullable Permissions permissions) {}

  /** An instance with the exact name of its service. */
  public record NamedInstance(ServiceName service, Instance instance) {
    public InstanceName name() {
      return new InstanceName(service, instance.id());
    }
  }

  private final VertxLoop loop;
  private final Shared member;
  private final CatalogueService service;

  private final StoreAccess store;
  private final InstanceAccess instances;

  /**
   * Creates the access for one API on one event loop.
   *
   * @param dialect the API's name, which is recorded as the origin of its instances
   */
  public RegistryAccess(
      String dialect,
      VertxLoop loop,
      Shared member,
      CatalogueService service,
      InstanceRegistrar registrar,
      StoreAccess store) {
    this.loop = loop;
    this.member = member;
    this.service = service;

    this.store = store;
    this.instances = new InstanceAccess(dialect, loop, member, registrar);
  }

  public InstanceAccess instances() {
    return instances;
  }

  public StoreAccess store() {
    return store;
  }

  /**
   * Returns the member's monotonic time, which the test kit can advance. May be called from any
   * thread.
   */
  public long nowNs() {
    return member.clock.nowNs();
  }

  /**
   * Returns the time on the wall clock that timestamps catalog changes. May be called from any
   * thread.
   */
  public long unixMs() {
    return member.catalogue.unixMs();
  }

  /** Returns the region of this process, or an empty string if it has none. */
  public String region() {
    return member.catalogue.region();
  }

  /** Returns the leader's ID, or 0 while this member has no leader or is lagging. */
  public long leaderId() {
    return Availability.leaderIdForReads(member.consensus);
  }

  /** See {@link Consensus#stateAgeNs}. */
  public long stateAgeNs() {
    return member.consensus.stateAgeNs();
  }

  /**
   * Returns whether this member is lagging, or has been without a leader for longer than an
   * election takes.
   */
  public boolean isLeaderlessOrLagging() {
    return Availability.rejectsReads(member.consensus);
  }

  /**
   * Returns the time since clients were expected to have reconnected after all recent outages of at
   * least {@code minLengthNs}. An outage is a period in which an unresponsive member or a missing
   * leader left clients without responses.
   *
   * @return 0 while some clients may not have reconnected yet; {@link Long#MAX_VALUE} if there was
   *     no such outage
   */
  public long sinceOutageNs(long minLengthNs) {
    return member.outages.sinceClientsBackNs(minLengthNs);
  }

  /** Returns who may register what, as far as this member knows. */
  public Registrants registrants() {
    return new Registrants(member.consensus.view().auth());
  }

  public List<Member> members() {
    return member.consensus.view().members().list();
  }

  /** Returns this member's applied revision. */
  public long revision() {
    return member.consensus.view().revision();
  }

  /** Tells operators that a namespace or user has used up its share; the reason names it. */
  public void reportShareReached(String reason) {
    member.limitWarnings.record(LimitWarnings.Kind.SHARE, reason, reason, loop.nowNs());
  }

  public RevisionGaps revisionGaps() {
    return member.consensus.view().gaps();
  }

  public long compactRevision() {
    return member.consensus.view().compactRevision();
  }

  /** Returns the latest catalog view, which may be stale. Does not check permissions. */
  public CatalogueView view() {
    return member.catalogue.view();
  }

  /**
   * Authenticates the requester and reads the catalog on its behalf. Fails while the catalog is
   * still loading.
   */
  public Future<CatalogReading> read(Requester requester, Consistency consistency) {
    return service
        .authenticateReader(requester.context())
        .compose(reader ->
            awaitConsistency(requester, consistency)
                .compose(done -> member.catalogue.current(loop))
                .map(view -> new CatalogReading(requireLoaded(view), reader)));
  }

  private Future<?> awaitConsistency(Requester requester, Consistency consistency) {
    return switch (consistency) {
      case LOCAL -> Future.succeededFuture();
      case LINEARIZABLE -> member.consensus.linearizable(loop, requester.context().deadlineNs());
    };
  }

  private static CatalogueView requireLoaded(CatalogueView view) {
    if (!view.loaded()) {
      throw LOADING.exception();
    }
    return view;
  }

  /**
   * Percent-encodes {@code %} and {@code /}, so that the text can be used as a service name or
   * instance ID in a key.
   */
  public static String escapeSegment(String text) {
    return text.replace("%", "%25").replace("/", "%2F");
  }
}
