package io.mooring.dialect.consul.catalog;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.Retention;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.consul.agent.AgentIndex;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.agent.CheckDefinition;
import io.mooring.dialect.consul.agent.ConsulDetails;
import io.mooring.dialect.consul.agent.NodeRecord;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Removes the nodes of hosts that no longer exist, because there is no agent to leave the cluster
 * on their behalf (G8). A node is idle while it has no services, no live TTL check and no
 * successful probe. It is removed after being idle for a week, unless it is {@linkplain
 * NodeRecord#isPermanent permanent}.
 *
 * <p>The start of the idle period is stored as a mark in the node's record, so a new leader can
 * resume the countdown; see {@link Retention}. Confined to its event loop.
 */
public final class IdleNodeCollector implements LeaderTask.Job {

  private static final long RETENTION_NS = TimeUnit.DAYS.toNanos(7);
  private static final long SCAN_INTERVAL_NS = TimeUnit.HOURS.toNanos(1);
  private static final int MAX_WRITES_PER_TICK = 64;

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final AgentIndex index;
  private final Retention retention;
  private long lastScanNs;

  /**
   * A node to update.
   *
   * @param expiredMarkMs the node's idle-since time if the retention period has passed, otherwise 0
   */
  private record PendingUpdate(NodeKey nodeKey, long expiredMarkMs) {}

  public IdleNodeCollector(RegistryAccess registry, DialectLoop loop, AgentIndex index) {
    this.registry = registry;
    this.loop = loop;
    this.index = index;
    this.retention = new Retention(RETENTION_NS, registry::nowNs, registry::unixMs);
    this.lastScanNs = registry.nowNs();
  }

  @Override
  public Future<?> tick() {
    long nowNs = registry.nowNs();
    if (nowNs - lastScanNs < SCAN_INTERVAL_NS || registry.view().nodes().services().size() == 0) {
      return Future.succeededFuture();
    }
    return currentView()
        .compose(view -> {
          Retention.Cutoff cutoff = retention.observe(view.revision());
          return loop.offLoop(() -> findPendingUpdates(view, cutoff));
        })
        .compose(due -> {
          if (due.size() < MAX_WRITES_PER_TICK) {
            lastScanNs = nowNs;
          }
          return Future.join(due.stream().map(this::update).toList());
        })
        .compose(updated -> currentView())
        .onSuccess(view -> retention.observe(view.revision()))
        .onFailure(
            cause -> lastScanNs = nowNs); // a full store rejects marks, so wait for the next scan
  }

  private Future<CatalogueView> currentView() {
    return index.read(root(), Consistency.LINEARIZABLE).map(reading -> reading.view());
  }

  /**
   * Returns up to {@link #MAX_WRITES_PER_TICK} nodes that need to be marked, unmarked or removed.
   */
  private List<PendingUpdate> findPendingUpdates(CatalogueView view, Retention.Cutoff cutoff) {
    List<PendingUpdate> due = new ArrayList<>();
    for (Service nodes : view.nodes().all()) {
      if (view.isIncomplete(nodes.fullName().namespace())) {
        continue; // a node's services may have been omitted from the view
      }
      for (Instance node : nodes.allInstances()) {
        NodeKey nodeKey = new NodeKey(nodes.fullName().namespace(), NodeRecord.nameOf(node));
        NodeRecord record = NodeRecord.of(node);
        long sinceMs = record.idleSinceUnixMs();
        boolean expired = cutoff.hasExpired(node.modRevision(), Instant.ofEpochMilli(sinceMs));
        boolean needsUpdate =
            isIdle(nodeKey, record, node.checks()) ? sinceMs == 0 || expired : sinceMs != 0;
        if (needsUpdate
            && ConsulDetails.isConsulInstance(node)
            && due.size() < MAX_WRITES_PER_TICK) {
          due.add(new PendingUpdate(nodeKey, expired ? sinceMs : 0));
        }
      }
    }
    return due;
  }

  private boolean isIdle(NodeKey nodeKey, NodeRecord record, List<HealthCheck> checks) {
    return !record.isPermanent()
        && !index.table().hasInstances(nodeKey)
        && checks.stream().noneMatch(CheckDefinition::indicatesHostAlive);
  }

  private Future<?> update(PendingUpdate due) {
    return registry
        .instances()
        .update(root(), NodeRecord.keyOf(due.nodeKey), node -> applyUpdate(due, node));
  }

  private @Nullable InstanceDraft applyUpdate(PendingUpdate due, InstanceDraft node) {
    NodeRecord record = NodeRecord.of(node);
    if (!isIdle(due.nodeKey, record, node.checks())) {
      record.setIdleSince(0);
    } else if (record.idleSinceUnixMs() == 0) {
      record.setIdleSince(registry.unixMs());
    } else if (record.idleSinceUnixMs() == due.expiredMarkMs) {
      return null;
    }
    return node;
  }

  private Requester root() {
    return registry.store().root().withTimeout(ConsulApi.TIMEOUT_NS);
  }
}
