package io.mooring.dialect.consul.catalog;

import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.InstanceAccess;
import io.mooring.dialect.NodeIndex;
import io.mooring.dialect.NodeIndex.NodeName;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.consul.agent.AgentIndex;
import io.mooring.dialect.consul.agent.AgentTable.LocalId;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.agent.AgentWrites;
import io.mooring.dialect.consul.agent.CheckDefinition;
import io.mooring.dialect.consul.agent.ConsulDetails;
import io.mooring.dialect.consul.agent.NodeRecord;
import io.mooring.dialect.consul.agent.NodeWrites;
import io.mooring.dialect.consul.agent.ServiceDefinition;
import io.mooring.dialect.consul.agent.ServiceDefinition.OtherChecks;
import io.mooring.dialect.consul.agent.ServiceEntry;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The write routes under {@code catalog}, which can target any node. A request to remove something
 * that is listed on a node is never ignored, whichever API registered it: the request either
 * removes it or is rejected. As in Consul, removing something that does not exist succeeds.
 * Confined to its event loop.
 */
public final class CatalogWrites {

  private static final HttpReply DONE = HttpReply.json(200, true);

  private final InstanceAccess instances;
  private final DialectLoop loop;
  private final AgentIndex index;
  private final SharedNodeIndex nodeIndex;
  private final AgentWrites agentWrites;
  private final NodeWrites nodeWrites;

  public CatalogWrites(
      RegistryAccess registry,
      DialectLoop loop,
      AgentIndex index,
      CatalogRoutes.Caches caches,
      AgentWrites agentWrites,
      NodeWrites nodeWrites) {
    this.instances = registry.instances();
    this.loop = loop;
    this.index = index;
    this.nodeIndex = caches.nodes;
    this.agentWrites = agentWrites;
    this.nodeWrites = nodeWrites;
  }

  public void addTo(ConsulApi api) {
    api.add("PUT", "catalog/register", this::register).body(ConsulLimits.DEFINITION_BYTES);
    api.add("PUT", "catalog/deregister", this::deregister).body(ConsulLimits.DEFINITION_BYTES);
  }

  private Future<HttpReply> register(ConsulRequest call) {
    Fields body = call.body();
    call.requireInScope(body.object("Service"));
    CatalogRegistration registration = new CatalogRegistration(body);
    return index
        .requireWriteOfAnyInstance(call)
        .compose(allowed -> index.readCurrent(call.requester()))
        .compose(reading -> new RegisterRequest(call, reading, registration).write())
        .map(DONE);
  }

  /**
   * One {@code catalog/register} request. Its keys are not written atomically, so it validates as
   * much as possible before the first write.
   */
  private final class RegisterRequest {
    private final ConsulRequest call;
    private final CatalogReading reading;
    private final CatalogRegistration registration;
    private final NodeKey nodeKey;

    RegisterRequest(ConsulRequest call, CatalogReading reading, CatalogRegistration registration) {
      this.call = call;
      this.reading = reading;
      this.registration = registration;
      this.nodeKey = new NodeKey(call.namespace(), registration.node());
    }

    Future<?> write() {
      ServiceDefinition service = registration.service(currentAddress());
      Map<InstanceName, List<CheckDefinition>> otherChecks = new LinkedHashMap<>();
      List<Future<?>> permissions = new ArrayList<>();
      registration
          .checksOfOtherServices()
          .forEach((id, checks) ->
              permissions.add(findWritableService(id).map(it -> otherChecks.put(it, checks))));
      if (service != null) {
        InstanceName name = service.details().nameIn(nodeKey.namespace());
        permissions.add(instances.requireWrite(call.requester(), name));
      }
      return Future.all(permissions)
          .compose(allowed -> writeNode())
          .compose(done ->
              service == null
                  ? Future.succeededFuture()
                  : agentWrites.store(call, service, OtherChecks.KEEP).mapEmpty())
          .compose(
              done -> Future.all(otherChecks.entrySet().stream().map(this::addChecks).toList()));
    }

