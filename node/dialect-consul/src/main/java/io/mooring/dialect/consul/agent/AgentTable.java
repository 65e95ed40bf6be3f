package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.consul.http.ConsulRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the instances registered through the Consul API by node and by service or check ID. It
 * catches up with the catalog only on demand, so it costs nothing if unused. It does not check
 * permissions.
 *
 * <p>There is one table per member, because its size grows with the catalog. It is thread-safe, so
 * a lookup may reflect a later state than the one the caller caught up to.
 */
public final class AgentTable {

  /** A node in a namespace, which is the scope of service and check IDs. */
  public record NodeKey(Namespace namespace, String node) {
    public static NodeKey of(ConsulRequest call) {
      return new NodeKey(call.namespace(), call.node());
    }
  }

  /**
   * A service or check ID. Several instances on a node can have the same ID: they may share a check
   * ID, and a renamed service stays registered under its old name until a second write, which may
   * fail, removes it.
   */
  public record LocalId(Kind kind, String text) {

    enum Kind {
      SERVICE,
      CHECK
    }

    public static LocalId ofService(String text) {
      return new LocalId(Kind.SERVICE, text);
    }

    public static LocalId ofCheck(String text) {
      return new LocalId(Kind.CHECK, text);
    }
  }

  /** The instances on one node. */
  private static final class NodeInstances {
    private final InstancesById services = new InstancesById();
    private final InstancesById checks = new InstancesById();

    /** The node's address, taken from the most recently added instance. */
    private String address = "";

    List<InstanceName> find(LocalId id) {
      return (id.kind() == LocalId.Kind.CHECK ? checks : services).of(id.text());
    }
  }

  /** Maps IDs of one kind to instances, most recently added first. */
  private static final class InstancesById {
    private final Map<String, List<InstanceName>> byId = new TreeMap<>();

    List<InstanceName> of(String id) {
      return List.copyOf(byId.getOrDefault(id, List.of()));
    }

    List<InstanceName> all() {
      return byId.values().stream().flatMap(List::stream).toList();
    }

    boolean isEmpty() {
      return byId.isEmpty();
    }

    void add(String id, InstanceName name) {
      List<InstanceName> names = byId.computeIfAbsent(id, any -> new ArrayList<>(1));
      if (!names.contains(name)) {
        names.add(0, name);
      }
    }

    void remove(String id, InstanceName name) {
      List<InstanceName> names = byId.get(id);
      if (names != null && names.remove(name) && names.isEmpty()) {
        byId.remove(id);
      }
    }
  }

  private Map<NodeKey, NodeInstances> instancesByNode = new HashMap<>();
  private @Nullable CatalogueCursor cursor;

  /**
   * Completes when the rebuild triggered by the last cursor reset has finished. Rebuilds run off
   * the event loops.
   */
  private CompletableFuture<?> built = CompletableFuture.completedFuture(null);

  /**
   * Applies the changes up to {@code view}. Returns null on success, or, if the table is being
   * rebuilt, a future to wait for before calling again.
   */
  synchronized @Nullable CompletableFuture<?> catchUp(CatalogueView view, DialectLoop loop) {
    if (cursor == null || built.isCompletedExceptionally()) {
      cursor = loop.cursor();
    }
    if (built.isDone()) {
      cursor.deliver(view, new ChangeApplier(loop));
    }
    return built.isDone() && !built.isCompletedExceptionally() ? null : built;
  }

  public synchronized List<InstanceName> find(NodeKey nodeKey, LocalId id) {
    NodeInstances nodeInstances = instancesByNode.get(nodeKey);
    return nodeInstances == null ? List.of() : nodeInstances.find(id);
  }

  /** Returns the node's instances, sorted by service ID. */
  public synchronized List<InstanceName> instancesOf(NodeKey nodeKey) {
    NodeInstances nodeInstances = instancesByNode.get(nodeKey);
    return nodeInstances == null ? List.of() : nodeInstances.services.all();
  }

  /** Returns whether the node has any instances. */
  public synchronized boolean hasInstances(NodeKey nodeKey) {
    return instancesByNode.containsKey(nodeKey);
  }

  /**
   * Returns the node address recorded in the node's instances, or an empty string if it has none.
   */
  public synchronized String addressOf(NodeKey nodeKey) {
    NodeInstances nodeInstances = instancesByNode.get(nodeKey);
    return nodeInstances == null ? "" : nodeInstances.address;
  }

  /** Returns the names of the nodes whose instances record the given node address. */
  synchronized List<String> nodesAt(Namespace namespace, String address) {
    return instancesByNode.entrySet().stream()
        .filter(entry -> entry.getValue().address.equals(address))
        .filter(entry -> entry.getKey().namespace().equals(namespace))
        .map(entry -> entry.getKey().node())
        .toList();
  }

  /** Returns the instances that have the ID on any node in the namespace. */
  synchronized List<InstanceName> findOnAnyNode(Namespace namespace, LocalId id) {
    return instancesByNode.entrySet().stream()
        .filter(entry -> entry.getKey().namespace().equals(namespace))
        .flatMap(entry -> entry.getValue().find(id).stream())
        .toList();
  }

  private synchronized void replace(Map<NodeKey, NodeInstances> table) {
    instancesByNode = table;
  }

  /** Applies catalog changes to the table. Called with the table's lock held. */
  private final class ChangeApplier implements CatalogueCursor.ChangeConsumer {
    private final DialectLoop loop;

    ChangeApplier(DialectLoop loop) {
      this.loop = loop;
    }

    @Override
    public void reset(CatalogueView view) {
      built =
          loop.offLoop(() -> buildTable(view))
              .toCompletionStage()
              .thenAccept(AgentTable.this::replace)
              .toCompletableFuture();
    }

    @Override
    public void applyChange(Change change) {
      remove(change.service(), change.before());
      add(instancesByNode, change.service(), change.after());
    }
  }

  private static Map<NodeKey, NodeInstances> buildTable(CatalogueView view) {
    Map<NodeKey, NodeInstances> table = new HashMap<>();
    for (Service service : view.allServices()) {
      for (Instance instance : service.allInstances()) {
        add(table, service.fullName(), instance);
      }
    }
    return table;
  }

  private static void add(
      Map<NodeKey, NodeInstances> table, ServiceName service, @Nullable Instance instance) {
    if (instance == null || !ConsulDetails.isConsulInstance(instance)) {
      return;
    }
    ConsulDetails details = ConsulDetails.of(instance);
    InstanceName name = new InstanceName(service, instance.id());
    NodeKey nodeKey = new NodeKey(service.namespace(), details.node().name());
    NodeInstances nodeInstances = table.computeIfAbsent(nodeKey, any -> new NodeInstances());
    nodeInstances.services.add(details.id(), name);
    nodeInstances.address = details.node().address();
    for (HealthCheck check : instance.checks()) {
      nodeInstances.checks.add(check.id(), name);
    }
  }

  private void remove(ServiceName service, @Nullable Instance instance) {
    if (instance == null || !ConsulDetails.isConsulInstance(instance)) {
      return;
    }
    ConsulDetails details = ConsulDetails.of(instance);
    InstanceName name = new InstanceName(service, instance.id());
    NodeKey nodeKey = new NodeKey(service.namespace(), details.node().name());
    NodeInstances nodeInstances = instancesByNode.getOrDefault(nodeKey, new NodeInstances());
    nodeInstances.services.remove(details.id(), name);
    for (HealthCheck check : instance.checks()) {
      nodeInstances.checks.remove(check.id(), name);
    }
    if (nodeInstances.services.isEmpty()) {
      instancesByNode.remove(nodeKey);
    }
  }
}
