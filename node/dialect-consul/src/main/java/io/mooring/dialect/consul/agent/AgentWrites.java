package io.mooring.dialect.consul.agent;

import static io.mooring.registry.web.HttpTraffic.Type.RENEWAL;

import io.mooring.api.error.Code;
import io.mooring.api.registry.Regions;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.InstanceAccess;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.consul.agent.AgentTable.LocalId;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.agent.ServiceDefinition.OtherChecks;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The write routes under {@code agent}: registration, checks and maintenance mode. Requests
 * identify services and checks by their IDs on the caller's node. Confined to its event loop.
 *
 * <p>Several instances on a node may use the same check ID. In Consul, the last one takes over the
 * check and the others pass indefinitely. Here each instance keeps its own check, and a request for
 * that ID applies to all of them.
 */
public final class AgentWrites {

  private static final HttpReply DONE = HttpReply.empty(200);
  private static final String DEFAULT_REASON =
      "Maintenance mode is enabled for this service, but no reason was provided.";

  private final RegistryAccess registry;
  private final InstanceAccess instances;
  private final AgentIndex index;
  private final NodeWrites nodes;
  private final CheckOutputCache checkOutputs;

  public AgentWrites(
      RegistryAccess registry, AgentIndex index, NodeWrites nodes, CheckOutputCache checkOutputs) {
    this.registry = registry;
    this.nodes = nodes;
    this.checkOutputs = checkOutputs;
    this.instances = registry.instances();
    this.index = index;
  }

  public void addTo(ConsulApi api) {
    int maxBodyBytes = ConsulLimits.DEFINITION_BYTES;
    api.add("PUT", "agent/service/register", this::register).body(maxBodyBytes);
    api.add("PUT", "agent/service/deregister/", this::deregister);
    api.add("PUT", "agent/service/maintenance/", this::setServiceMaintenance);
    api.add("PUT", "agent/maintenance", this::setNodeMaintenance);
    api.add("PUT", "agent/check/register", this::registerCheck).body(maxBodyBytes);
    api.add("PUT", "agent/check/deregister/", this::deregisterCheck);
    api.add("PUT", "agent/check/pass/", call -> heartbeat(call, State.PASSING, call.text("note")))
        .countsAs(RENEWAL);
    api.add("PUT", "agent/check/warn/", call -> heartbeat(call, State.WARNING, call.text("note")))
        .countsAs(RENEWAL);
    api.add("PUT", "agent/check/fail/", call -> heartbeat(call, State.CRITICAL, call.text("note")))
        .countsAs(RENEWAL);
    api.add("PUT", "agent/check/update/", this::updateCheck).body(maxBodyBytes).countsAs(RENEWAL);
  }

  // Services.

  private Future<HttpReply> register(ConsulRequest call) {
    ConsulDetails.Node node = new ConsulDetails.Node(call.node(), call.exchange().callerAddress());
    ServiceDefinition definition = ServiceDefinition.ofAgent(call.body(), node);
    OtherChecks otherChecks =
        call.isTrue("replace-existing-checks") ? OtherChecks.REMOVE : OtherChecks.KEEP;
    return store(call, definition, otherChecks, view -> nodes.updateCallerAddress(call, view))
        .map(DONE);
  }

  /** Adds or replaces a service on the node named in its definition. */
  public Future<?> store(
      ConsulRequest call, ServiceDefinition definition, OtherChecks otherChecks) {
    return store(call, definition, otherChecks, view -> Future.succeededFuture());
  }

  private Future<?> store(
      ConsulRequest call,
      ServiceDefinition definition,
      OtherChecks otherChecks,
      Function<CatalogueView, Future<?>> prepareNode) {
    InstanceName requestedName = definition.details().nameIn(call.namespace());
    return instances
        .admit(call.requester(), requestedName, definition.healthChecks())
        .compose(admitted -> index.readCurrent(call.requester()))
        .compose(reading -> prepareNode.apply(reading.view()).map(reading))
        .compose(reading ->
            instances
                .resolve(call.requester(), requestedName)
                .compose(name -> takeOverChecks(call, reading, definition, name).map(name)))
        .compose(name -> storeAs(call, definition, name, otherChecks));
  }

