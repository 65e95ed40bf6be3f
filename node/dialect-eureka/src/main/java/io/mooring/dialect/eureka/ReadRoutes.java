package io.mooring.dialect.eureka;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.catalogue.ChangeHistory;
import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.eureka.Deltas.Advice;
import io.mooring.dialect.eureka.Vips.VipField;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.RouteTable;
import io.vertx.core.Future;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The routes that read instances. They serve this member's local state, so only deltas and 404
 * responses need a leader (G5). Confined to one client event loop.
 */
final class ReadRoutes {

  /** State shared by all of a member's event loops. */
  record Shared(
      Applications applications, Deltas deltas, DeltaCoverage coverage, InitialSync initialSync) {}

  /** Looks up one application or instance. Runs on a reader thread. */
  @FunctionalInterface
  private interface Lookup {
    /** Returns null if there is no match. */
    @Nullable HttpReply find(ListRequest request);
  }

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final Applications applications;
  private final Deltas deltas;
  private final DeltaCoverage coverage;
  private final InitialSync initialSync;

  ReadRoutes(RegistryAccess registry, DialectLoop loop, Shared shared) {
    this.registry = registry;
    this.loop = loop;
    this.applications = shared.applications;
    this.deltas = shared.deltas;
    this.coverage = shared.coverage;
    this.initialSync = shared.initialSync;
  }

  void addTo(RouteTable routes) {
    routes.add("GET", "/eureka/apps", this::listAll);
    routes.add("GET", "/eureka/apps/delta", this::delta);
    routes.add("GET", "/eureka/apps/{app}", this::application);
    routes.add("GET", "/eureka/apps/{app}/{id}", this::instanceOfApplication);
    routes.add("GET", "/eureka/instances/{id}", this::instance);
    routes.add("GET", "/eureka/vips/{vip}", exchange -> listByVip(exchange, VipField.PLAIN));
    routes.add("GET", "/eureka/svips/{vip}", exchange -> listByVip(exchange, VipField.SECURE));
  }

  private Future<HttpReply> listAll(Exchange exchange) {
    String address = exchange.callerAddress();
    return readList(exchange, ResponseFormat.ofList(exchange))
        .compose(request -> {
          long nowMs = registry.unixMs();
          Future<HttpReply> list = applications.listAll(loop, request);
          return isCurrent()
              ? list.onSuccess(sent -> coverage.recordListResponse(address, nowMs))
              : list;
        });
  }

  private Future<HttpReply> delta(Exchange exchange) {
    if (registry.isLeaderlessOrLagging()) {
      throw EtcdError.NO_LEADER.exception(); // makes the client fail over to its next URL
    }
    String address = exchange.callerAddress();
    return readList(exchange, ResponseFormat.ofList(exchange))
        .compose(request -> delta(request, address));
  }

  private Future<HttpReply> delta(ListRequest request, String address) {
    long nowMs = registry.unixMs();
    ChangeHistory history = request.reading().view().history();
    long sinceOutageNs = registry.sinceOutageNs(DeltaCoverage.LONG_OUTAGE_NS);
    Advice advice = coverage.adviceFor(address, history, sinceOutageNs, nowMs);
    if (isCurrent()) {
      return deltas
          .delta(loop, request, advice, nowMs)
          .onSuccess(sent -> coverage.recordDeltaResponse(address, nowMs));
    }
    if (advice == Advice.RESYNC) {
      // A resync would make the client replace its copy with a list that may be older.
      throw EtcdError.NO_LEADER.exception();
    }
    return deltas.delta(loop, request, advice, nowMs);
  }

  /** Returns whether this member is up to date with the cluster, as far as it can tell. */
  private boolean isCurrent() {
    return registry.leaderId() != 0;
  }

  private Future<HttpReply> listByVip(Exchange exchange, VipField field) {
    String vip = exchange.path("vip");
    return readList(exchange, ResponseFormat.of(exchange))
        .compose(request -> applications.listByVip(loop, request, field, vip));
  }

  /**
   * Reads the catalog and then clears the request's deadline. The deadline only guards against a
   * missing leader, and encoding a large registry may exceed it.
   */
  private Future<ListRequest> readList(Exchange exchange, ResponseFormat format) {
    return read(exchange, format, Consistency.LOCAL)
        .map(request -> {
          exchange.cancelDeadline();
          return request;
        });
  }

  private Future<HttpReply> application(Exchange exchange) {
    String app = exchange.path("app");
    return lookUp(exchange, request -> applications.application(request, app));
  }

  private Future<HttpReply> instanceOfApplication(Exchange exchange) {
    String app = exchange.path("app");
    String id = exchange.path("id");
    return lookUp(exchange, request -> applications.instanceOfApplication(request, app, id));
  }

  private Future<HttpReply> instance(Exchange exchange) {
    String id = exchange.path("id");
    return lookUp(exchange, request -> applications.instance(request, id));
  }

  /**
   * Looks up locally first. This member may be lagging, so it returns 404 only after a linearizable
   * read.
   */
  private Future<HttpReply> lookUp(Exchange exchange, Lookup lookup) {
    return lookUp(exchange, lookup, Consistency.LOCAL)
        .compose(found -> {
          if (found.isPresent()) {
            return Future.succeededFuture(found);
          }
          return lookUp(exchange, lookup, Consistency.LINEARIZABLE);
        })
        .map(found -> found.orElse(HttpReply.empty(404)));
  }

  private Future<Optional<HttpReply>> lookUp(
      Exchange exchange, Lookup lookup, Consistency consistency) {
    return read(exchange, ResponseFormat.of(exchange), consistency)
        .compose(request -> loop.offLoop(() -> Optional.ofNullable(lookup.find(request))));
  }

  private Future<ListRequest> read(
      Exchange exchange, ResponseFormat format, Consistency consistency) {
    // Check before the read, so that the view contains everything that the initial sync copied.
    if (!initialSync.allowsLists(registry)) {
      throw Exchange.error(
          Code.UNAVAILABLE, "the initial sync from the Eureka servers has not finished");
    }
    return registry
        .read(exchange.requester(), consistency)
        .map(reading -> new ListRequest(exchange, reading, format, regionOf(exchange)));
  }

  /**
   * Returns the region to prefer. Eureka clients spread their calls over everything in their copy,
   * so a list includes the other regions only for a client that asks for remote regions, and for
   * Prometheus, which would otherwise stop scraping them without any error.
   */
  private String regionOf(Exchange exchange) {
    boolean wantsAll =
        registry.region().isEmpty()
            || !exchange.parameter("regions").isEmpty()
            || exchange.header("User-Agent").startsWith("Prometheus/");
    return wantsAll ? "" : registry.region();
  }
}
