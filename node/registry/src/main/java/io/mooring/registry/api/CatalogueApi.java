package io.mooring.registry.api;

import io.mooring.api.error.EtcdError;
import io.mooring.base.BackPressure;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Subscriptions;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.config.catalogue.Source;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.ClientShares.Resource;
import io.mooring.eventloop.Loop;
import io.mooring.net.grpc.CallDispatcher;
import io.mooring.read.ReaderPool;
import io.mooring.registry.web.Arguments;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.HttpReply;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import it.unimi.dsi.fastutil.longs.LongOpenHashSet;
import it.unimi.dsi.fastutil.longs.LongSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Implements the API's list and watch routes. Every request is authenticated by the {@link
 * CatalogueService}. One instance per client event loop, and confined to it.
 */
public final class CatalogueApi {

  /**
   * The state that all client event loops share.
   *
   * @param heldLeases asks the leader for the IDs of the leases whose expiry the expiry guard is
   *     deferring
   * @param openStreams the number of open change streams
   */
  public record Shared(
      Catalogue catalogue,
      ReaderPool readers,
      HttpMemory budget,
      Function<CallContext, Future<long[]>> heldLeases,
      DepartureSync departures,
      AtomicInteger openStreams) {}

  private static final String ALL_NAMESPACES = "*";

  private final Loop loop;
  private final Shared shared;
  private final Catalogue catalogue;
  private final CatalogueService service;
  private final Set<ChangeStream> streams = new HashSet<>();

  private final Subscriptions subscriptions;

  private boolean stopping;

  /**
   * Creates the API for one event loop.
   *
   * @param calls signals when the member is shutting down
   */
  public CatalogueApi(Loop loop, Shared shared, CatalogueService service, CallDispatcher calls) {
    this.loop = loop;
    this.shared = shared;
    this.catalogue = shared.catalogue();
    this.service = service;
    this.subscriptions = new Subscriptions(catalogue, loop, 0, ChangeStream::subjectsOf);
    calls.whenDraining(this::stop);
  }

  // Lists.

  Future<Buffer> list(
      CallContext context, Arguments arguments, Function<ListBuilder, JsonObject> list) {
    return listBuilder(context, arguments)
        .compose(lists -> onReaderThread(() -> encode(list.apply(lists))));
  }

  Future<Buffer> changes(CallContext context, Arguments arguments) {
    // Authenticate first, so that only authenticated users can cause queries to other members.
    return service
        .authenticateReader(context)
        .compose(user ->
            arguments.isTrue("departed")
                ? shared.departures().pull(loop)
                : Future.succeededFuture(shared.departures().unresponsive()))
        .compose(unresponsive ->
            list(
                context,
                arguments,
                lists -> lists.changes(catalogue.departureLog(), unresponsive)));
  }

  Future<Buffer> problems(CallContext context, Arguments arguments) {
    return listWithProblems(context, arguments, lists -> lists.problems(catalogue.unixMs()));
  }

  Future<Buffer> namespaces(CallContext context, Arguments arguments) {
    return listWithProblems(context, arguments, lists -> lists.namespaces(catalogue.unixMs()));
  }

  /** Waits for any departures that this member has missed, since they reveal vanished services. */
  private Future<Buffer> listWithProblems(
      CallContext context, Arguments arguments, Function<ListBuilder, JsonObject> list) {
    return service
        .authenticateReader(context)
        .compose(user -> catalogue.current(loop))
        .compose(view ->
            view.loaded() && catalogue.departureLog().gap() != null
                ? shared.departures().pull(loop)
                : Future.succeededFuture())
        .compose(unresponsive -> list(context, arguments, list));
  }

  Future<HttpReply> prometheus(CallContext context, Arguments arguments) {
    boolean all = arguments.text("namespace").equals(ALL_NAMESPACES);
    return listBuilder(context, arguments, all ? Namespace.DEFAULT : arguments.namespace())
        .compose(lists -> onReaderThread(() -> lists.prometheusTargets(all, shared.budget())))
        .map(body -> HttpReply.of(200, HttpReply.JSON, body));
  }

  private Future<ListBuilder> listBuilder(CallContext context, Arguments arguments) {
    return listBuilder(context, arguments, arguments.namespace());
  }

