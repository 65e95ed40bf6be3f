package io.mooring.dialect.consul;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.dialect.Encodings;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The reads below {@code catalog} and {@code health}, which see the instances of all protocols. */
final class CatalogRoutes {

  /** A read waits so long for the leader, and then takes this member's state. */
  private static final long LEADER_WAIT_NS = TimeUnit.SECONDS.toNanos(2);

  private static final byte[] OPEN = {'['};
  private static final byte[] COMMA = {','};
  private static final byte[] CLOSE = {']'};
  private static final Set<String> STATES =
      Set.of("any", ServiceEntry.PASSING, ServiceEntry.WARNING, ServiceEntry.CRITICAL);

  /** What all loops of a member share. */
  static final class Shared {
    private final FoldedNames names = new FoldedNames();
    private final Encodings<byte[]> elements = new Encodings<>();
    private final Encodings<Optional<JsonArray>> tags = new Encodings<>();
  }

  /** Makes the elements of a list from an entry. */
  private interface Shape {
    Stream<JsonObject> of(ServiceEntry entry);
  }

  private final RegistryAccess registry;
  private final BlockingQueries blocking;
  private final Shared shared;

  CatalogRoutes(RegistryAccess registry, BlockingQueries blocking, Shared shared) {
    this.registry = registry;
    this.blocking = blocking;
    this.shared = shared;
  }

  void addTo(ConsulApi router) {
    Shape checks = entry -> entry.checks().stream();
    router.add("GET", "health/service/", call -> ofService(call, it -> Stream.of(it.health())));
    router.add("GET", "catalog/service/", call -> ofService(call, it -> Stream.of(it.flat())));
    router.add("GET", "health/checks/", call -> ofService(call, checks));
    router.add("GET", "health/state/", this::inState);
    router.add("GET", "health/node/", this::checksOfNode);
    router.add("GET", "catalog/services", this::services);
    router.add("GET", "catalog/nodes", this::nodes);
    router.add("GET", "catalog/node/", call -> node(call, false));
    router.add("GET", "catalog/node-services/", call -> node(call, true));
  }

  /** Reads in the mode of consistency that a request asks for. */
  static Future<Reading> read(RegistryAccess registry, Call call) {
    CallContext context = call.context();
    if (call.has("consistent") || call.has("stale") || registry.leaderId() == 0) {
      return registry.read(context, call.has("consistent"));
    }
    long deadlineNs = context.loop().nowNs() + LEADER_WAIT_NS;
    return registry
        .read(new CallContext(context.loop(), deadlineNs, context.credentials(), false), true)
        .recover(cause -> registry.read(context, false));
  }

  private Future<HttpReply> serve(Call call, Function<Reading, Future<Answer>> query) {
    return read(registry, call)
        .compose(
            reading -> {
              // The view of the first reading must not stay on the heap while the request waits.
              CatalogueService.Reader reader = reading.reader();
              BlockingQueries.Source source =
                  BlockingQueries.Source.ofCatalogue(
                      reading.user(), () -> query.apply(registry.again(reader).whole()));
              return query.apply(reading).compose(first -> blocking.reply(call, first, source));
            });
  }

  /** Serves a query that any change of the catalogue may alter. */
  private Future<HttpReply> serveWhole(Call call, Function<Reading, HttpReply> query) {
    return serve(
        call,
        reading -> {
          long revision = reading.view().revision();
          return registry.offLoop(() -> new Answer(query.apply(reading), revision, revision));
        });
  }

  /** Returns the entries of the services of one name, by node and id. */
  static List<ServiceEntry> entries(Reading reading, List<Service> services, ConsulSettings site) {
    List<Named> all = reading.instances(services);
    boolean mixed =
        all.stream().anyMatch(it -> !it.instance().origin().via().equals(ConsulFlags.NAME));
    return all.stream()
        .map(named -> ServiceEntry.of(named, site.datacenter(), mixed))
        .sorted(Comparator.comparing(ServiceEntry::nodeName).thenComparing(ServiceEntry::id))
        .toList();
  }

  /** Narrows a shape down by the parameters of a request. It refuses a bad one at once. */
  private static Shape selected(Call call, Shape shape) {
    Predicate<JsonObject> filter =
        Filter.parse(call.text("filter"), shape.of(ServiceEntry.SAMPLE).findFirst().orElseThrow());
    boolean passing = call.isTrue("passing");
    List<String> tags = call.all("tag").stream().filter(tag -> !tag.isEmpty()).toList();
    boolean none = call.has("node-meta"); // no node has metadata
    return entry ->
        none
                || (passing && !entry.status().equals(ServiceEntry.PASSING))
                || !tags.stream().allMatch(entry::hasTag)
            ? Stream.empty()
            : shape.of(entry).filter(filter);
  }

  private static byte[] encode(List<ServiceEntry> entries, Shape shape) {
    return entries.stream()
        .flatMap(shape::of)
        .map(JsonObject::encode)
        .collect(Collectors.joining(","))
        .getBytes(UTF_8);
  }

