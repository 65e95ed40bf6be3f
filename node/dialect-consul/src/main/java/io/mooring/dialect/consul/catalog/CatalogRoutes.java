package io.mooring.dialect.consul.catalog;

import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.Encodings;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.NodeIndex;
import io.mooring.dialect.NodeIndex.NodeName;
import io.mooring.dialect.NodeIndex.Revisions;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.dialect.consul.agent.AgentTable.Agent;
import io.mooring.dialect.consul.agent.NodeEntry;
import io.mooring.dialect.consul.agent.NodeRecord;
import io.mooring.dialect.consul.agent.ServiceEntry;
import io.mooring.dialect.consul.http.Answer;
import io.mooring.dialect.consul.http.BlockingQueries;
import io.mooring.dialect.consul.http.Call;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.Filter;
import io.mooring.dialect.consul.http.IndexedReads;
import io.mooring.dialect.consul.http.IndexedReads.Feed;
import io.mooring.dialect.consul.http.JsonParts;
import io.mooring.dialect.consul.http.ReadMode;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.HttpTraffic;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The reads below {@code catalog} and {@code health}, which see the instances of all protocols.
 *
 * <p>Names match in any case, so one service of Consul is a list of the catalogue's services. A
 * long reply is put together from the cached encodings of single services.
 */
public final class CatalogRoutes {

  /** A read in the default mode waits so long for the leader, and then takes the local state. */
  private static final long LEADER_WAIT_NS = TimeUnit.SECONDS.toNanos(2);

  private static final String ANY_STATE = "any";
  private static final Set<String> STATES = Set.of(ANY_STATE, "passing", "warning", "critical");

  /** What all loops of a member share. */
  public static final class Caches {
    private final FoldedNames names = new FoldedNames();
    final SharedNodeIndex nodes;

    /** What a service adds to a reply, as {@link JsonParts} takes it. */
    private final Encodings<byte[]> parts;

    public Caches(HttpMemory budget) {
      this.nodes = new SharedNodeIndex(CatalogFeeds.NAMING, budget::resizeNodeIndex);
      this.parts = new Encodings<>(budget, part -> part.length);
    }
  }

  /** The key of a cached part. */
  private record Part(String selector, String service) {}

  /**
   * The version of a cached part, which also shows the nodes of its instances.
   *
   * @param forNodes null if the caller may read all nodes
   */
  private record PartVersion(
      RegistryAccess.Version ofServices,
      long nodesRevision,
      RegistryAccess.@Nullable Permissions forNodes) {}

  /** A reading, and when the parts of its view have changed. */
  private record DatedReading(Reading reading, Revisions revisions) {

    PartVersion versionOf(List<Service> services) {
      boolean seesNodes = reading.mayReadNodes(services.get(0).fullName().namespace());
      return new PartVersion(
          reading.versionOf(services),
          revisions.ofNodes(services),
          seesNodes ? null : reading.permissions());
    }
  }

  /** Makes the elements of a list from an entry. */
  private interface Shape {
    Stream<JsonObject> of(ServiceEntry entry);
  }

  private static final Shape HEALTH = entry -> Stream.of(entry.toHealthJson());
  private static final Shape CATALOG = entry -> Stream.of(entry.toCatalogJson());
  private static final Shape CHECKS = ServiceEntry::checksJson;
  private static final Shape SERVICE = entry -> Stream.of(entry.serviceJson());

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final IndexedReads indexed;
  private final CatalogFeeds feeds;
  private final Caches caches;
  private final JsonParts json;

  public CatalogRoutes(
      RegistryAccess registry,
      DialectLoop loop,
      IndexedReads indexed,
      Caches caches,
      JsonParts json) {
    this.registry = registry;
    this.loop = loop;
    this.indexed = indexed;
    this.feeds = new CatalogFeeds(registry, loop, caches.nodes);
    this.caches = caches;
    this.json = json;
  }

  public void addTo(ConsulApi api) {
    api.add("GET", "health/service/", call -> oneService(call, HEALTH));
    api.add("GET", "catalog/service/", call -> oneService(call, CATALOG));
    api.add("GET", "health/checks/", call -> oneService(call, CHECKS));
    api.add("GET", "health/state/", this::checksInState);
    api.add("GET", "catalog/services", this::serviceNames);
    api.add("GET", "catalog/nodes", this::nodes);
    api.add("GET", "catalog/node/", call -> servicesOfNode(call, this::asMap, null));
    api.add(
        "GET",
        "catalog/node-services/",
        call -> servicesOfNode(call, this::asList, JsonObject.of("Node", null, "Services", null)));
    api.add("GET", "health/node/", this::checksOfNode);
  }

  // Services.

