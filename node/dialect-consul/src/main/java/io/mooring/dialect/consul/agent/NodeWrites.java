package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Read;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.InstanceAccess;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.agent.ConsulDetails.CheckLabel;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes node records and propagates their {@link NodeEffects} to the nodes' instances. Propagation
 * runs as root, because permission to write a node is enough to take its instances out of service.
 * {@code NodeEffectsReconciler} completes any propagation that a request leaves unfinished.
 * Confined to its event loop.
 */
public final class NodeWrites {

  private static final int MAX_CONCURRENT_WRITES = 32;
  private static final String DEFAULT_REASON =
      "Maintenance mode is enabled for this node, but no reason was provided. This is a default"
          + " message.";

  private final RegistryAccess registry;
  private final InstanceAccess instances;
  private final DialectLoop loop;
  private final AgentIndex index;

  public NodeWrites(RegistryAccess registry, DialectLoop loop, AgentIndex index) {
    this.registry = registry;
    this.instances = registry.instances();
    this.loop = loop;
    this.index = index;
  }

  /** Adds or replaces a node. {@code checks} are the checks included in this registration. */
  public Future<?> register(
      ConsulRequest call,
      NodeKey nodeKey,
      List<HealthCheck> checks,
      InstanceRegistrar.Registration node) {
    InstanceName key = NodeRecord.keyOf(nodeKey);
    return withEffects(nodeKey, () -> instances.register(call.requester(), key, checks, node));
  }

  /** Adds a check to the caller's node. */
  Future<?> addCheck(ConsulRequest call, CheckDefinition definition) {
    return register(
        call,
        NodeKey.of(call),
        List.of(definition.check()),
        earlier -> NodeRecord.withCheck(callerNodeDraft(call, earlier), definition));
  }

  /** Puts the caller's node in maintenance mode. As in Consul, an existing reason is kept. */
  Future<?> beginMaintenance(ConsulRequest call, String reason) {
    CheckDefinition maintenance =
        new CheckDefinition(
            new HealthCheck(NodeRecord.MAINTENANCE_CHECK_ID, null, 0, 0, 0, State.CRITICAL, ""),
            new CheckLabel("Node Maintenance Mode", reason.isEmpty() ? DEFAULT_REASON : reason));
    return register(
        call,
        NodeKey.of(call),
        List.of(),
        earlier -> {
          InstanceDraft node = callerNodeDraft(call, earlier);
          return node.check(maintenance.id()) == null
              ? NodeRecord.withCheck(node, maintenance)
              : node;
        });
  }

  private static InstanceDraft callerNodeDraft(
      ConsulRequest call, @Nullable InstanceDraft earlier) {
    String caller = call.exchange().callerAddress();
    InstanceDraft node =
        earlier == null ? NodeRecord.draft(NodeKey.of(call), caller, Map.of(), null) : earlier;
    if (!call.settings().sharesNode()) {
      NodeRecord.changeAddress(node, caller);
    }
    NodeRecord.of(node).setHasAgent();
    NodeRecord.of(node).setIdleSince(0);
    return node;
  }

  /**
   * Stores the caller's current address in the record of the caller's node, as an agent does for
   * its own node. Does nothing if the caller may not write the record.
   *
   * @param view from a linearizable read
   */
  Future<?> updateCallerAddress(ConsulRequest call, CatalogueView view) {
    NodeKey nodeKey = NodeKey.of(call);
    Instance stored = NodeRecord.find(view, nodeKey);
    if (stored == null || call.settings().sharesNode()) {
      return Future.succeededFuture();
    }
    NodeRecord record = NodeRecord.of(stored);
    if (record.hasAgent() && record.address().equals(call.exchange().callerAddress())) {
      return Future.succeededFuture();
    }
    InstanceName key = NodeRecord.keyOf(nodeKey);
    Supplier<Future<Boolean>> move =
        () -> instances.update(call.requester(), key, node -> callerNodeDraft(call, node));
    return index
        .filterWritable(call, List.of(key))
        .compose(writable ->
            writable.isEmpty() ? Future.succeededFuture(false) : withEffects(nodeKey, move));
  }

  /** Removes a node check. Returns false if the node has no record. */
  Future<Boolean> removeCheck(ConsulRequest call, NodeKey nodeKey, String checkId) {
    InstanceName key = NodeRecord.keyOf(nodeKey);
    return withEffects(
        nodeKey,
        () ->
            instances.update(
                call.requester(), key, node -> NodeRecord.withoutCheck(node, checkId)));
  }