  private Future<ListBuilder> listBuilder(
      CallContext context, Arguments arguments, Namespace namespace) {
    // Get the catalog view first, so that the reader's state is at least as new and includes the
    // view's leases.
    return catalogue
        .current(loop)
        .compose(view ->
            service
                .authorizeReader(context, namespace)
                .map(reader -> new ListBuilder(reader, view, arguments, namespace)));
  }

  private Buffer encode(JsonObject list) {
    return CatalogueJson.withCluster(list, service.clusterId()).toBuffer();
  }

  private <T> Future<T> onReaderThread(Supplier<T> work) {
    return shared.readers().submit(loop, work, EtcdError.TOO_MANY_REQUESTS);
  }

  Future<Buffer> instances(CallContext context, Arguments arguments) {
    boolean withTtl = arguments.isTrue("ttl");
    boolean held = arguments.isTrue("held");
    return listBuilder(context, arguments)
        .compose(lists ->
            held
                ? shared
                    .heldLeases()
                    .apply(context)
                    .compose(ids -> instances(context, lists, new LongOpenHashSet(ids), withTtl))
                : instances(context, lists, null, withTtl));
  }

  private Future<Buffer> instances(
      CallContext context, ListBuilder lists, @Nullable LongSet held, boolean withTtl) {
    return onReaderThread(() -> lists.instances(held))
        .compose(page ->
            remainingNs(context, page, held != null, withTtl)
                .compose(remainingNsByLease ->
                    onReaderThread(() -> encode(lists.toJson(page, remainingNsByLease)))));
  }

  private Future<Map<Long, Long>> remainingNs(
      CallContext context,
      Page<ListBuilder.InstanceEntry> page,
      boolean onlyHeld,
      boolean withTtl) {
    Set<Long> leases =
        page.items().stream()
            .map(found -> found.instance().leaseId())
            .filter(id -> id != 0 && (onlyHeld || withTtl))
            .collect(Collectors.toSet());
    return onlyHeld || leases.isEmpty()
        ? Future.succeededFuture(leases.stream().collect(Collectors.toMap(id -> id, id -> 0L)))
        : service.remainingNs(context, leases);
  }

  Future<Buffer> prefixes(CallContext context) {
    List<String> customPrefixes =
        catalogue.sources().stream()
            .filter(source -> !Source.DEFAULTS.contains(source))
            .map(source -> source.layout().text() + "=" + source.prefix())
            .toList();
    JsonObject response = JsonObject.of("prefixes", customPrefixes);
    if (!catalogue.region().isEmpty()) {
      response.put("region", catalogue.region());
    }
    return service.authenticateReader(context).map(user -> response.toBuffer());
  }

  // Streams.

  /** Opens a change stream. Completes when the stream has started. */
  Future<Void> watch(CallContext context, Arguments arguments, RoutingContext routing) {
    return service
        .authorizeReader(context, arguments.namespace())
        .map(reader ->
            new ChangeStream(
                context, subscriptions, service, reader, arguments, routing.response()))
        .compose(stream -> open(context, stream, routing));
  }

  private Future<Void> open(CallContext context, ChangeStream stream, RoutingContext routing) {
    return stream
        .continuesHistory()
        .compose(continues ->
            catalogue
                .current(loop)
                .compose(view -> {
                  if (!context.isAbandoned()) {
                    admit(context.clientIdentity(), stream, routing);
                    stream.start(view, continues);
                  }
                  return Future.succeededFuture();
                }));
  }

  private void admit(ClientIdentity client, ChangeStream stream, RoutingContext routing) {
    if (stopping) {
      throw EtcdError.STOPPED.exception();
    }
    if (!client.tryAcquire(Resource.CATALOGUE_STREAMS)) {
      throw BackPressure.Reason.CATALOGUE_STREAMS.exception();
    }
    shared.openStreams().incrementAndGet();
    streams.add(stream);
    routing.addEndHandler(ended -> {
      if (streams.remove(stream)) {
        stream.close();
        client.release(Resource.CATALOGUE_STREAMS);
        shared.openStreams().decrementAndGet();
      }
    });
  }

  /** Ends all streams, because an open response would delay shutdown by seconds. */
  private void stop() {
    stopping = true;
    List.copyOf(streams).forEach(stream -> stream.end(EtcdError.STOPPED));
  }
}
