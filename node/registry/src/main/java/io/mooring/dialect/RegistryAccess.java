package io.mooring.dialect;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Control;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Selection;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.Tally;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.catalogue.control.ControlKeys;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.VertxLoop;
import io.mooring.health.ProbePolicy;
import io.mooring.outage.Outages;
import io.mooring.raft.Availability;
import io.mooring.raft.Consensus;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * All that a {@link Dialect} may use of its member. Each read and write of it is checked against
 * the caller's permissions. One for each client loop, and confined to it.
 */
public final class RegistryAccess {

  private static final WireError LOADING =
      new TransportError(Code.UNAVAILABLE, "mooring: the catalog is still loading");

  /** The parts of the member that all loops share. */
  public record Shared(
      Clock clock,
      Consensus consensus,
      Outages outages,
      Catalogue catalogue,
      ProbePolicy policy,
      Map<String, ControlKeys.Undrainer> undrainers,
      ReaderPool readers) {}

  /** A state of the catalogue, and the caller who reads it. Any thread. */
  public record Reading(CatalogueView view, CatalogueService.Reader reader, Selection selection) {

    private Reading(CatalogueView view, CatalogueService.Reader reader) {
      this(view, reader, Selection.of(reader::mayRead));
    }

    /** Returns the same caller's reading of a later view. */
    public Reading at(CatalogueView later) {
      return new Reading(later, reader, selection);
    }

    /** Returns the instances of services that the caller may see. */
    public List<Named> instances(List<Service> services) {
      List<Named> all = new ArrayList<>();
      for (Service service : services) {
        selection.forEach(service, instance -> all.add(new Named(service.fullName(), instance)));
      }
      return all;
    }

    /** Counts the instances of a namespace that the caller may see. */
    public Tally count(Namespace namespace) {
      return selection.count(view.servicesOf(namespace));
    }

    /** Returns a change in a namespace as the caller sees it; null if it sees none of it. */
    public @Nullable Change visible(Change change, Namespace namespace) {
      return selection.view(change, namespace, null);
    }

    /** Returns why an operator has drained an instance; empty unless the caller may read that. */
    public String drainReason(Instance instance) {
      Control control = instance.control();
      boolean visible =
          control != null && control.drain() && reader.mayRead(Keys.key(control.key()).range());
      return control != null && visible ? control.reason() : "";
    }

    private boolean mayReadControls(Service service) {
      String prefix = new InstanceName(service.fullName(), "").controlKey();
      return reader.mayRead(Keys.prefix(prefix).range());
    }

    /** Returns whether the caller may read all nodes that a namespace has. */
    public boolean mayReadNodes(Namespace namespace) {
      InstanceName any = new InstanceName(ServiceName.nodesOf(namespace), "");
      return view.service(any.service()) == null
          || (reader.mayRead(Keys.prefix(any.servingKey()).range())
              && reader.mayRead(Keys.prefix(any.standbyKey()).range()));
    }

    /** Returns the name of the caller's user; empty while users are off. */
    public String userName() {
      return reader.user();
    }

    /** Returns what stands for the caller's permissions. */
    public Permissions permissions() {
      return new Permissions(reader.view().auth().revision(), reader.user());
    }

    /** Returns what is equal for two readings only if they see the same of everything. */
    public Version versionOfAll() {
      return new Version(List.of(view.revision()), view.shares().refillCount(), permissions());
    }

    /**
     * Returns what is equal for two readings only if they see the same of some services. Callers
     * that may see all of their instances and control keys share a version, whatever else they may
     * read.
     */
    public Version versionOf(List<Service> services) {
      boolean seesAll =
          services.stream()
              .allMatch(service -> selection.hasAll(service) && mayReadControls(service));
      List<Long> revisions = services.stream().map(Service::revision).toList();
      return new Version(revisions, view.shares().refillCount(), seesAll ? null : permissions());
    }
  }

  /** Two callers with equal permissions may read the same keys. */
  public record Permissions(long authRevision, String user) {}

  /**
   * The key of a cached answer.
   *
   * @param permissions null if the answer is the same for all callers that see everything in it
   */
  public record Version(
      List<Long> revisions, long refillCount, @Nullable Permissions permissions) {}

  /** An instance, and the exact name of its service. */
  public record Named(ServiceName service, Instance instance) {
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
   * Creates the access of one dialect on a loop.
   *
   * @param dialect its name, which its instances have as their origin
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

  /** Returns the member's monotonic time, which the test kit can advance. Any thread. */
  public long nowNs() {
    return member.clock.nowNs();
  }

  /** Returns the time on the clock of the catalogue's changes. Any thread. */
  public long unixMs() {
    return member.catalogue.unixMs();
  }

  /** Returns 0 while this member knows no leader, or lags. */
  public long leaderId() {
    return Availability.leaderIdForReads(member.consensus);
  }

  /** Returns for how long this member has known no leader, or by how much it lags. */
  public long leaderlessNs() {
    return Availability.leaderlessForReadsNs(member.consensus);
  }

  /** Returns whether this member has had no leader for longer than an election takes, or lags. */
  public boolean hasLostLeader() {
    return Availability.rejectsReads(member.consensus);
  }

  /**
   * Returns for how long the clients have been due back that a silent member or a missing leader
   * has left without answers for at least some time.
   *
   * @return 0 while some may still be away; {@link Long#MAX_VALUE} without such a recent outage
   */
  public long sinceOutageNs(long minLengthNs) {
    return member.outages.sinceReturnNs(minLengthNs);
  }

  public List<Member> members() {
    return member.consensus.view().members().list();
  }

  /** Returns the revision that this member has applied. */
  public long revision() {
    return member.consensus.view().revision();
  }

  public long compactRevision() {
    return member.consensus.view().compactRevision();
  }

  /** Returns the newest view, which may lag. No permission is checked. */
  public CatalogueView view() {
    return member.catalogue.view();
  }

  /** Authenticates a requester, and reads the catalogue for it. Fails until that is loaded. */
  public Future<Reading> read(Requester requester, Consistency consistency) {
    return service
        .reader(requester.context())
        .compose(
            reader ->
                caughtUp(requester, consistency)
                    .compose(done -> member.catalogue.current(loop))
                    .map(view -> new Reading(loaded(view), reader)));
  }

  private Future<?> caughtUp(Requester requester, Consistency consistency) {
    return switch (consistency) {
      case LOCAL -> Future.succeededFuture();
      case LINEARIZABLE -> member.consensus.linearizable(loop, requester.context().deadlineNs());
    };
  }

  private static CatalogueView loaded(CatalogueView view) {
    if (!view.loaded()) {
      throw LOADING.exception();
    }
    return view;
  }

  /** Makes any text a name or an id, by percent-encoding what a key's segment cannot hold. */
  public static String segment(String text) {
    return text.replace("%", "%25").replace("/", "%2F");
  }
}
