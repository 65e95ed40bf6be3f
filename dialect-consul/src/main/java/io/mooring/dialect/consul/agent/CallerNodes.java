package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.Encodings;
import io.mooring.dialect.consul.agent.AgentTable.Agent;
import io.mooring.dialect.consul.http.Call;
import io.mooring.dialect.consul.http.ConsulSettings;
import io.mooring.registry.web.HttpMemory;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Names the node of a caller after its host, as an agent of Consul names itself. RabbitMQ takes
 * that name for the host of a peer. The first of these rules that applies decides:
 *
 * <ol>
 *   <li>The node that is named after the address keeps its callers while it has instances or a
 *       record, and the host's has neither. So a change of the flag strands no heartbeat.
 *   <li>The name that the member's resolver has for the address.
 *   <li>The node with that address: one that has instances, or else a stored one. So an outage of
 *       DNS renames nothing, and {@code catalog/register} can name a host that DNS does not know.
 *   <li>The address.
 * </ol>
 *
 * Confined to its loop.
 */
public final class CallerNodes {

  private static final long NAME_LIFETIME_NS = TimeUnit.MINUTES.toNanos(1);
  private static final long LOOKUP_WAIT_NS = TimeUnit.SECONDS.toNanos(2);
  private static final int ENTRY_BYTES = 1_024;

  private record HostKey(String address) {}

  /** The result of a lookup; the name is empty if there is none. */
  private record HostName(String name, long sinceNs) {}

  private final DialectLoop loop;
  private final AgentIndex index;
  private final HttpMemory budget;
  private final Encodings<String> nodesByAddress;

  public CallerNodes(DialectLoop loop, AgentIndex index, HttpMemory budget) {
    this.loop = loop;
    this.index = index;
    this.budget = budget;
    this.nodesByAddress = new Encodings<>(budget, name -> ENTRY_BYTES);
  }

  /** Returns the name of the caller's node. Only an authenticated caller causes a lookup. */
  public Future<String> nameOf(Call call) {
    String address = call.exchange().caller();
    return index
        .read(call.requester(), Consistency.LOCAL)
        .compose(
            reading ->
                hostName(address)
                    .compose(host -> choose(reading.view(), call.namespace(), address, host)));
  }

  private Future<String> choose(
      CatalogueView view, Namespace namespace, String address, String host) {
    if (host.isEmpty()) {
      return nodesByAddress.get(
          loop,
          List.of(namespace.name(), address),
          view.revision(),
          () -> nodeAt(view, namespace, address));
    }
    boolean keepsAddress =
        exists(view, new Agent(namespace, address)) && !exists(view, new Agent(namespace, host));
    return Future.succeededFuture(keepsAddress ? address : host);
  }

  private boolean exists(CatalogueView view, Agent agent) {
    return index.table().has(agent) || NodeRecord.find(view, agent) != null;
  }

  private String nodeAt(CatalogueView view, Namespace namespace, String address) {
    if (exists(view, new Agent(namespace, address))) {
      return address;
    }
    return index.table().nodesAt(namespace, address).stream()
        .filter(name -> !name.equals(ConsulSettings.SHARED_NODE))
        .min(Comparator.naturalOrder())
        .orElseGet(() -> storedNodeAt(view, namespace, address));
  }

  private static String storedNodeAt(CatalogueView view, Namespace namespace, String address) {
    byte[] ip = new Endpoint("", address, 0).ip();
    for (Instance node : NodeRecord.allOf(view, namespace)) {
      if (ip != null && Arrays.equals(node.ip(), ip)) {
        return NodeRecord.nameOf(node);
      }
    }
    return address;
  }

  /** Only the first request of an address waits; later ones get the last result. */
  private Future<String> hostName(String address) {
    if (!(budget.cache().get(new HostKey(address)) instanceof HostName known)) {
      return lookUp(address, "");
    }
    if (loop.nowNs() - known.sinceNs() > NAME_LIFETIME_NS) {
      remember(address, known.name());
      var unused = lookUp(address, known.name());
    }
    return Future.succeededFuture(known.name());
  }

  /**
   * A lookup that fails or is late keeps the known name: the JDK reports an outage of DNS as it
   * does an address without a name.
   */
  private Future<String> lookUp(String address, String known) {
    Promise<String> result = Promise.promise();
    DialectLoop.Timer timer =
        loop.timer(LOOKUP_WAIT_NS, () -> result.tryComplete(remember(address, known)));
    loop.hostName(address)
        .otherwise(known)
        .onSuccess(
            name -> {
              timer.cancel();
              result.tryComplete(remember(address, name));
            });
    return result.future();
  }

  private String remember(String address, String name) {
    budget.cache().put(new HostKey(address), new HostName(name, loop.nowNs()), ENTRY_BYTES);
    return name;
  }
}
