package io.mooring.dialect.consul;

import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.History;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds Consul's instances by the ids that a node gives its services and checks. It follows the
 * catalogue's history when it is asked, so it costs nothing unless it is used. Confined to its
 * loop.
 */
final class AgentIndex {

  /** The scope of ids. */
  record Node(Namespace namespace, String name) {
    static Node of(Call call) {
      return new Node(call.namespace(), call.node());
    }
  }

  /** The instances of one node. */
  static final class Ids {
    final Map<String, InstanceName> services = new TreeMap<>();
    final Map<String, InstanceName> checks = new HashMap<>();
  }

  /** A state of the catalogue, with the ids of a node in it. They change with the next call. */
  record Found(Reading reading, Ids ids) {}

  private final RegistryAccess registry;
  private Map<Node, Ids> nodes = new HashMap<>();
  private long revision = -1;
  private long nextChange;
  private @Nullable Future<?> rebuilding;

  AgentIndex(RegistryAccess registry) {
    this.registry = registry;
  }

  /** Reads a node's ids, with all that the cluster has confirmed if {@code sure}. */
  Future<Found> read(CallContext context, Node node, boolean sure) {
    return registry.readWhatFits(context, sure).compose(reading -> current(reading.reader(), node));
  }

  /** Like {@link #read}, but asks the leader only if this member does not have what is wanted. */
  Future<Found> find(CallContext context, Node node, Predicate<Ids> wanted) {
    return read(context, node, false)
        .compose(
            found ->
                wanted.test(found.ids) ? Future.succeededFuture(found) : read(context, node, true));
  }

  /** Returns whether any node has an id. */
  boolean anyNodeHas(Predicate<Ids> wanted) {
    return nodes.values().stream().anyMatch(wanted);
  }

  private Future<Found> current(CatalogueService.Reader reader, Node node) {
    Reading reading = registry.again(reader);
    CatalogueView view = reading.view();
    History history = view.history();
    if (rebuilding == null
        && revision >= history.completeAfter()
        && nextChange >= history.start()) {
      for (; nextChange < history.end(); nextChange++) {
        Change change = history.get(nextChange);
        note(nodes, change.service(), change.before(), false);
        note(nodes, change.service(), change.after(), true);
      }
      revision = view.revision();
      return Future.succeededFuture(new Found(reading, nodes.getOrDefault(node, new Ids())));
    }
    Future<?> rebuilt = rebuilding == null ? rebuild(view) : rebuilding;
    return rebuilt.compose(done -> current(reader, node));
  }

  private Future<?> rebuild(CatalogueView view) {
    Promise<Void> done = Promise.promise();
    rebuilding = done.future();
    registry
        .offLoop(() -> indexOf(view))
        .onSuccess(
            built -> {
              nodes = built;
              revision = view.revision();
              nextChange = view.history().end();
            })
        .onComplete(ended -> rebuilding = null)
        .<Void>mapEmpty()
        .onComplete(done);
    return done.future();
  }

  private static Map<Node, Ids> indexOf(CatalogueView view) {
    Map<Node, Ids> nodes = new HashMap<>();
    for (TreeCursor<Service> services = view.services().cursor(); services.next(); ) {
      for (TreeCursor<Instance> all = services.value().instances().cursor(); all.next(); ) {
        note(nodes, services.value().fullName(), all.value(), true);
      }
    }
    return nodes;
  }

  private static void note(
      Map<Node, Ids> nodes, ServiceName service, @Nullable Instance instance, boolean present) {
    ConsulDetails kept = ConsulDetails.of(instance);
    if (instance == null || kept == null) {
      return;
    }
    InstanceName name = new InstanceName(service, instance.id());
    Node node = new Node(service.namespace(), kept.node());
    Ids ids = nodes.computeIfAbsent(node, any -> new Ids());
    BiConsumer<Map<String, InstanceName>, String> update =
        present ? (map, id) -> map.put(id, name) : (map, id) -> map.remove(id, name);
    update.accept(ids.services, kept.id());
    instance.checks().forEach(check -> update.accept(ids.checks, check.id()));
    if (ids.services.isEmpty()) {
      nodes.remove(node);
    }
  }
}