  /** Runs a write to a node, and then updates the node's instances if the node may have changed. */
  <T> Future<T> withEffects(NodeKey nodeKey, Supplier<Future<T>> write) {
    Instance before = NodeRecord.find(registry.view(), nodeKey);
    return write
        .get()
        .compose(result ->
            isUnchanged(nodeKey, before)
                ? Future.succeededFuture(result)
                : applyEffects(List.of(nodeKey), List.of()).otherwiseEmpty().map(result));
  }

  private boolean isUnchanged(NodeKey nodeKey, @Nullable Instance before) {
    CatalogueView view = registry.view();
    return !NodeRecord.mayBeOmitted(view, nodeKey)
        && Objects.equals(before, NodeRecord.find(view, nodeKey));
  }

  /**
   * Applies the current node effects to all instances on {@code nodes}, and to the instances in
   * {@code additional}.
   */
  public Future<Void> applyEffects(Collection<NodeKey> nodes, Collection<InstanceName> additional) {
    return index
        .read(root(), Consistency.LOCAL)
        .compose(reading -> loop.offLoop(() -> findOutdated(reading.view(), nodes, additional)))
        .compose(outdated -> {
          Promise<Void> done = Promise.promise();
          rewrite(outdated, done);
          return done.future();
        });
  }

  private List<InstanceName> findOutdated(
      CatalogueView view, Collection<NodeKey> nodes, Collection<InstanceName> additional) {
    List<InstanceName> names = new ArrayList<>(additional);
    nodes.forEach(node -> names.addAll(index.table().instancesOf(node)));
    return names.stream().distinct().filter(name -> isOutdated(view, name)).toList();
  }

  private static boolean isOutdated(CatalogueView view, InstanceName name) {
    Instance instance = view.instance(name);
    return instance != null
        && ConsulDetails.isConsulInstance(instance)
        && !NodeEffects.of(view, nodeOf(name, instance)).areAppliedTo(instance);
  }

  private static NodeKey nodeOf(InstanceName name, Instance instance) {
    return new NodeKey(name.service().namespace(), ConsulDetails.of(instance).node().name());
  }

  /**
   * Updates the instances in batches. If one cannot be written, {@code done} fails, but the others
   * are still updated.
   */
  private void rewrite(List<InstanceName> names, Promise<Void> done) {
    if (names.isEmpty()) {
      done.tryComplete();
      return;
    }
    int count = Math.min(names.size(), MAX_CONCURRENT_WRITES);
    Future.join(names.subList(0, count).stream().map(this::rewrite).toList())
        .onFailure(done::tryFail)
        .onComplete(any -> loop.execute(() -> rewrite(names.subList(count, names.size()), done)));
  }

  /**
   * Applies the node's effects to one instance. Leaves it unchanged if the node's record may have
   * been omitted from the catalog.
   */
  private Future<?> rewrite(InstanceName name) {
    Instance instance = registry.view().instance(name);
    if (instance == null) {
      return Future.succeededFuture();
    }
    NodeKey node = nodeOf(name, instance);
    Future<Boolean> confirmedAbsent =
        NodeRecord.mayBeOmitted(registry.view(), node)
            ? isAbsentFromStore(node)
            : Future.succeededFuture(false);
    return confirmedAbsent.compose(absent ->
        instances.update(
            root(),
            name,
            draft -> {
              CatalogueView view = registry.view();
              boolean unknown = !absent && NodeRecord.mayBeOmitted(view, node);
              return unknown ? draft : NodeEffects.of(view, node).applyTo(draft);
            }));
  }

  private Future<Boolean> isAbsentFromStore(NodeKey node) {
    InstanceName key = NodeRecord.keyOf(node);
    Read serving = Read.key(key.servingKey()).keysOnly();
    Read standby = Read.key(key.standbyKey()).keysOnly();
    return registry
        .store()
        .transactions()
        .read(root(), Consistency.LINEARIZABLE, serving, standby)
        .map(found -> !found.one(serving).exists() && !found.one(standby).exists());
  }

  private Requester root() {
    return registry.store().root().withTimeout(ConsulApi.TIMEOUT_NS);
  }
}