    /** Returns the node's current address, or an empty string if the node does not exist. */
    private String currentAddress() {
      Instance stored = NodeRecord.find(reading.view(), nodeKey);
      if (stored != null) {
        return NodeRecord.of(stored).address();
      }
      return isCallerNode() ? call.exchange().callerAddress() : index.table().addressOf(nodeKey);
    }

    private boolean isCallerNode() {
      return nodeKey.node().equals(call.node());
    }

    private Future<InstanceName> findWritableService(String serviceId) {
      return index
          .filterAccessible(
              call, reading, index.table().find(nodeKey, LocalId.ofService(serviceId)))
          .compose(found -> {
            if (found.isEmpty()) {
              throw Exchange.invalid(
                  "failed inserting check: Missing service registration on node \""
                      + nodeKey.node()
                      + "\"");
            }
            return instances.requireWrite(call.requester(), found.get(0)).map(found.get(0));
          });
    }

    /**
     * Writes the node record. If the caller may not write the record and the request does not need
     * one, the node stays implicit, so permission for the service alone is enough.
     */
    private Future<?> writeNode() {
      String address = currentAddress();
      if (registration.skipsNodeUpdate()
          && !address.isEmpty()
          && registration.nodeChecks().isEmpty()) {
        return Future.succeededFuture();
      }
      return index
          .filterWritable(call, List.of(NodeRecord.keyOf(nodeKey)))
          .compose(writable -> {
            if (writable.isEmpty() && !registration.needsNodeRecord()) {
              return Future.succeededFuture();
            }
            return nodeWrites
                .register(
                    call,
                    nodeKey,
                    List.of(),
                    earlier -> registration.toDraft(nodeKey, earlier, address, isCallerNode()))
                .mapEmpty();
          });
    }

    private Future<?> addChecks(Map.Entry<InstanceName, List<CheckDefinition>> checks) {
      return instances.update(
          call.requester(),
          checks.getKey(),
          draft -> {
            checks.getValue().forEach(check -> AgentWrites.withCheck(draft, check));
            return draft;
          });
    }
  }

  private Future<HttpReply> deregister(ConsulRequest call) {
    Fields body = call.body();
    if (!body.isSet("Node")) {
      throw Exchange.invalid("Must provide node");
    }
    NodeKey nodeKey = new NodeKey(call.namespace(), body.text("Node"));
    String serviceId = body.text("ServiceID");
    String checkId = body.text("CheckID");
    Future<Boolean> removed =
        serviceId.isEmpty()
            ? Future.succeededFuture(false)
            : removeLocallyKnown(call, nodeKey, serviceId);
    return removed
        .compose(any -> index.requireWriteOfAnyInstance(call))
        .compose(allowed -> index.readCurrent(call.requester()))
        .compose(reading ->
            new DeregisterRequest(call, reading, nodeKey, removed.result())
                .remove(serviceId, checkId))
        .map(DONE);
  }

  /**
   * Removes the instances that this member currently has under the service ID, and returns whether
   * any existed. The write also brings the member up to date, which saves a linearizable read.
   */
  private Future<Boolean> removeLocallyKnown(
      ConsulRequest call, NodeKey nodeKey, String serviceId) {
    return index
        .read(call.requester(), Consistency.LOCAL)
        .compose(reading ->
            index.filterWritable(call, index.table().find(nodeKey, LocalId.ofService(serviceId))))
        .compose(names ->
            AgentWrites.writeAll(names, name -> instances.deregister(call.requester(), name)));
  }

  private final class DeregisterRequest {
    private final ConsulRequest call;
    private final CatalogReading reading;
    private final NodeKey nodeKey;

    /** Whether {@link #removeLocallyKnown} found the service. */
    private final boolean alreadyRemoved;

    DeregisterRequest(
        ConsulRequest call, CatalogReading reading, NodeKey nodeKey, boolean alreadyRemoved) {
      this.alreadyRemoved = alreadyRemoved;
      this.call = call;
      this.reading = reading;
      this.nodeKey = nodeKey;
    }