  private Future<HttpReply> oneService(Call call, Shape ofRoute) {
    String name = RegistryAccess.segment(call.requiredRest("service name"));
    Shape shape = selected(call, ofRoute);
    Namespace namespace = call.namespace();
    Part key = new Part(call.selector(), name);
    call.exchange()
        .watches(
            new HttpTraffic.Interest(
                service ->
                    service.namespace().equals(namespace) && service.name().equalsIgnoreCase(name),
                /* byName= */ true));
    return serve(
        call,
        feeds.of(new ServiceName(namespace, name)),
        first -> {
          // Where no node was ever stored, the index of nodes would tell nothing.
          DatedReading dated =
              first.view().nodes().revision() == 0
                  ? new DatedReading(first, Revisions.of(first.view()))
                  : dated(first);
          Reading reading = dated.reading;
          List<Service> services = caches.names.named(reading.view(), namespace, name);
          long revision = reading.view().revision();
          if (services.isEmpty()) {
            // All that is known of such a service is that it has no instance now.
            return Future.succeededFuture(
                new Answer(JsonParts.array(List.of()), revision, revision));
          }
          long ofInstances =
              Math.max(
                  services.stream().mapToLong(Service::revision).max().orElseThrow(),
                  caches.names.lastDeparture(reading.view(), namespace, name));
          long index = Math.max(ofInstances, dated.revisions.ofNodes(services));
          Supplier<byte[]> encode = () -> encode(entries(reading, services, call), shape);
          return caches
              .parts
              .get(loop, key, dated.versionOf(services), encode)
              .map(part -> new Answer(JsonParts.array(List.of(part)), index, revision));
        });
  }

  /** It does not wait for the index of nodes: without that, any change counts for all parts. */
  private DatedReading dated(Reading reading) {
    NodeIndex.Snapshot index = caches.nodes.poll(reading.view(), loop);
    return index == null
        ? new DatedReading(reading, Revisions.of(reading.view()))
        : new DatedReading(reading.at(index.view()), index.revisions());
  }

  private Future<HttpReply> checksInState(Call call) {
    String state = call.requiredRest("check state");
    if (!STATES.contains(state)) {
      throw Exchange.invalid("the state must be any, passing, warning or critical");
    }
    Shape checks = selected(call, ServiceEntry::atLeastOneCheckJson);
    Predicate<JsonObject> filter = filterOf(call, CHECKS);
    Predicate<JsonObject> inState =
        check -> state.equals(ANY_STATE) || state.equals(check.getString("Status"));
    Shape shape = entry -> checks.of(entry).filter(inState);
    return serveAllServices(
        call,
        indexed::ofCatalogue,
        dated -> {
          Stream<JsonObject> ofNodes =
              storedNodes(dated.reading, call)
                  .filter(node -> node.hasMeta(call.all("node-meta")))
                  .flatMap(NodeEntry::registeredChecksJson);
          List<byte[]> parts = new ArrayList<>();
          parts.add(json.elements(ofNodes.filter(inState.and(filter))));
          parts.addAll(parts(call, dated, (name, entries) -> encode(entries, shape)));
          return JsonParts.array(parts);
        });
  }

  /** Gateways learn of all changes from this query, so it also returns if the names stay. */
  private Future<HttpReply> serviceNames(Call call) {
    Shape shape = selected(call, CATALOG);
    PartEncoder encoder = (name, entries) -> encodeNameAndTags(name, entries, shape);
    return serveAllServices(
        call, indexed::ofCatalogueIndex, dated -> JsonParts.object(parts(call, dated, encoder)));
  }

  /** Returns a field with the tags of all selected instances; nothing if none is selected. */
  private byte[] encodeNameAndTags(String name, Stream<ServiceEntry> entries, Shape shape) {
    Set<String> tags = new TreeSet<>();
    boolean anySelected = false;
    for (Iterator<ServiceEntry> all = entries.iterator(); all.hasNext(); ) {
      ServiceEntry entry = all.next();
      if (shape.of(entry).findAny().isPresent()) {
        anySelected = true;
        tags.addAll(entry.service().tags());
      }
    }
    String decodedName = name.replace("%2F", "/").replace("%25", "%");
    return anySelected ? json.oneField(decodedName, List.copyOf(tags)) : new byte[0];
  }

  // Nodes. One without a record exists by its instances.

