package io.mooring.net.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.base.Limits;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Control;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Selection;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.Source;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.catalogue.control.CatalogueService.Reader;
import io.mooring.client.internal.ControlValue;
import io.mooring.eventloop.Loop;
import io.mooring.net.grpc.CallDispatcher;
import io.mooring.net.web.Arguments;
import io.mooring.read.ReaderPool;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import it.unimi.dsi.fastutil.longs.LongOpenHashSet;
import it.unimi.dsi.fastutil.longs.LongSet;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Does what the routes of the API ask for. Each request begins at the {@link CatalogueService},
 * which finds its user. One for each client loop, and confined to it.
 */
public final class CatalogueApi {

  /**
   * What all client loops share.
   *
   * @param heldLeases asks the leader for the ids of the leases that the expiry guard holds
   * @param streams counts the open streams of changes
   */
  public record Shared(
      Catalogue catalogue,
      ReaderPool readers,
      LongSupplier unixMs,
      Function<CallContext, Future<long[]>> heldLeases,
      AtomicInteger streams) {}

  private final Loop loop;
  private final Shared shared;
  private final Catalogue catalogue;
  private final CatalogueService service;
  private final Set<ChangeStream> streams = new HashSet<>();

  /** Whether the catalogue's thread is to wake this loop for its next view. */
  private final AtomicBoolean wakeWanted = new AtomicBoolean();

  private boolean listening;
  private boolean stopping;

  /**
   * Creates the API of a loop.
   *
   * @param calls tells when the member stops
   */
  public CatalogueApi(Loop loop, Shared shared, CatalogueService service, CallDispatcher calls) {
    this.loop = loop;
    this.shared = shared;
    this.catalogue = shared.catalogue();
    this.service = service;
    calls.whenDraining(this::stop);
  }

  // Lists.

  Future<Buffer> list(CallContext context, Arguments arguments, Function<Lists, JsonObject> list) {
    return lists(context, arguments).compose(lists -> offLoop(() -> encode(list.apply(lists))));
  }

  private Future<Lists> lists(CallContext context, Arguments arguments) {
    // The view first: the reader's state is then at least as new, and has the leases of the view.
    return catalogue
        .current(loop)
        .compose(view -> service.reader(context).map(reader -> new Lists(reader, view, arguments)));
  }

  private Buffer encode(JsonObject list) {
    return CatalogueJson.withCluster(list, service.clusterId()).toBuffer();
  }

  private <T> Future<T> offLoop(Supplier<T> work) {
    return shared.readers().submit(loop, work, EtcdError.TOO_MANY_REQUESTS);
  }

  Future<Buffer> instances(CallContext context, Arguments arguments) {
    boolean ttl = arguments.isTrue("ttl");
    boolean held = arguments.isTrue("held");
    return lists(context, arguments)
        .compose(
            lists ->
                held
                    ? shared
                        .heldLeases()
                        .apply(context)
                        .compose(ids -> instances(context, lists, new LongOpenHashSet(ids), ttl))
                    : instances(context, lists, null, ttl));
  }

  private Future<Buffer> instances(
      CallContext context, Lists lists, @Nullable LongSet held, boolean ttl) {
    return offLoop(() -> lists.instances(held))
        .compose(
            page ->
                remainingNs(context, page, held != null, ttl)
                    .compose(times -> offLoop(() -> encode(lists.toJson(page, times)))));
  }

  private Future<Map<Long, Long>> remainingNs(
      CallContext context, Page<Lists.Found> page, boolean held, boolean ttl) {
    Set<Long> leases =
        page.items().stream()
            .map(found -> found.instance().leaseId())
            .filter(id -> id != 0 && (held || ttl))
            .collect(Collectors.toSet());
    return held || leases.isEmpty()
        ? Future.succeededFuture(leases.stream().collect(Collectors.toMap(id -> id, id -> 0L)))
        : service.remainingNs(context, leases);
  }

  Future<Buffer> prefixes(CallContext context) {
    List<String> added =
        catalogue.sources().stream()
            .filter(source -> !Source.DEFAULTS.contains(source))
            .map(source -> source.layout().text() + "=" + source.prefix())
            .toList();
    return service.reader(context).map(user -> JsonObject.of("prefixes", added).toBuffer());
  }

  // Streams.

  /** Completes when the stream has begun. */
  Future<Void> watch(CallContext context, Arguments arguments, RoutingContext routing) {
    return service
        .reader(context)
        .map(
            reader ->
                new ChangeStream(loop, catalogue, service, reader, arguments, routing.response()))
        .compose(stream -> open(context, stream, routing));
  }