  /**
   * Registers the instance under {@code name}. If its ID is already registered under another
   * service name, the instance moves and keeps its checks. The old registration is removed last, so
   * a rejected request removes nothing.
   */
  private Future<?> storeAs(
      ConsulRequest call,
      ServiceDefinition definition,
      InstanceName name,
      OtherChecks otherChecks) {
    NodeKey nodeKey = new NodeKey(call.namespace(), definition.details().node().name());
    List<InstanceName> formerNames =
        index.table().find(nodeKey, LocalId.ofService(definition.details().id())).stream()
            .filter(other -> !other.equals(name))
            .toList();
    AtomicReference<@Nullable InstanceDraft> formerDraft = new AtomicReference<>();
    InstanceRegistrar.Update captureFormer =
        draft -> {
          formerDraft.set(draft);
          return draft;
        };
    InstanceRegistrar.Registration registration =
        earlier -> {
          InstanceDraft other = formerDraft.get();
          InstanceDraft replaced = earlier == null ? other : earlier;
          InstanceDraft draft =
              earlier == null && other != null
                  ? definition.toDraftAfterRename(name, other, otherChecks)
                  : definition.toDraft(name, earlier, otherChecks);
          return withNodeEffects(definition, replaced, withRegion(draft, replaced));
        };
    return writeAll(
            formerNames, former -> instances.update(call.requester(), former, captureFormer))
        .compose(read -> instances.register(call.requester(), name, List.of(), registration))
        .compose(stored ->
            writeAll(formerNames, former -> remove(call.requester().forReplacement(), former)));
  }

  private InstanceDraft withRegion(InstanceDraft draft, @Nullable InstanceDraft earlier) {
    if (registry.region().isEmpty() || draft.metadata().containsKey(Regions.METADATA_KEY)) {
      return draft;
    }
    return ConsulDetails.of(draft)
        .withAddedMeta(Regions.METADATA_KEY)
        .writeTo(draft.recordRegion(registry.region(), earlier));
  }

  /**
   * Applies the node's effects before the instance is stored, so that an instance on a failing node
   * is never up, even briefly.
   */
  private InstanceDraft withNodeEffects(
      ServiceDefinition definition, @Nullable InstanceDraft earlier, InstanceDraft instance) {
    NodeKey nodeKey =
        new NodeKey(instance.name().service().namespace(), definition.details().node().name());
    CatalogueView view = registry.view();
    NodeEffects effects =
        earlier != null && NodeRecord.mayBeOmitted(view, nodeKey)
            ? NodeEffects.storedIn(earlier)
            : NodeEffects.of(view, nodeKey);
    return effects.isNone() ? instance : effects.applyTo(instance);
  }

  private Future<?> takeOverChecks(
      ConsulRequest call, CatalogReading reading, ServiceDefinition definition, InstanceName name) {
    NodeKey nodeKey = new NodeKey(call.namespace(), definition.details().node().name());
    Successor successor = new Successor(name, InstanceDraft.parseEndpoint(definition.endpoint()));
    return Future.all(
        definition.checks().stream()
            .map(check -> takeOverCheck(call, reading, nodeKey, check.id(), successor))
            .toList());
  }

  private Future<HttpReply> deregister(ConsulRequest call) {
    LocalId id = LocalId.ofService(call.requiredPathSuffix("service ID"));
    return applyById(call, id, name -> remove(call.requester(), name));
  }

  private Future<Boolean> remove(Requester requester, InstanceName name) {
    return instances.update(requester, name, draft -> null);
  }

  /**
   * Enables or disables service maintenance mode. It is implemented as a drain, so disabling it
   * also removes an operator's drain.
   */
  private Future<HttpReply> setServiceMaintenance(ConsulRequest call) {
    boolean enable = parseEnable(call);
    LocalId id = LocalId.ofService(call.requiredPathSuffix("service ID"));
    if (!enable) {
      return applyById(call, id, name -> undrain(call, name));
    }
    String reason = call.text("reason").isEmpty() ? DEFAULT_REASON : call.text("reason");
    return applyById(
        call,
        id,
        name -> instances.update(call.requester(), name, draft -> withMaintenance(draft, reason)));
  }

  private static boolean parseEnable(ConsulRequest call) {
    if (call.text("enable").isEmpty()) {
      throw Exchange.invalid("Missing value for enable");
    }
    return call.isTrue("enable");
  }

  private Future<HttpReply> setNodeMaintenance(ConsulRequest call) {
    return parseEnable(call)
        ? nodes.beginMaintenance(call, call.text("reason")).map(DONE)
        : nodes.removeCheck(call, NodeKey.of(call), NodeRecord.MAINTENANCE_CHECK_ID).map(DONE);
  }

  /** Puts the instance in maintenance mode. As in Consul, an existing reason is kept. */
  private static InstanceDraft withMaintenance(InstanceDraft draft, String reason) {
    ConsulDetails details = ConsulDetails.of(draft);
    String effectiveReason = details.maintenance().isEmpty() ? reason : details.maintenance();
    return details.withMaintenance(effectiveReason).writeTo(draft);
  }