  private Future<HttpReply> nodes(Call call) {
    Predicate<JsonObject> filter = filterOf(call, entry -> Stream.of(entry.node().toJson()));
    Namespace namespace = call.namespace();
    return serveIndexed(
        call,
        feeds.of(namespace),
        index -> index.revisions().ofNamespace(namespace),
        (reading, index) -> {
          Map<String, Supplier<NodeEntry>> byName = new TreeMap<>();
          for (Instance stored : NodeRecord.allOf(reading.view(), call.namespace())) {
            if (reading.selection().has(stored)) {
              byName.put(NodeRecord.nameOf(stored), () -> entryOf(stored, call));
            }
          }
          for (NodeName node : index.nodesIn(namespace)) {
            index.instancesOn(node).stream()
                .filter(named -> reading.selection().has(named.instance()))
                .findFirst()
                .ifPresent(
                    one -> byName.putIfAbsent(node.name(), () -> nodeOf(one, reading, call)));
          }
          Stream<JsonObject> nodes =
              byName.values().stream()
                  .map(Supplier::get)
                  .filter(node -> node.hasMeta(call.all("node-meta")))
                  .map(NodeEntry::toJson);
          return JsonParts.array(List.of(json.elements(nodes.filter(filter))));
        });
  }

  private static Stream<NodeEntry> storedNodes(Reading reading, Call call) {
    Iterable<Instance> all = NodeRecord.allOf(reading.view(), call.namespace());
    return StreamSupport.stream(all.spliterator(), false)
        .filter(reading.selection()::has)
        .map(stored -> entryOf(stored, call));
  }

  private static NodeEntry entryOf(Instance storedNode, Call call) {
    return NodeEntry.of(storedNode, "", call.settings().datacenter());
  }

  private static NodeEntry nodeOf(Named named, Reading reading, Call call) {
    return ServiceEntry.of(named, reading, call.settings().datacenter()).node();
  }

  /** An unknown node is 200, as in Consul, where each route has its own body for it. */
  private Future<HttpReply> servicesOfNode(
      Call call, Function<Stream<JsonObject>, HttpReply> collect, @Nullable JsonObject ifUnknown) {
    Shape shape = selected(call, SERVICE);
    return serveNode(
        call,
        HttpReply.json(200, ifUnknown),
        (node, entries) ->
            JsonParts.object(
                json.oneField("Node", node.toJson()),
                "Services",
                collect.apply(entries.flatMap(shape::of))));
  }

  private HttpReply asMap(Stream<JsonObject> services) {
    return JsonParts.object(List.of(json.fieldsBy("ID", services)));
  }

  private HttpReply asList(Stream<JsonObject> services) {
    return JsonParts.array(List.of(json.elements(services)));
  }

  private Future<HttpReply> checksOfNode(Call call) {
    Predicate<JsonObject> filter = filterOf(call, CHECKS);
    Shape ofServices = selected(call, CHECKS);
    return serveNode(
        call,
        JsonParts.array(List.of()),
        (node, entries) -> {
          byte[] ofNode = json.elements(node.allChecksJson().filter(filter));
          return JsonParts.array(List.of(ofNode, encode(entries, ofServices)));
        });
  }

  private Future<HttpReply> serveNode(
      Call call, HttpReply unknown, BiFunction<NodeEntry, Stream<ServiceEntry>, HttpReply> query) {
    NodeName name = new NodeName(call.namespace(), call.requiredRest("node name"));
    return serveIndexed(
        call,
        feeds.of(name),
        index -> index.revisionOf(name),
        (reading, index) -> {
          List<ListedInstance> onNode =
              ListedInstance.onNode(index.instancesOn(name), reading, call.settings().datacenter());
          NodeEntry node = findNode(call, reading, onNode);
          return node == null ? unknown : query.apply(node, entriesOf(reading, onNode, call));
        });
  }

  private static @Nullable NodeEntry findNode(
      Call call, Reading reading, List<ListedInstance> onNode) {
    Instance stored = NodeRecord.find(reading.view(), new Agent(call.namespace(), call.rest()));
    if (stored != null && reading.selection().has(stored)) {
      return entryOf(stored, call);
    }
    if (!onNode.isEmpty()) {
      return nodeOf(onNode.get(0).named(), reading, call);
    }
    return call.namesOwnNode() ? NodeEntry.ofCaller(call, reading) : null;
  }

  // What the routes share.

  /** Makes the source of a blocking query, which decides what counts as a change. */
  private interface SourceFactory {
    BlockingQueries.Source of(Feed feed, Supplier<Future<Answer>> read);
  }

  /** Encodes what one service adds to a reply. */
  private interface PartEncoder {
    byte[] encode(String serviceName, Stream<ServiceEntry> entries);
  }

  /** Returns a part for each service. Only those that have changed are encoded again. */
  private List<byte[]> parts(Call call, DatedReading dated, PartEncoder encoder) {
    Reading reading = dated.reading;
    String selector = call.selector();
    List<byte[]> parts = new ArrayList<>();
    for (List<Service> services : caches.names.in(reading.view(), call.namespace()).values()) {
      String name = services.get(0).name();
      Supplier<byte[]> encode = () -> encoder.encode(name, entries(reading, services, call));
      parts.add(caches.parts.get(new Part(selector, name), dated.versionOf(services), encode));
    }
    return parts;
  }

