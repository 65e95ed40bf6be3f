package io.mooring.dialect.consul.catalog;

import io.mooring.api.registry.Regions;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.EncodingCache;
import io.mooring.dialect.FoldedNames;
import io.mooring.dialect.NodeIndex;
import io.mooring.dialect.NodeIndex.NodeName;
import io.mooring.dialect.NodeIndex.Revisions;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.agent.NodeEntry;
import io.mooring.dialect.consul.agent.NodeRecord;
import io.mooring.dialect.consul.agent.ServiceEntry;
import io.mooring.dialect.consul.agent.ServiceEntry.Summary;
import io.mooring.dialect.consul.http.BlockingQueries;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.dialect.consul.http.Filter;
import io.mooring.dialect.consul.http.IndexedReads;
import io.mooring.dialect.consul.http.IndexedReads.Feed;
import io.mooring.dialect.consul.http.IndexedResult;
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
 * The read routes under {@code catalog} and {@code health}, which list the instances from all APIs.
 *
 * <p>Service names are case-insensitive, so one Consul service corresponds to a list of catalog
 * services. Large responses are assembled from cached per-service encodings.
 */
public final class CatalogRoutes {

  /** How long a default-mode read waits for the leader before it falls back to the local state. */
  private static final long LEADER_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

  private static final String ANY_STATE = "any";
  private static final Set<String> STATES = Set.of(ANY_STATE, "passing", "warning", "critical");

  /** The parameters that {@link #applySelection} evaluates. */
  private static final List<String> SELECTION_PARAMETERS =
      List.of("passing", "tag", "node-meta", "filter");

  /** Caches shared by all of a member's event loops. */
  public static final class Caches {
    private final FoldedNames names = new FoldedNames();
    final SharedNodeIndex nodes;

    /** Encoded per-service response parts, in the format that {@link JsonParts} joins. */
    private final EncodingCache<byte[]> parts;

    public Caches(HttpMemory budget) {
      this.nodes = new SharedNodeIndex(CatalogFeeds.NAMING, budget::resizeNodeIndex);
      this.parts = new EncodingCache<>(budget, part -> part.length);
    }
  }

  /**
   * The cache key of a response part. A service's owners and its callers have separate entries, so
   * that they do not evict each other's.
   *
   * @param unmasked the services and nodes whose checks appear with their credentials
   */
  private record PartKey(String selector, String service, List<ServiceName> unmasked) {

    static PartKey of(
        String selector, String name, List<Service> services, CatalogReading reading) {
      ServiceName nodes = ServiceName.nodesOf(services.get(0).fullName().namespace());
      Stream<ServiceName> all =
          Stream.concat(Stream.of(nodes), services.stream().map(Service::fullName));
      return new PartKey(selector, name, all.filter(reading::maySeeCredentials).toList());
    }
  }

  /**
   * The version of a cached part. It covers the instances' nodes too, because the part includes
   * them.
   *
   * @param nodePermissions the caller's permissions, or null if the caller may read all nodes
   */
  private record PartVersion(
      RegistryAccess.Version servicesVersion,
      long nodesRevision,
      RegistryAccess.@Nullable Permissions nodePermissions) {}

  /** A catalog reading, with the revisions at which its namespaces and nodes last changed. */
  private record ReadingWithRevisions(CatalogReading reading, Revisions revisions) {

    PartVersion versionOf(List<Service> services) {
      boolean mayReadNodes = reading.mayReadNodes(services.get(0).fullName().namespace());
      return new PartVersion(
          reading.versionOf(services),
          revisions.ofNodes(services),
          mayReadNodes ? null : reading.permissions());
    }
  }

  /** Converts an entry to the JSON elements that it contributes to a list. */
  private interface EntryRenderer {
    Stream<JsonObject> render(ServiceEntry entry);
  }

  private static final EntryRenderer HEALTH = entry -> Stream.of(entry.toHealthJson());
  private static final EntryRenderer CATALOG = entry -> Stream.of(entry.toCatalogJson());
  private static final EntryRenderer CHECKS = ServiceEntry::checksJson;
  private static final EntryRenderer SERVICE = entry -> Stream.of(entry.serviceJson());

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final IndexedReads indexedReads;
  private final CatalogFeeds feeds;
  private final Caches caches;
  private final JsonParts json;

  public CatalogRoutes(
      RegistryAccess registry,
      DialectLoop loop,
      IndexedReads indexedReads,
      Caches caches,
      JsonParts json) {
    this.registry = registry;
    this.loop = loop;
    this.indexedReads = indexedReads;
    this.feeds = new CatalogFeeds(registry, loop, caches.nodes);
    this.caches = caches;
    this.json = json;
  }