  /**
   * Ends service maintenance mode. As in Consul, this succeeds even if the node remains in
   * maintenance mode.
   */
  private Future<Boolean> undrain(ConsulRequest call, InstanceName name) {
    return instances
        .undrain(call.requester(), name)
        .map(outcome -> {
          if (outcome.drainedByApplication()) {
            throw Exchange.invalid(
                "Cannot disable maintenance mode: the instance is marked as drained in its own"
                    + " registration");
          }
          return true;
        });
  }

  // Checks.

  private Future<HttpReply> registerCheck(ConsulRequest call) {
    Fields body = call.body();
    if (!body.isSet("Name")) {
      throw Exchange.invalid("Missing check name");
    }
    String id = body.text("ID", body.text("CheckID", body.text("Name")));
    CheckDefinition definition = CheckDefinition.ofAgent(body, id, call.exchange().callerAddress());
    if (!body.isSet("ServiceID")) {
      return nodes.addCheck(call, definition).map(DONE);
    }
    return applyById(
        call, LocalId.ofService(body.text("ServiceID")), name -> addCheck(call, name, definition));
  }

  private Future<Boolean> addCheck(
      ConsulRequest call, InstanceName name, CheckDefinition definition) {
    return instances
        .admit(call.requester(), name, List.of(definition.check()))
        .compose(admitted -> index.readCurrent(call.requester()))
        .compose(reading -> {
          Instance owner = reading.view().instance(name);
          if (owner == null) {
            return Future.succeededFuture();
          }
          Successor successor = new Successor(name, owner.endpoint());
          return takeOverCheck(call, reading, NodeKey.of(call), definition.id(), successor);
        })
        .compose(taken ->
            instances.update(call.requester(), name, draft -> withCheck(draft, definition)));
  }

  public static InstanceDraft withCheck(InstanceDraft draft, CheckDefinition definition) {
    definition.addTo(draft, draft.check(definition.id()));
    return ConsulDetails.of(draft)
        .withLabels(Map.of(definition.id(), definition.label()))
        .writeTo(draft);
  }

  /**
   * An instance that is registering a check, and may take that check over from a previous run of
   * the same application.
   */
  private record Successor(InstanceName name, Endpoint endpoint) {

    /**
     * Returns whether {@code other} is a previous run of this instance. Only one process can own a
     * port, so another instance of the same service at the same endpoint must be one.
     */
    boolean supersedes(InstanceName other, @Nullable Instance instance) {
      return instance != null
          && !other.equals(name)
          && other.service().equals(name.service())
          && endpoint.port() != 0
          && instance.endpoint().equals(endpoint);
    }
  }

  /**
   * Removes the check from previous runs of the instance. Otherwise, an application that restarts
   * under a new ID would keep its old registration alive with its heartbeats.
   */
  private Future<?> takeOverCheck(
      ConsulRequest call,
      CatalogReading reading,
      NodeKey nodeKey,
      String checkId,
      Successor successor) {
    return Future.all(
        index.table().find(nodeKey, LocalId.ofCheck(checkId)).stream()
            .filter(
                checkOwner -> successor.supersedes(checkOwner, reading.view().instance(checkOwner)))
            .map(checkOwner ->
                instances.update(
                    call.requester().forReplacement(),
                    checkOwner,
                    draft -> surrenderCheck(draft, checkId)))
            .toList());
  }

  /**
   * Removes the check from a previous run. If that was the instance's only check and had a TTL or
   * probe, returns null to deregister the instance, which would otherwise pass indefinitely.
   */
  private static @Nullable InstanceDraft surrenderCheck(InstanceDraft draft, String checkId) {
    HealthCheck removedCheck = draft.check(checkId);
    long checkCount = draft.checks().stream().filter(it -> !NodeEffects.isMirror(it)).count();
    if (removedCheck != null && CheckDefinition.hasTtlOrProbe(removedCheck) && checkCount == 1) {
      return null;
    }
    return withoutCheck(draft, checkId);
  }

  private Future<HttpReply> deregisterCheck(ConsulRequest call) {
    String id = call.requiredPathSuffix("check ID");
    if (id.startsWith(ServiceEntry.MAINTENANCE_PREFIX)) {
      String serviceId = id.substring(ServiceEntry.MAINTENANCE_PREFIX.length());
      return applyById(call, LocalId.ofService(serviceId), name -> undrain(call, name));
    }
    return applyById(
        call, LocalId.ofCheck(id), name -> removeCheck(call, NodeKey.of(call), name, id));
  }