  /** Serves a query that any change in its namespace may alter, off the loop. */
  private Future<HttpReply> serveAllServices(
      Call call, SourceFactory sources, Function<DatedReading, HttpReply> query) {
    Namespace namespace = call.namespace();
    return serve(
        call,
        feeds.of(namespace),
        sources,
        reading -> {
          DatedReading dated = dated(reading);
          long index = dated.revisions.ofNamespace(namespace);
          long revision = dated.reading.view().revision();
          return loop.offLoop(() -> new Answer(query.apply(dated), index, revision));
        });
  }

  /** Serves a query that needs the instances of nodes, off the loop. */
  private Future<HttpReply> serveIndexed(
      Call call,
      Feed feed,
      ToLongFunction<NodeIndex.Snapshot> lastChange,
      BiFunction<Reading, NodeIndex.Snapshot, HttpReply> query) {
    BiFunction<Reading, NodeIndex.Snapshot, Answer> answer =
        (reading, index) ->
            new Answer(
                query.apply(reading.at(index.view()), index),
                lastChange.applyAsLong(index),
                index.view().revision());
    return serve(
        call,
        feed,
        reading ->
            caches
                .nodes
                .get(reading.view(), loop)
                .compose(index -> loop.offLoop(() -> answer.apply(reading, index))));
  }

  private Future<HttpReply> serve(Call call, Feed feed, Function<Reading, Future<Answer>> query) {
    return serve(call, feed, indexed::ofCatalogue, query);
  }

  private Future<HttpReply> serve(
      Call call, Feed feed, SourceFactory sources, Function<Reading, Future<Answer>> query) {
    return read(call)
        .compose(
            reading -> {

              // A node without a service or a record exists only for its own callers.
              String user = reading.permissions() + (call.namesOwnNode() ? " at home" : "");
              BlockingQueries.Source source = sources.of(feed, () -> reread(call).compose(query));
              return query
                  .apply(reading)
                  .compose(first -> indexed.reply(call, user, first, source));
            });
  }

  private Future<Reading> reread(Call call) {
    boolean consistent = call.mode() == ReadMode.CONSISTENT;
    return registry.read(
        call.renewedRequester(), consistent ? Consistency.LINEARIZABLE : Consistency.LOCAL);
  }

  private Future<Reading> read(Call call) {
    Requester requester = call.requester();
    if (call.mode() == ReadMode.CONSISTENT) {
      indexed.requireLeader(call);
      return registry.read(requester, Consistency.LINEARIZABLE);
    }
    if (call.mode() == ReadMode.STALE || registry.leaderId() == 0) {
      return registry.read(requester, Consistency.LOCAL);
    }
    return registry
        .read(requester.withTimeout(LEADER_WAIT_NS), Consistency.LINEARIZABLE)
        .recover(cause -> registry.read(requester, Consistency.LOCAL));
  }

  /** Returns the entries of the services that have one name. */
  private static Stream<ServiceEntry> entries(Reading reading, List<Service> services, Call call) {
    String datacenter = call.settings().datacenter();
    return entriesOf(reading, ListedInstance.allOf(services, reading, datacenter), call);
  }

  private static Stream<ServiceEntry> entriesOf(
      Reading reading, List<ListedInstance> listed, Call call) {
    return listed.stream().map(one -> one.toEntry(reading, call.settings().datacenter()));
  }

  /** Narrows a shape down by the parameters of a request. It refuses a bad one at once. */
  private static Shape selected(Call call, Shape shape) {
    Predicate<JsonObject> filter = filterOf(call, shape);
    boolean onlyPassing = call.isTrue("passing");
    List<String> tags = call.all("tag").stream().filter(tag -> !tag.isEmpty()).toList();
    List<String> nodeMeta = call.all("node-meta");
    return entry -> {
      boolean healthy = !onlyPassing || entry.state() == State.PASSING;
      boolean tagged = tags.stream().allMatch(entry::hasTag);
      boolean wanted = healthy && tagged && entry.node().hasMeta(nodeMeta);
      return wanted ? shape.of(entry).filter(filter) : Stream.empty();
    };
  }

  private static Predicate<JsonObject> filterOf(Call call, Shape shape) {
    JsonObject sample = shape.of(ServiceEntry.SAMPLE).findFirst().orElseThrow();
    return Filter.parse(call.text("filter"), sample, call.exchange()::reserve);
  }

  private byte[] encode(Stream<ServiceEntry> entries, Shape shape) {
    return json.elements(entries.flatMap(shape::of));
  }
}
