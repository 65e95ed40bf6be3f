package io.mooring.dialect.consul.catalog;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.NamespaceSet;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.agent.ConsulDetails;
import io.mooring.dialect.consul.agent.NodeEffects;
import io.mooring.dialect.consul.agent.NodeRecord;
import io.mooring.dialect.consul.agent.NodeWrites;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.Set;

/**
 * Reconciles instances with their nodes' {@link NodeEffects} in the cases that no request handles:
 * a probe result, a TTL expiry, a request that failed partway, or a registration that raced with a
 * node change. The reconciler also examines the changes caused by its own writes, so the state
 * converges.
 *
 * <p>It performs no reads if no node is stored. Confined to its event loop.
 */
public final class NodeEffectsReconciler implements LeaderTask.Job {

  private final NodeWrites writes;
  private final CatalogueCursor instanceCursor;
  private final CatalogueCursor nodeCursor;
  private NamespaceSet incomplete = NamespaceSet.EMPTY;

  public NodeEffectsReconciler(DialectLoop loop, NodeWrites writes) {
    this.writes = writes;
    this.instanceCursor = loop.cursor();
    this.nodeCursor = instanceCursor.newNodeCursor();
  }

  @Override
  public void start() {
    instanceCursor.rewind();
  }

  @Override
  public Future<?> tick() {
    Candidates candidates = new Candidates();
    CatalogueView view = instanceCursor.deliver(candidates);
    nodeCursor.deliver(view, candidates);
    if (!incomplete.equals(view.shares().incomplete())) {
      incomplete = view.shares().incomplete();
      candidates.reset(
          view); // deleting a node that was omitted from the view produces no change event
    }
    candidates.instances.removeIf(name -> !mayBeAffected(view, name));
    if (candidates.nodes.isEmpty() && candidates.instances.isEmpty()) {
      return Future.succeededFuture();
    }
    return writes.applyEffects(candidates.nodes, candidates.instances).onFailure(cause -> start());
  }

  private static boolean mayBeAffected(CatalogueView view, InstanceName name) {
    if (view.service(ServiceName.nodesOf(name.service().namespace())) != null) {
      return true;
    }
    Instance instance = view.instance(name);
    return instance != null && NodeEffects.isFailedByNode(instance);
  }

  /** Collects the nodes and instances that may need reconciling. */
  private static final class Candidates implements CatalogueCursor.ChangeConsumer {
    private final Set<NodeKey> nodes = new HashSet<>();
    private final Set<InstanceName> instances = new HashSet<>();

    @Override
    public void reset(CatalogueView view) {
      for (Service service : view.servicesAndNodes()) {
        for (Instance instance : service.allInstances()) {
          if (service.fullName().containsNodes() || NodeEffects.isFailedByNode(instance)) {
            add(service.fullName(), instance);
          }
        }
      }
    }

    @Override
    public void applyChange(Change change) {
      add(change.service(), change.instance());
    }

    private void add(ServiceName service, Instance instance) {
      if (service.containsNodes()) {
        nodes.add(new NodeKey(service.namespace(), NodeRecord.nameOf(instance)));
      } else if (ConsulDetails.isConsulInstance(instance)) {
        instances.add(new InstanceName(service, instance.id()));
      }
    }
  }
}