  public Future<Boolean> removeCheck(
      ConsulRequest call, NodeKey nodeKey, InstanceName name, String checkId) {
    if (name.service().containsNodes()) {
      return nodes.removeCheck(call, nodeKey, checkId);
    }
    return instances.update(call.requester(), name, draft -> withoutCheck(draft, checkId));
  }

  private static InstanceDraft withoutCheck(InstanceDraft draft, String checkId) {
    return ConsulDetails.of(draft).writeTo(draft.removeCheck(checkId));
  }

  private Future<HttpReply> updateCheck(ConsulRequest call) {
    Fields body = call.body();
    return heartbeat(call, CheckDefinition.parseState(body.text("Status")), body.text("Output"));
  }

  /**
   * Renews a TTL check. If the status is unchanged, this rarely needs a write; see {@link
   * CheckOutputCache}.
   */
  private Future<HttpReply> heartbeat(ConsulRequest call, State state, String output) {
    String id = call.requiredPathSuffix("check ID");
    return applyById(
        call,
        LocalId.ofCheck(id),
        name -> {
          Supplier<Future<Boolean>> renew =
              () ->
                  instances
                      .renewCheck(call.requester(), name, id, state, output)
                      .compose(found ->
                          found
                              ? recordOutput(call, name, id, output).map(true)
                              : Future.succeededFuture(false));
          return name.service().containsNodes()
              ? nodes.withEffects(NodeKey.of(call), renew)
              : renew.get();
        });
  }

  /**
   * Records the heartbeat's output, and writes it to the store when that is due. A failed write is
   * ignored, because the heartbeat has already taken effect.
   */
  private Future<?> recordOutput(
      ConsulRequest call, InstanceName name, String checkId, String checkOutput) {
    if (!checkOutputs.offer(registry.view(), name, checkId, checkOutput, registry.unixMs())) {
      return Future.succeededFuture();
    }
    return instances
        .update(
            call.requester(),
            name,
            draft -> {
              HealthCheck check = draft.check(checkId);
              return check == null
                  ? draft
                  : draft.putCheck(check.withResult(check.state(), checkOutput));
            })
        .otherwiseEmpty();
  }

  /**
   * Applies a write to every instance that has the ID. A lagging member may know only some of them,
   * but it has caught up by the time a write completes, so the lookup is then repeated.
   *
   * @param write returns false if it did not find its target; if no write does, the request fails
   *     with 404
   */
  private Future<HttpReply> applyById(
      ConsulRequest call, LocalId id, Function<InstanceName, Future<Boolean>> write) {
    long knownRevision = registry.view().revision();
    return index
        .find(call, id)
        .compose(names ->
            applyToAll(call, names, write)
                .compose(found ->
                    registry.view().revision() == knownRevision
                        ? Future.succeededFuture(found)
                        : applyToNewlyFound(call, id, names, write)
                            .map(foundOthers -> found || foundOthers)))
        .map(found -> {
          if (!found) {
            throw Exchange.error(Code.NOT_FOUND, AgentIndex.unknownIdMessage(id));
          }
          return DONE;
        });
  }

  /**
   * Applies the write to the instances that the caller may write. If there are none, tries all of
   * {@code names}, so that the caller gets the permission error.
   */
  private Future<Boolean> applyToAll(
      ConsulRequest call, List<InstanceName> names, Function<InstanceName, Future<Boolean>> write) {
    if (names.size() == 1) {
      return write.apply(names.get(0));
    }
    return index
        .filterWritable(call, names)
        .compose(writable -> writeAll(writable.isEmpty() ? names : writable, write));
  }

  private Future<Boolean> applyToNewlyFound(
      ConsulRequest call,
      LocalId id,
      List<InstanceName> alreadyWritten,
      Function<InstanceName, Future<Boolean>> write) {
    return index
        .read(call.requester(), Consistency.LOCAL)
        .map(reading -> index.findOwners(reading, NodeKey.of(call), id))
        .compose(all ->
            index.filterWritable(
                call, all.stream().filter(it -> !alreadyWritten.contains(it)).toList()))
        .compose(others -> writeAll(others, write));
  }

  /** Runs the write for each instance, and returns whether any of them found its target. */
  public static Future<Boolean> writeAll(
      List<InstanceName> names, Function<InstanceName, Future<Boolean>> write) {
    List<Future<Boolean>> writes = names.stream().map(write).toList();
    return Future.all(writes).map(all -> writes.stream().anyMatch(Future::result));
  }
}