  private Future<Void> open(CallContext context, ChangeStream stream, RoutingContext routing) {
    return stream
        .continuesHistory(context)
        .compose(
            continues ->
                catalogue
                    .current(loop)
                    .compose(
                        view -> {
                          if (!context.isAbandoned()) {
                            admit(stream, routing);
                            stream.start(view, continues);
                          }
                          return Future.succeededFuture();
                        }));
  }

  private void admit(ChangeStream stream, RoutingContext routing) {
    if (stopping) {
      throw EtcdError.STOPPED.exception();
    }
    if (shared.streams().incrementAndGet() > Limits.CATALOGUE_STREAMS) {
      shared.streams().decrementAndGet();
      throw EtcdError.TOO_MANY_REQUESTS.exception();
    }
    if (!listening) {
      listening = true;
      catalogue.addListener(this::published);
    }
    streams.add(stream);
    wakeWanted.set(true);
    routing.addEndHandler(
        ended -> {
          if (streams.remove(stream)) {
            stream.close();
            shared.streams().decrementAndGet();
          }
        });
  }

  /** An open response would delay the stop by seconds. */
  private void stop() {
    stopping = true;
    List.copyOf(streams).forEach(stream -> stream.end(EtcdError.STOPPED));
  }

  /** On the catalogue's thread. */
  private void published() {
    if (wakeWanted.compareAndSet(true, false)) {
      loop.execute(
          () -> {
            wakeWanted.set(!streams.isEmpty());
            streams.forEach(ChangeStream::schedule);
          });
    }
  }

  // Control keys.

  Future<Buffer> drain(CallContext context, Arguments arguments) {
    String key = controlKey(arguments);
    String reason = Objects.requireNonNullElse(arguments.optional("reason"), "");
    String claimed = Objects.requireNonNullElse(arguments.optional("by"), "");
    String time =
        Instant.ofEpochMilli(shared.unixMs().getAsLong())
            .truncatedTo(ChronoUnit.SECONDS)
            .toString();
    return service
        .writer(context, key)
        .compose(
            caller -> {
              String by = caller.user().isEmpty() ? claimed : caller.user();
              return catalogue
                  .current(loop)
                  .map(view -> target(view, caller, arguments))
                  .compose(
                      instances ->
                          service
                              .edit(
                                  context, key, old -> ControlValue.drained(old, by, reason, time))
                              .compose(written -> control(caller, key))
                              .map(answer -> withEffect(answer, instances).toBuffer()));
            });
  }

  /** A drain of a mistyped id would seem to work, and the instance would keep its traffic. */
  private static List<Instance> target(CatalogueView view, Reader caller, Arguments arguments) {
    String name = arguments.required("service");
    String id = arguments.required("id");
    Service found = view.service(name);
    List<Instance> instances =
        found == null
            ? List.of()
            : found.withId(id).stream().filter(Selection.of(caller::mayRead)::has).toList();
    if (instances.isEmpty()) {
      String text = "mooring: the service \"" + name + "\" has no instance \"" + id + "\"";
      throw new TransportError(Code.NOT_FOUND, text).exception();
    }
    return instances;
  }

  private static JsonObject withEffect(JsonObject answer, List<Instance> instances) {
    List<String> foreign =
        instances.stream()
            .filter(instance -> !instance.ownerObeys())
            .map(instance -> instance.layout().text())
            .distinct()
            .toList();
    answer.put("ownerObeys", foreign.isEmpty());
    return foreign.isEmpty()
        ? answer
        : answer.put(
            "warning",
            "The instance is drained in this catalogue and in DNS only. Its key stays, so clients"
                + " that read the keys, such as those of "
                + String.join(" and ", foreign)
                + ", still call it.");
  }

  Future<Buffer> undrain(CallContext context, Arguments arguments) {
    String key = controlKey(arguments);
    return service
        .writer(context, key)
        .compose(
            caller ->
                service
                    .edit(context, key, ControlValue::undrained)
                    .compose(written -> control(caller, key)))
        .map(JsonObject::toBuffer);
  }

  Future<Buffer> deleteControl(CallContext context, Arguments arguments) {
    String key = controlKey(arguments);
    return service
        .writer(context, key)
        .compose(caller -> service.delete(context, key))
        .map(deleted -> new JsonObject().put("deleted", deleted).toBuffer());
  }

  private Future<JsonObject> control(Reader caller, String key) {
    return catalogue
        .current(loop)
        .map(
            view -> {
              Control control = view.controls().get(key.getBytes(UTF_8));
              CatalogueJson json = new CatalogueJson(caller);
              return CatalogueJson.header(view)
                  .put(
                      "control",
                      control == null
                          ? null
                          : CatalogueJson.control(control, json.isOrphaned(view, control)));
            });
  }

  private static String controlKey(Arguments arguments) {
    String id = arguments.required("id");
    if (id.contains("/")) {
      throw Arguments.invalid("an id has no slash");
    }
    return Control.keyOf(arguments.required("service"), id);
  }
}