  public void addTo(ConsulApi api) {
    api.add("GET", "health/service/", call -> serveService(call, HEALTH, regionOf(call)));
    api.add("GET", "catalog/service/", call -> serveService(call, CATALOG, ""));
    api.add("GET", "health/checks/", call -> serveService(call, CHECKS, ""));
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

  private String regionOf(ConsulRequest call) {
    return call.wantsAllRegions() ? "" : registry.region();
  }

  /**
   * Lists one service.
   *
   * @param region the region to prefer; empty to list all regions
   */
  private Future<HttpReply> serveService(
      ConsulRequest call, EntryRenderer routeRenderer, String region) {
    String name = RegistryAccess.escapeSegment(call.requiredPathSuffix("service name"));
    EntryRenderer renderer = applySelection(call, routeRenderer);
    Namespace namespace = call.namespace();
    String selector = call.selector();
    call.exchange()
        .setWatchedServices(
            new HttpTraffic.Interest(
                service ->
                    service.namespace().equals(namespace) && service.name().equalsIgnoreCase(name),
                /* byName= */ true));
    return serve(
        call,
        feeds.of(new ServiceName(namespace, name)),
        first -> {
          // Skip the node index if no node has ever been stored, because it would add nothing.
          ReadingWithRevisions revisionedReading =
              first.view().nodes().revision() == 0
                  ? new ReadingWithRevisions(first, Revisions.of(first.view()))
                  : withRevisions(first);
          CatalogReading reading = revisionedReading.reading;
          List<Service> services = caches.names.named(reading.view(), namespace, name);
          long revision = reading.view().revision();
          if (services.isEmpty()) {
            // There is no record of when an empty service last changed, so use the current revision
            // as its index.
            return Future.succeededFuture(
                new IndexedResult(JsonParts.array(List.of()), revision, revision));
          }
          long instancesRevision =
              Math.max(
                  services.stream().mapToLong(Service::revision).max().orElseThrow(),
                  caches.names.lastRemovalRevision(reading.view(), namespace, name));
          long index = Math.max(instancesRevision, revisionedReading.revisions.ofNodes(services));
          PartKey key = PartKey.of(selector, name, services, reading);
          Supplier<byte[]> encode =
              () -> encode(chosenEntries(reading, services, call, renderer, region), renderer);
          return caches
              .parts
              .get(loop, key, revisionedReading.versionOf(services), encode)
              .map(part -> new IndexedResult(JsonParts.array(List.of(part)), index, revision));
        });
  }

  /**
   * Chooses among the instances that the request selects, so that a tag or filter that matches
   * nothing usable in this region finds the other regions' instances.
   */
  private static Stream<ServiceEntry> chosenEntries(
      CatalogReading reading,
      List<Service> services,
      ConsulRequest call,
      EntryRenderer selection,
      String region) {
    Predicate<ListedInstance> isSelectedAndUp =
        one -> {
          ServiceEntry entry = one.toEntry(reading, call.settings().datacenter());
          return entry.state() != State.CRITICAL && selection.render(entry).findAny().isPresent();
        };
    List<ListedInstance> all = ListedInstance.allOf(services, reading, tagsOf(call));
    return entriesOf(
        reading,
        Regions.choose(all, isSelectedAndUp, region, one -> one.named().instance().region()),
        call);
  }

  /**
   * Adds last-change revisions to a reading. If the node index is not ready, this does not wait for
   * it, and conservatively treats any change as affecting the whole view.
   */
  private ReadingWithRevisions withRevisions(CatalogReading reading) {
    NodeIndex.Snapshot index = caches.nodes.poll(reading.view(), loop);
    return index == null
        ? new ReadingWithRevisions(reading, Revisions.of(reading.view()))
        : new ReadingWithRevisions(reading.at(index.view()), index.revisions());
  }

  private Future<HttpReply> checksInState(ConsulRequest call) {
    String state = call.requiredPathSuffix("check state");
    if (!STATES.contains(state)) {
      throw Exchange.invalid("the state must be any, passing, warning or critical");
    }
    EntryRenderer checks = applySelection(call, ServiceEntry::atLeastOneCheckJson);
    Predicate<JsonObject> filter = filterOf(call, CHECKS);
    Predicate<JsonObject> inState =
        check -> state.equals(ANY_STATE) || state.equals(check.getString("Status"));
    EntryRenderer renderer = entry -> checks.render(entry).filter(inState);
    // Monitors poll for the few failing checks, so don't convert the healthy instances for them.
    boolean wantsPassing = state.equals(ANY_STATE) || state.equals(State.PASSING.text());
    Predicate<Instance> relevant = one -> wantsPassing || !ServiceEntry.passesAllChecks(one);
    PartEncoder encoder =
        (reading, services) -> {
          List<ListedInstance> listed =
              ListedInstance.allOf(services, reading.only(relevant), tagsOf(call));
          return encode(entriesOf(reading, listed, call), renderer);
        };
    return serveAllServices(
        call,
        indexedReads::ofCatalogue,
        revisionedReading -> {
          Stream<JsonObject> nodeChecks =
              storedNodes(revisionedReading.reading, call)
                  .filter(node -> node.hasMeta(call.all("node-meta")))
                  .flatMap(NodeEntry::registeredChecksJson);
          List<byte[]> parts = new ArrayList<>();
          parts.add(json.elements(nodeChecks.filter(inState.and(filter))));
          parts.addAll(encodeParts(call, revisionedReading, encoder));
          return JsonParts.array(parts);
        });
  }

  /**
   * Serves {@code catalog/services}. Gateways rely on this blocking query to detect every change,
   * so it returns after any change, even if the service names are the same.
   */
  private Future<HttpReply> serviceNames(ConsulRequest call) {
    EntryRenderer renderer = applySelection(call, CATALOG);
    PartEncoder encoder =
        (reading, services) ->
            encodeNameAndTags(services.get(0).name(), tagLists(reading, services, call, renderer));
    return serveAllServices(
        call,
        indexedReads::ofCatalogueWithExactIndex,
        revisionedReading -> JsonParts.object(encodeParts(call, revisionedReading, encoder)));
  }

  /** Returns the tags of each selected instance. Only a selection needs the whole entries. */
  private static Stream<List<String>> tagLists(
      CatalogReading reading, List<Service> services, ConsulRequest call, EntryRenderer renderer) {
    if (SELECTION_PARAMETERS.stream().allMatch(name -> call.all(name).isEmpty())) {
      return reading.instances(services).stream().map(named -> Summary.of(named).tags());
    }
    return entries(reading, services, call)
        .filter(entry -> renderer.render(entry).findAny().isPresent())
        .map(entry -> entry.service().tags());
  }

  /**
   * Encodes one field that maps the service name to the tags of all selected instances. Returns no
   * bytes if no instance is selected.
   */
  private byte[] encodeNameAndTags(String name, Stream<List<String>> tagLists) {
    Iterator<List<String>> all = tagLists.iterator();
    boolean anySelected = all.hasNext();
    Set<String> tags = new TreeSet<>();
    all.forEachRemaining(tags::addAll);
    String decodedName = name.replace("%2F", "/").replace("%25", "%");
    return anySelected ? json.oneField(decodedName, List.copyOf(tags)) : new byte[0];
  }

  // Nodes. A node without a record exists implicitly through its instances.

  private Future<HttpReply> nodes(ConsulRequest call) {
    Predicate<JsonObject> filter = filterOf(call, entry -> Stream.of(entry.node().toJson()));
    Namespace namespace = call.namespace();
    return serveWithNodeIndex(
        call,
        feeds.of(namespace),
        index -> index.revisions().ofNamespace(namespace),
        (reading, index) -> {
          Map<String, Supplier<NodeEntry>> byName = new TreeMap<>();
          for (Instance stored : NodeRecord.allOf(reading.view(), call.namespace())) {
            if (reading.filter().matches(stored)) {
              byName.put(NodeRecord.nameOf(stored), () -> entryOf(stored, reading, call));
            }
          }
          for (NodeName node : index.nodesIn(namespace)) {
            index.instancesOn(node).stream()
                .filter(named -> reading.filter().matches(named.instance()))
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

  private static Stream<NodeEntry> storedNodes(CatalogReading reading, ConsulRequest call) {
    Iterable<Instance> all = NodeRecord.allOf(reading.view(), call.namespace());
    return StreamSupport.stream(all.spliterator(), false)
        .filter(reading.filter()::matches)
        .map(stored -> entryOf(stored, reading, call));
  }

  private static NodeEntry entryOf(
      Instance storedNode, CatalogReading reading, ConsulRequest call) {
    return NodeEntry.of(storedNode, "", reading, call.settings().datacenter());
  }

  private static NodeEntry nodeOf(NamedInstance named, CatalogReading reading, ConsulRequest call) {
    return ServiceEntry.of(named, reading, call.settings().datacenter()).node();
  }

  /** Lists a node's services. As in Consul, an unknown node gets 200 with a route-specific body. */
  private Future<HttpReply> servicesOfNode(
      ConsulRequest call,
      Function<Stream<JsonObject>, HttpReply> collect,
      @Nullable JsonObject ifUnknown) {
    EntryRenderer renderer = applySelection(call, SERVICE);
    return serveNode(
        call,
        HttpReply.json(200, ifUnknown),
        (node, entries) ->
            JsonParts.object(
                json.oneField("Node", node.toJson()),
                "Services",
                collect.apply(entries.flatMap(renderer::render))));
  }

  private HttpReply asMap(Stream<JsonObject> services) {
    return JsonParts.object(List.of(json.fieldsBy("ID", services)));
  }

  private HttpReply asList(Stream<JsonObject> services) {
    return JsonParts.array(List.of(json.elements(services)));
  }

  private Future<HttpReply> checksOfNode(ConsulRequest call) {
    Predicate<JsonObject> filter = filterOf(call, CHECKS);
    EntryRenderer serviceChecks = applySelection(call, CHECKS);
    return serveNode(
        call,
        JsonParts.array(List.of()),
        (node, entries) -> {
          byte[] nodeChecks = json.elements(node.allChecksJson().filter(filter));
          return JsonParts.array(List.of(nodeChecks, encode(entries, serviceChecks)));
        });
  }

  private Future<HttpReply> serveNode(
      ConsulRequest call,
      HttpReply notFoundReply,
      BiFunction<NodeEntry, Stream<ServiceEntry>, HttpReply> query) {
    NodeName name = new NodeName(call.namespace(), call.requiredPathSuffix("node name"));
    return serveWithNodeIndex(
        call,
        feeds.of(name),
        index -> index.revisionOf(name),
        (reading, index) -> {
          List<ListedInstance> onNode = ListedInstance.onNode(index.instancesOn(name), reading);
          NodeEntry node = findNode(call, reading, onNode);
          return node == null ? notFoundReply : query.apply(node, entriesOf(reading, onNode, call));
        });
  }

  private static @Nullable NodeEntry findNode(
      ConsulRequest call, CatalogReading reading, List<ListedInstance> onNode) {
    Instance stored =
        NodeRecord.find(reading.view(), new NodeKey(call.namespace(), call.pathSuffix()));
    if (stored != null && reading.filter().matches(stored)) {
      return entryOf(stored, reading, call);
    }
    if (!onNode.isEmpty()) {
      return nodeOf(onNode.get(0).named(), reading, call);
    }
    return call.targetsCallerNode() ? NodeEntry.ofCaller(call, reading) : null;
  }

  // Shared helpers.

  /** Creates the source for a blocking query, which determines what counts as a change. */
  private interface SourceFactory {
    BlockingQueries.Source of(Feed feed, Supplier<Future<IndexedResult>> read);
  }

  /** Encodes one service's part of a response. */
  private interface PartEncoder {
    byte[] encode(CatalogReading reading, List<Service> services);
  }

  /** Returns one part per service, re-encoding only the services that have changed. */
  private List<byte[]> encodeParts(
      ConsulRequest call, ReadingWithRevisions revisionedReading, PartEncoder encoder) {
    CatalogReading reading = revisionedReading.reading;
    String selector = call.selector();
    List<byte[]> parts = new ArrayList<>();
    for (List<Service> services :
        caches.names.byLowercaseName(reading.view(), call.namespace()).values()) {
      String name = services.get(0).name();
      Supplier<byte[]> encode = () -> encoder.encode(reading, services);
      parts.add(
          caches.parts.get(
              PartKey.of(selector, name, services, reading),
              revisionedReading.versionOf(services),
              encode));
    }
    return parts;
  }

  /**
   * Serves a query that any change in the namespace can affect. The query runs off the event loop.
   */
  private Future<HttpReply> serveAllServices(
      ConsulRequest call, SourceFactory sources, Function<ReadingWithRevisions, HttpReply> query) {
    Namespace namespace = call.namespace();
    return serve(
        call,
        feeds.of(namespace),
        sources,
        reading -> {
          ReadingWithRevisions revisionedReading = withRevisions(reading);
          long index = revisionedReading.revisions.ofNamespace(namespace);
          long revision = revisionedReading.reading.view().revision();
          return loop.offLoop(
              () -> new IndexedResult(query.apply(revisionedReading), index, revision));
        });
  }

  /** Serves a query that needs the node index. The query runs off the event loop. */
  private Future<HttpReply> serveWithNodeIndex(
      ConsulRequest call,
      Feed feed,
      ToLongFunction<NodeIndex.Snapshot> lastChange,
      BiFunction<CatalogReading, NodeIndex.Snapshot, HttpReply> query) {
    BiFunction<CatalogReading, NodeIndex.Snapshot, IndexedResult> response =
        (reading, index) ->
            new IndexedResult(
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
                .compose(index -> loop.offLoop(() -> response.apply(reading, index))));
  }

  private Future<HttpReply> serve(
      ConsulRequest call, Feed feed, Function<CatalogReading, Future<IndexedResult>> query) {
    return serve(call, feed, indexedReads::ofCatalogue, query);
  }

  private Future<HttpReply> serve(
      ConsulRequest call,
      Feed feed,
      SourceFactory sources,
      Function<CatalogReading, Future<IndexedResult>> query) {
    return read(call)
        .compose(reading -> {

          // A node with no services and no record is visible only to callers on that node, so
          // they cannot share a result with other callers.
          String variant = reading.permissions() + (call.targetsCallerNode() ? " at home" : "");
          BlockingQueries.Source source = sources.of(feed, () -> reread(call).compose(query));
          return query
              .apply(reading)
              .compose(first -> indexedReads.reply(call, variant, first, source));
        });
  }

  private Future<CatalogReading> reread(ConsulRequest call) {
    boolean consistent = call.mode() == ReadMode.CONSISTENT;
    return registry.read(
        call.requesterWithNewDeadline(), consistent ? Consistency.LINEARIZABLE : Consistency.LOCAL);
  }

  private Future<CatalogReading> read(ConsulRequest call) {
    Requester requester = call.requester();
    if (call.mode() == ReadMode.CONSISTENT) {
      indexedReads.requireLeader(call);
      return registry.read(requester, Consistency.LINEARIZABLE);
    }
    if (call.mode() == ReadMode.STALE || registry.leaderId() == 0) {
      return registry.read(requester, Consistency.LOCAL);
    }
    return registry
        .read(requester.withTimeout(LEADER_TIMEOUT_NS), Consistency.LINEARIZABLE)
        .recover(cause -> registry.read(requester, Consistency.LOCAL));
  }

  /**
   * Returns the entries of services whose names differ only in case. Instances without the
   * requested tags are dropped before they are converted.
   */
  private static Stream<ServiceEntry> entries(
      CatalogReading reading, List<Service> services, ConsulRequest call) {
    return entriesOf(reading, ListedInstance.allOf(services, reading, tagsOf(call)), call);
  }

  private static List<String> tagsOf(ConsulRequest call) {
    return call.all("tag").stream().filter(tag -> !tag.isEmpty()).toList();
  }

  private static Stream<ServiceEntry> entriesOf(
      CatalogReading reading, List<ListedInstance> listed, ConsulRequest call) {
    return listed.stream().map(one -> one.toEntry(reading, call.settings().datacenter()));
  }

  /**
   * Restricts a renderer to what the request's parameters select. Invalid parameters are rejected
   * immediately.
   */
  private static EntryRenderer applySelection(ConsulRequest call, EntryRenderer renderer) {
    Predicate<JsonObject> filter = filterOf(call, renderer);
    Predicate<ServiceEntry> wanted = entryFilter(call);
    return entry -> wanted.test(entry) ? renderer.render(entry).filter(filter) : Stream.empty();
  }

  /** Applies the parameters that can be evaluated before an entry is rendered as JSON. */
  private static Predicate<ServiceEntry> entryFilter(ConsulRequest call) {
    boolean onlyPassing = call.isTrue("passing");
    List<String> tags = tagsOf(call);
    List<String> nodeMeta = call.all("node-meta");
    return entry -> {
      boolean healthy = !onlyPassing || entry.state() == State.PASSING;
      return healthy && entry.hasTags(tags) && entry.node().hasMeta(nodeMeta);
    };
  }

  private static Predicate<JsonObject> filterOf(ConsulRequest call, EntryRenderer renderer) {
    JsonObject sample = renderer.render(ServiceEntry.SAMPLE).findFirst().orElseThrow();
    return Filter.parse(call.text("filter"), sample, call.exchange()::reserve);
  }

  private byte[] encode(Stream<ServiceEntry> entries, EntryRenderer renderer) {
    return json.elements(entries.flatMap(renderer::render));
  }
}
