package io.mooring.dialect.consul.catalog;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.consul.agent.AgentIndex;
import io.mooring.dialect.consul.agent.AgentTable.Agent;
import io.mooring.dialect.consul.agent.CheckDefinition;
import io.mooring.dialect.consul.agent.ConsulDetails;
import io.mooring.dialect.consul.agent.NodeRecord;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Removes the nodes of hosts that have gone, since no agent leaves the cluster for them (G8). A
 * node is idle while it has no service, and no TTL check or probe that succeeds. It is removed
 * after a week of that, unless it is {@linkplain NodeRecord#isPermanent permanent}. The time is in
 * its record, so a new leader continues it. Confined to its loop.
 */
public final class IdleNodes implements LeaderTask.Duty {

  private static final long RETENTION_MS = TimeUnit.DAYS.toMillis(7);
  private static final long SCAN_INTERVAL_MS = TimeUnit.HOURS.toMillis(1);
  private static final int WRITES_PER_TICK = 64;

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final AgentIndex index;
  private long scannedUnixMs;

  public IdleNodes(RegistryAccess registry, DialectLoop loop, AgentIndex index) {
    this.registry = registry;
    this.loop = loop;
    this.index = index;
    this.scannedUnixMs = registry.unixMs();
  }

  @Override
  public Future<?> tick() {
    long nowMs = registry.unixMs();
    if (Math.abs(nowMs - scannedUnixMs) < SCAN_INTERVAL_MS
        || registry.view().nodes().services().size() == 0) {
      return Future.succeededFuture();
    }
    return index
        .read(root(), Consistency.LINEARIZABLE)
        .compose(reading -> loop.offLoop(() -> due(reading.view(), nowMs)))
        .compose(
            due -> {
              if (due.size() < WRITES_PER_TICK) {
                scannedUnixMs = nowMs;
              }
              return Future.join(due.stream().map(agent -> update(agent, nowMs)).toList());
            })
        .onFailure(cause -> scannedUnixMs = nowMs); // a full store takes no marks
  }

  /** Returns the first nodes that get a mark, lose it, or are removed. */
  private List<Agent> due(CatalogueView view, long nowMs) {
    List<Agent> due = new ArrayList<>();
    for (Service nodes : view.nodes().all()) {
      if (view.isIncomplete(nodes.fullName().namespace())) {
        continue; // the services of a node may be left out
      }
      for (Instance node : nodes.allInstances()) {
        Agent agent = new Agent(nodes.fullName().namespace(), NodeRecord.nameOf(node));
        NodeRecord record = NodeRecord.of(node);
        long sinceMs = record.idleSinceUnixMs();
        boolean changes =
            isIdle(agent, record, node.checks())
                ? sinceMs == 0 || nowMs - sinceMs >= RETENTION_MS
                : sinceMs != 0;
        if (changes && ConsulDetails.isConsuls(node) && due.size() < WRITES_PER_TICK) {
          due.add(agent);
        }
      }
    }
    return due;
  }

  private boolean isIdle(Agent agent, NodeRecord record, List<HealthCheck> checks) {
    return !record.isPermanent()
        && !index.table().has(agent)
        && checks.stream().noneMatch(CheckDefinition::showsLife);
  }

  private Future<?> update(Agent agent, long nowMs) {
    return registry
        .instances()
        .update(root(), NodeRecord.keyOf(agent), node -> next(agent, node, nowMs));
  }

  private @Nullable Draft next(Agent agent, Draft node, long nowMs) {
    NodeRecord record = NodeRecord.of(node);
    if (!isIdle(agent, record, node.checks())) {
      record.setIdleSince(0);
    } else if (record.idleSinceUnixMs() == 0) {
      record.setIdleSince(nowMs);
    } else if (nowMs - record.idleSinceUnixMs() >= RETENTION_MS) {
      return null;
    }
    return node;
  }

  private Requester root() {
    return registry.store().root().withTimeout(ConsulApi.TIMEOUT_NS);
  }
}
