package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.EncodingCache;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.dialect.consul.http.ConsulSettings;
import io.mooring.registry.web.HttpMemory;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Derives a caller's node name from its host name, as a Consul agent does. RabbitMQ uses the node
 * name as a peer's host name. The first rule that applies wins:
 *
 * <ol>
 *   <li>The node named after the caller's host name, as resolved by this member, if that node has
 *       instances.
 *   <li>The node named after the address, if it has instances. This keeps heartbeats working after
 *       {@code --consul-nodes} changes.
 *   <li>The node that the host used under an earlier name: a node with this address that is not
 *       external and has instances or checks. If all of its instances and checks have failed, the
 *       address may have been reassigned to another host, so that node is used only for requests
 *       that name an ID.
 *   <li>The resolved host name, unless the node named after the address has a record and the node
 *       with the host name has none.
 *   <li>If the address has no host name, any node with that address: preferably one with instances,
 *       otherwise a stored one. As a result, a DNS outage renames no nodes, and {@code
 *       catalog/register} can name a host that is not in DNS.
 *   <li>The address itself.
 * </ol>
 *
 * <p>Confined to its event loop.
 */
public final class CallerNodeResolver {

  private static final long HOST_NAME_TTL_NS = TimeUnit.MINUTES.toNanos(1);
  private static final long LOOKUP_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);
  private static final int ENTRY_BYTES = 1_024;

  private record HostKey(String address) {}

  /** A cached reverse lookup. The name is empty if the address has none. */
  private record HostName(String name, long cachedAtNs) {}

  private final DialectLoop loop;
  private final AgentIndex index;
  private final HttpMemory budget;
  private final EncodingCache<String> nodesByAddress;

  public CallerNodeResolver(DialectLoop loop, AgentIndex index, HttpMemory budget) {
    this.loop = loop;
    this.index = index;
    this.budget = budget;
    this.nodesByAddress = new EncodingCache<>(budget, name -> ENTRY_BYTES);
  }

  /**
   * Returns the name of the caller's node. The caller is authenticated before any DNS lookup is
   * made.
   */
  public Future<String> nameOf(ConsulRequest call) {
    String address = call.exchange().callerAddress();
    return index
        .read(call.requester(), Consistency.LOCAL)
        .compose(
            reading -> hostName(address).compose(host -> chooseNode(reading.view(), call, host)));
  }

  private Future<String> chooseNode(CatalogueView view, ConsulRequest call, String host) {
    Namespace namespace = call.namespace();
    String address = call.exchange().callerAddress();
    if (!host.isEmpty() && index.table().hasInstances(new NodeKey(namespace, host))) {
      return Future.succeededFuture(host);
    }
    if (index.table().hasInstances(new NodeKey(namespace, address))) {
      return Future.succeededFuture(address);
    }
    boolean requestHasId = !call.pathSuffix().isEmpty();
    return nodesByAddress.get(
        loop,
        List.of(namespace.name(), address, host, requestHasId),
        view.revision(),
        () ->
            host.isEmpty()
                ? nodeOfUnresolvedHost(view, namespace, address)
                : previousNode(view, namespace, address, requestHasId)
                    .orElseGet(() -> nodeOfNewHost(view, namespace, address, host)));
  }

  private Optional<String> previousNode(
      CatalogueView view, Namespace namespace, String address, boolean evenIfFailed) {
    return nodesAt(view, namespace, address)
        .filter(name -> isInUse(view, new NodeKey(namespace, name), evenIfFailed))
        .findFirst();
  }

  private boolean isInUse(CatalogueView view, NodeKey nodeKey, boolean evenIfFailed) {
    Instance stored = NodeRecord.find(view, nodeKey);
    if (stored != null && !NodeRecord.of(stored).hasAgent()) {
      return false; // the node of an external service that shares the caller's address
    }
    if (stored != null && hasTtlOrProbeChecks(stored) && (evenIfFailed || appearsAlive(stored))) {
      return true;
    }
    return index.table().instancesOf(nodeKey).stream()
        .flatMap(name -> Stream.ofNullable(view.instance(name)))
        .anyMatch(
            instance -> evenIfFailed || !hasTtlOrProbeChecks(instance) || appearsAlive(instance));
  }

  private static boolean hasTtlOrProbeChecks(Instance owner) {
    return owner.checks().stream().anyMatch(CheckDefinition::hasTtlOrProbe);
  }

  private static boolean appearsAlive(Instance owner) {
    return owner.checks().stream().anyMatch(CheckDefinition::indicatesHostAlive);
  }

  private static String nodeOfNewHost(
      CatalogueView view, Namespace namespace, String address, String host) {
    return hasRecord(view, namespace, address) && !hasRecord(view, namespace, host)
        ? address
        : host;
  }

  private String nodeOfUnresolvedHost(CatalogueView view, Namespace namespace, String address) {
    return hasRecord(view, namespace, address)
        ? address
        : nodesAt(view, namespace, address).findFirst().orElse(address);
  }

  private static boolean hasRecord(CatalogueView view, Namespace namespace, String node) {
    return NodeRecord.find(view, new NodeKey(namespace, node)) != null;
  }

  /**
   * Returns the nodes at an address, in the same order on every member: those with instances first,
   * then stored ones.
   */
  private Stream<String> nodesAt(CatalogueView view, Namespace namespace, String address) {
    byte[] ip = new Endpoint("", address, 0).ip();
    Stream<String> stored =
        StreamSupport.stream(NodeRecord.allOf(view, namespace).spliterator(), false)
            .filter(node -> ip != null && Arrays.equals(node.ip(), ip))
            .map(NodeRecord::nameOf);
    return Stream.concat(index.table().nodesAt(namespace, address).stream().sorted(), stored)
        .filter(name -> !name.equals(ConsulSettings.SHARED_NODE));
  }

  /**
   * Returns the host name of an address. Only the first request waits for the lookup; later ones
   * get the cached result, which is refreshed in the background.
   */
  private Future<String> hostName(String address) {
    if (!(budget.cache().get(new HostKey(address)) instanceof HostName known)) {
      return lookUp(address, "");
    }
    if (loop.nowNs() - known.cachedAtNs() > HOST_NAME_TTL_NS) {
      cacheHostName(address, known.name());
      var _ = lookUp(address, known.name());
    }
    return Future.succeededFuture(known.name());
  }

  /**
   * Resolves the host name, and keeps the {@code known} one if the lookup fails or times out. The
   * JDK does not distinguish a DNS outage from an address that has no name.
   */
  private Future<String> lookUp(String address, String known) {
    Promise<String> result = Promise.promise();
    DialectLoop.Timer timer =
        loop.timer(LOOKUP_TIMEOUT_NS, () -> result.tryComplete(cacheHostName(address, known)));
    loop.reverseLookup(address)
        .otherwise(known)
        .onSuccess(name -> {
          timer.cancel();
          result.tryComplete(cacheHostName(address, name));
        });
    return result.future();
  }

  private String cacheHostName(String address, String name) {
    budget.cache().put(new HostKey(address), new HostName(name, loop.nowNs()), ENTRY_BYTES);
    return name;
  }
}