    /**
     * Removes the service if one is given, otherwise the check if one is given, otherwise the node
     * and its services.
     */
    Future<?> remove(String serviceId, String checkId) {
      if (!serviceId.isEmpty()) {
        return removeService(serviceId);
      }
      return checkId.isEmpty() ? removeNode() : removeCheck(checkId);
    }

    private Future<?> removeService(String id) {
      List<InstanceName> consulInstances = index.table().find(nodeKey, LocalId.ofService(id));
      if (alreadyRemoved || !consulInstances.isEmpty()) {
        return removeConsulInstances(consulInstances);
      }
      return removeOtherApiInstances(entry -> entry.service().id().equals(id));
    }

    /**
     * Removes the node and its instances. All permissions are checked first, so that a denied
     * request removes nothing. Instances from other APIs go next, because their removal may be
     * rejected.
     */
    private Future<?> removeNode() {
      List<InstanceName> record =
          NodeRecord.find(reading.view(), nodeKey) == null
              ? List.of()
              : List.of(NodeRecord.keyOf(nodeKey));
      Function<InstanceName, Future<?>> requireWrite =
          name -> instances.requireWrite(call.requester(), name);
      return findListed(any -> true)
          .map(listed -> listed.stream().map(NamedInstance::name).toList())
          .compose(names -> forAccessible(names, requireWrite))
          .compose(allowed -> forAccessible(record, requireWrite))
          .compose(allowed -> removeOtherApiInstances(any -> true))
          .compose(done -> removeConsulInstances(index.table().instancesOf(nodeKey)))
          .compose(done -> removeConsulInstances(record));
    }

    private Future<?> removeCheck(String id) {
      List<InstanceName> checkOwners = index.findOwners(reading, nodeKey, LocalId.ofCheck(id));
      if (!checkOwners.isEmpty()) {
        return forAccessible(checkOwners, name -> agentWrites.removeCheck(call, nodeKey, name, id));
      }
      return findListed(entry -> entry.hasCheck(id))
          .map(found -> {
            if (!found.isEmpty()) {
              throw Exchange.invalid(
                  "This check mirrors the status of its service; update or deregister the"
                      + " service instead");
            }
            return found;
          });
    }

    private Future<?> removeConsulInstances(List<InstanceName> names) {
      return forAccessible(names, name -> instances.deregister(call.requester(), name));
    }

    private Future<?> forAccessible(
        List<InstanceName> names, Function<InstanceName, Future<?>> write) {
      return index
          .filterAccessible(call, reading, names)
          .compose(accessible -> Future.all(accessible.stream().map(write).toList()));
    }

    private Future<?> removeOtherApiInstances(Predicate<ServiceEntry> filter) {
      return findListed(filter)
          .compose(found ->
              Future.all(
                  found.stream()
                      .filter(named -> !ConsulDetails.isConsulInstance(named.instance()))
                      .map(this::removeOtherApiInstance)
                      .toList()));
    }

    private Future<?> removeOtherApiInstance(NamedInstance named) {
      String key = new String(named.instance().key(), StandardCharsets.UTF_8);
      if (!key.equals(named.name().servingKey()) && !key.equals(named.name().standbyKey())) {
        throw Exchange.invalid(
            "This instance was registered by another framework; stop or drain it there");
      }
      return instances.deregister(call.requester(), named.name());
    }

    /** Returns the matching instances among those that the caller sees on the node. */
    private Future<List<NamedInstance>> findListed(Predicate<ServiceEntry> filter) {
      return nodeIndex
          .get(reading.view(), loop)
          .compose(indexed -> loop.offLoop(() -> listedIn(indexed, filter)));
    }

    private List<NamedInstance> listedIn(
        NodeIndex.Snapshot indexed, Predicate<ServiceEntry> filter) {
      CatalogReading current = reading.at(indexed.view());
      String datacenter = call.settings().datacenter();
      return indexed.instancesOn(new NodeName(nodeKey.namespace(), nodeKey.node())).stream()
          .filter(named -> current.filter().matches(named.instance()))
          .filter(named -> filter.test(ServiceEntry.of(named, current, datacenter)))
          .toList();
    }
  }
}
