package io.mooring.dialect.consul.agent;

import io.mooring.api.error.Code;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.consul.agent.AgentTable.LocalId;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.registry.web.Exchange;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the service or check ID in a request to instances. An instance that the caller can
 * neither read nor write is treated as nonexistent. Confined to its event loop.
 */
public final class AgentIndex {

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final AgentTable table;

  public AgentIndex(RegistryAccess registry, DialectLoop loop, AgentTable table) {
    this.registry = registry;
    this.loop = loop;
    this.table = table;
  }

  /** Returns the table, which is at least as recent as the last {@link #read}. */
  public AgentTable table() {
    return table;
  }

  /** Reads the catalog and brings the table up to date with it. */
  public Future<CatalogReading> read(Requester requester, Consistency consistency) {
    return registry.read(requester, consistency).compose(reading -> catchUp(requester, reading));
  }

  /** Like a linearizable {@link #read}, but contacts the leader at most once per request. */
  public Future<CatalogReading> readCurrent(Requester requester) {
    return read(requester, requester.consistency()).onSuccess(any -> requester.markCaughtUp());
  }

  private Future<CatalogReading> catchUp(Requester requester, CatalogReading reading) {
    CompletableFuture<?> building = table.catchUp(reading.view(), loop);
    if (building == null) {
      return Future.succeededFuture(reading);
    }
    Promise<Void> built = Promise.promise();
    var _ =
        building.whenComplete(
            (done, cause) -> loop.execute(() -> built.complete(null, unwrap(cause))));
    return built.future().compose(done -> read(requester, Consistency.LOCAL));
  }

  private static @Nullable Throwable unwrap(@Nullable Throwable cause) {
    return cause instanceof CompletionException wrapper ? wrapper.getCause() : cause;
  }

  /**
   * Returns the instances that have the ID on the caller's node, or fails with 404 if there are
   * none.
   *
   * <p>Reads locally first, and contacts the leader only after a miss. This member may not have
   * applied a registration made through another member yet, and Spring's client never recovers from
   * a spurious 404.
   */
  Future<List<InstanceName>> find(ConsulRequest call, LocalId id) {
    NodeKey nodeKey = NodeKey.of(call);
    return read(call.requester(), Consistency.LOCAL)
        .compose(reading -> filterAccessible(call, reading, findOwners(reading, nodeKey, id)))
        .compose(
            names -> names.isEmpty() ? findLinearizable(call, id) : Future.succeededFuture(names));
  }

  /**
   * Returns the instances that have the ID, plus the node's record if the ID names one of the
   * node's own checks.
   */
  public List<InstanceName> findOwners(CatalogReading reading, NodeKey nodeKey, LocalId id) {
    List<InstanceName> instances = table.find(nodeKey, id);
    Instance node = NodeRecord.find(reading.view(), nodeKey);
    if (id.kind() != LocalId.Kind.CHECK || node == null || node.check(id.text()) == null) {
      return instances;
    }
    return Stream.concat(instances.stream(), Stream.of(NodeRecord.keyOf(nodeKey))).toList();
  }

  private Future<List<InstanceName>> findLinearizable(ConsulRequest call, LocalId id) {
    return readCurrent(call.requester())
        .compose(reading ->
            filterAccessible(call, reading, findOwners(reading, NodeKey.of(call), id))
                .compose(names ->
                    names.isEmpty()
                        ? failUnknownId(call, reading, id)
                        : Future.succeededFuture(names)));
  }

  private <T> Future<T> failUnknownId(ConsulRequest call, CatalogReading reading, LocalId id) {
    boolean existsOnOtherNode =
        table.findOnAnyNode(call.namespace(), id).stream().anyMatch(name -> mayRead(reading, name));
    String hint =
        existsOnOtherNode
            ? ". This ID was registered from another address; see --consul-nodes=shared"
            : "";
    return requireWriteOfAnyInstance(call)
        .compose(allowed ->
            Future.failedFuture(Exchange.error(Code.NOT_FOUND, unknownIdMessage(id) + hint)));
  }

  /**
   * Returns the 404 message for an unknown ID. Some clients re-register based on the status code,
   * and others match the wording of older Consul servers.
   */
  static String unknownIdMessage(LocalId id) {
    String quoted = "\"" + id.text() + "\"";
    return switch (id.kind()) {
      case SERVICE -> "Unknown service ID " + quoted;
      case CHECK ->
          "Unknown check ID " + quoted + ": CheckID " + quoted + " does not have associated TTL";
    };
  }

  /**
   * Fails unless the caller may write at least one instance in the namespace, so that a caller with
   * no such permission gets a permission error regardless of the ID it names.
   */
  public Future<?> requireWriteOfAnyInstance(ConsulRequest call) {
    Keys instances = Keys.prefix(call.namespace().keys().serving());
    return registry.store().requireWriteOfAny(call.requester(), instances);
  }

  /** Filters {@code names} to the instances that the caller may read or write. */
  public Future<List<InstanceName>> filterAccessible(
      ConsulRequest call, CatalogReading reading, List<InstanceName> names) {
    if (names.stream().allMatch(name -> mayRead(reading, name))) {
      return Future.succeededFuture(names);
    }
    return filterWritable(call, names)
        .map(writable ->
            names.stream()
                .filter(name -> writable.contains(name) || mayRead(reading, name))
                .toList());
  }

  /** Filters {@code names} to the instances that the caller may write. */
  public Future<List<InstanceName>> filterWritable(ConsulRequest call, List<InstanceName> names) {
    List<? extends Future<?>> checks =
        names.stream()
            .map(name -> registry.instances().requireWrite(call.requester().tentative(), name))
            .toList();
    return Future.join(checks)
        .otherwiseEmpty()
        .map(done ->
            IntStream.range(0, names.size())
                .filter(i -> checks.get(i).succeeded())
                .mapToObj(names::get)
                .toList());
  }

  private static boolean mayRead(CatalogReading reading, InstanceName name) {
    Instance instance = reading.view().instance(name);
    return instance != null && reading.filter().matches(instance);
  }
}