  private static HttpReply array(List<byte[]> parts) {
    List<byte[]> body = new ArrayList<>(List.of(OPEN));
    for (byte[] part : parts) {
      if (part.length > 0) {
        body.addAll(body.size() > 1 ? List.of(COMMA, part) : List.of(part));
      }
    }
    body.add(CLOSE);
    return HttpReply.of(200, HttpReply.JSON, body);
  }

  private Future<HttpReply> ofService(Call call, Shape whole) {
    String name = RegistryAccess.segment(call.required("service name"));
    Shape shape = selected(call, whole);
    Namespace namespace = call.namespace();
    String key = call.selector();
    return serve(
        call,
        reading -> {
          List<Service> services = shared.names.named(reading.view(), namespace, name);
          long revision = reading.view().revision();
          // Of a service without instances, all that is known is that it has none now.
          long index =
              Math.max(
                  services.stream().mapToLong(Service::revision).max().orElse(revision),
                  shared.names.lastDeparture(reading.view(), namespace, name));
          Future<byte[]> elements =
              services.isEmpty()
                  ? Future.succeededFuture(new byte[0])
                  : shared.elements.get(
                      registry,
                      key,
                      reading.version(services),
                      () -> encode(entries(reading, services, call.site()), shape));
          return elements.map(all -> new Answer(array(List.of(all)), index, revision));
        });
  }

  private Collection<List<Service>> all(Reading reading, Call call) {
    return shared.names.in(reading.view(), call.namespace()).values();
  }

  private Future<HttpReply> inState(Call call) {
    String state = call.required("check state");
    if (!STATES.contains(state)) {
      throw Exchange.invalid("the state must be any, passing, warning or critical");
    }
    Shape checks = selected(call, entry -> entry.checks().stream());
    Shape shape =
        entry ->
            checks
                .of(entry)
                .filter(it -> state.equals("any") || state.equals(it.getString("Status")));
    String key = call.selector();
    return serveWhole(
        call,
        reading ->
            array(
                all(reading, call).stream()
                    .map(
                        services ->
                            shared.elements.get(
                                key + services.get(0).name(),
                                reading.version(services),
                                () -> encode(entries(reading, services, call.site()), shape)))
                    .toList()));
  }

  private Future<HttpReply> services(Call call) {
    Shape shape = selected(call, entry -> Stream.of(entry.flat()));
    String key = call.selector();
    return serveWhole(
        call,
        reading -> {
          JsonObject names = new JsonObject();
          for (List<Service> services : all(reading, call)) {
            String name = services.get(0).name();
            shared
                .tags
                .get(
                    key + name,
                    reading.version(services),
                    () -> tagsOf(entries(reading, services, call.site()), shape))
                .ifPresent(tags -> names.put(name.replace("%2F", "/").replace("%25", "%"), tags));
          }
          return HttpReply.json(200, names);
        });
  }

  /** Returns nothing if no instance is selected. */
  private static Optional<JsonArray> tagsOf(List<ServiceEntry> entries, Shape flat) {
    List<JsonObject> selected = entries.stream().flatMap(flat::of).toList();
    List<String> tags =
        selected.stream()
            .flatMap(element -> element.getJsonArray("ServiceTags").stream())
            .map(String::valueOf)
            .distinct()
            .sorted()
            .toList();
    return selected.isEmpty() ? Optional.empty() : Optional.of(new JsonArray(tags));
  }

  private Stream<ServiceEntry> allEntries(Reading reading, Call call) {
    return all(reading, call).stream().flatMap(it -> entries(reading, it, call.site()).stream());
  }

  private Future<HttpReply> nodes(Call call) {
    Shape shape = selected(call, entry -> Stream.of(entry.node()));
    return serveWhole(
        call,
        reading -> {
          Map<String, JsonObject> nodes = new TreeMap<>();
          allEntries(reading, call)
              .flatMap(shape::of)
              .forEach(node -> nodes.putIfAbsent(node.getString("Node"), node));
          return HttpReply.json(200, new JsonArray(List.copyOf(nodes.values())));
        });
  }

  private Future<HttpReply> serveNode(Call call, Function<List<ServiceEntry>, HttpReply> query) {
    String node = call.required("node name");
    return serveWhole(
        call,
        reading ->
            query.apply(
                allEntries(reading, call).filter(entry -> entry.nodeName().equals(node)).toList()));
  }

  private Future<HttpReply> node(Call call, boolean asList) {
    Shape shape = selected(call, entry -> Stream.of(entry.service()));
    return serveNode(
        call,
        entries -> {
          if (entries.isEmpty()) {
            return HttpReply.json(200, null);
          }
          List<JsonObject> list = entries.stream().flatMap(shape::of).toList();
          JsonObject byId = new JsonObject();
          list.forEach(service -> byId.put(service.getString("ID"), service));
          Object services = asList ? new JsonArray(list) : byId;
          return HttpReply.json(
              200, JsonObject.of("Node", entries.get(0).node(), "Services", services));
        });
  }

  private Future<HttpReply> checksOfNode(Call call) {
    Shape ofNode = selected(call, entry -> Stream.of(entry.nodeCheck()));
    Shape ofServices = selected(call, entry -> entry.checks().stream());
    return serveNode(
        call,
        entries ->
            array(
                List.of(
                    encode(entries.stream().limit(1).toList(), ofNode),
                    encode(entries, ofServices))));
  }
}
