package io.mooring.dialect.consul;

import io.mooring.api.error.Code;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.InstanceAccess;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.consul.AgentIndex.Agent;
import io.mooring.dialect.consul.AgentIndex.Ids;
import io.mooring.dialect.consul.ServiceDefinition.OtherChecks;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Registrations, their checks, and maintenance: the writes below {@code agent} and {@code catalog}.
 * Requests name services and checks by ids that are unique on their node. Confined to its loop.
 */
final class AgentWrites {

  private static final int MAX_BODY_BYTES = 4 << 20;

  private static final HttpReply AGENT_DONE = HttpReply.empty(200);
  private static final HttpReply CATALOG_DONE = HttpReply.json(200, true);
  private static final String DEFAULT_REASON =
      "Maintenance mode is enabled for this service, but no reason was provided.";

  /** Finds an instance among those of an agent. */
  private interface Lookup {
    @Nullable InstanceName in(Ids ids);
  }

  private final InstanceAccess instances;
  private final AgentIndex index;

  AgentWrites(RegistryAccess registry, AgentIndex index) {
    this.instances = registry.instances();
    this.index = index;
  }

  void addTo(ConsulApi api) {
    api.add("PUT", "agent/service/register", this::register).body(MAX_BODY_BYTES);
    api.add("PUT", "agent/service/deregister/", this::deregister);
    api.add("PUT", "agent/service/maintenance/", this::maintenance);
    api.add("PUT", "agent/check/register", this::registerCheck).body(MAX_BODY_BYTES);
    api.add("PUT", "agent/check/deregister/", this::deregisterCheck);
    api.add("PUT", "agent/check/pass/", call -> heartbeat(call, State.PASSING, call.text("note")));
    api.add("PUT", "agent/check/warn/", call -> heartbeat(call, State.WARNING, call.text("note")));
    api.add("PUT", "agent/check/fail/", call -> heartbeat(call, State.CRITICAL, call.text("note")));
    api.add("PUT", "agent/check/update/", this::updateCheck).body(MAX_BODY_BYTES);
    api.add("PUT", "catalog/register", this::registerInCatalog).body(MAX_BODY_BYTES);
    api.add("PUT", "catalog/deregister", this::deregisterInCatalog).body(MAX_BODY_BYTES);
  }

  // Services.

  private Future<HttpReply> register(Call call) {
    ConsulDetails.Node node = new ConsulDetails.Node(call.node(), call.exchange().caller());
    ServiceDefinition sent = ServiceDefinition.ofAgent(call.body(), node);
    OtherChecks otherChecks =
        call.isTrue("replace-existing-checks") ? OtherChecks.REMOVE : OtherChecks.KEEP;
    return store(call, sent, otherChecks).map(AGENT_DONE);
  }

  private Future<HttpReply> registerInCatalog(Call call) {
    Fields body = call.body();
    call.requireInScope(body.object("Service"));
    return store(call, ServiceDefinition.ofCatalog(body), OtherChecks.KEEP).map(CATALOG_DONE);
  }

  /** The ids are freed first: after the registration, a repeated request would not find them. */
  private Future<?> store(Call call, ServiceDefinition sent, OtherChecks otherChecks) {
    InstanceName name = sent.details().nameIn(call.namespace());
    Agent agent = new Agent(call.namespace(), sent.details().node().name());
    return instances
        .admit(call.requester(), name, sent.healthChecks())
        .compose(admitted -> index.read(call.requester(), agent, Consistency.LINEARIZABLE))
        .compose(
            found -> {
              if (found.reading().view().instance(name) == null) {}
              return freeIds(call, found.ids(), sent, name);
            })
        .compose(
            freed ->
                instances.register(
                    call.requester(),
                    name,
                    List.of(),
                    earlier -> sent.toDraft(name, earlier, otherChecks)));
  }

  /** An id that is registered under another service's name leaves that service. */
  private Future<?> freeIds(Call call, Ids ids, ServiceDefinition sent, InstanceName name) {
    InstanceName earlier = ids.services.get(sent.details().id());
    Future<?> checksFreed = freeCheckIds(call, ids, sent.checks(), earlier);
    if (earlier == null || earlier.equals(name)) {
      return checksFreed;
    }
    return Future.all(checksFreed, remove(call, earlier));
  }

  private Future<HttpReply> deregister(Call call) {
    return findService(call, call.requiredRest("service ID"))
        .compose(name -> remove(call, name))
        .map(AGENT_DONE);
  }

  private Future<Boolean> remove(Call call, InstanceName name) {
    return instances.update(call.requester(), name, own -> null);
  }

  private Future<HttpReply> deregisterInCatalog(Call call) {
    Fields body = call.body();
    if (!body.isSet("Node")) {
      throw Exchange.invalid("Must provide node");
    }
    Agent agent = new Agent(call.namespace(), body.text("Node"));
    String serviceId = body.text("ServiceID");
    String checkId = body.text("CheckID");
    return index
        .read(call.requester(), agent, Consistency.LINEARIZABLE)
        .map(found -> removeNamed(call, found.ids(), serviceId, checkId))
        .compose(removals -> Future.all(removals.toList()))
        .map(CATALOG_DONE);
  }

  /** Removes a service if one is named, or else a check, or else all services of the node. */
  private Stream<Future<Boolean>> removeNamed(
      Call call, Ids ids, String serviceId, String checkId) {
    if (!serviceId.isEmpty()) {
      return Stream.ofNullable(ids.services.get(serviceId)).map(name -> remove(call, name));
    }
    if (!checkId.isEmpty()) {
      return Stream.ofNullable(ids.checks.get(checkId))
          .map(name -> removeCheck(call, name, checkId));
    }
    return List.copyOf(ids.services.values()).stream().map(name -> remove(call, name));
  }

  private Future<HttpReply> maintenance(Call call) {
    if (call.text("enable").isEmpty()) {
      throw Exchange.invalid("Missing value for enable");
    }
    String given = call.text("reason").isEmpty() ? DEFAULT_REASON : call.text("reason");
    String reason = call.isTrue("enable") ? given : "";
    return findService(call, call.requiredRest("service ID"))
        .compose(
            name ->
                instances.update(
                    call.requester(),
                    name,
                    own -> ConsulDetails.of(own).withMaintenance(reason).writeTo(own)))
        .map(AGENT_DONE);
  }

  // Checks.

  private Future<HttpReply> registerCheck(Call call) {
    Fields body = call.body();
    if (!body.isSet("Name") || !body.isSet("ServiceID")) {
      throw Exchange.invalid(
          "A check needs a Name and a ServiceID: Mooring has no checks of nodes");
    }
    String id = body.text("ID", body.text("CheckID", body.text("Name")));
    CheckDefinition sent = CheckDefinition.ofAgent(body, id, call.exchange().caller());
    return findService(call, body.text("ServiceID"))
        .compose(name -> addCheck(call, name, sent))
        .map(AGENT_DONE);
  }

  private Future<Boolean> addCheck(Call call, InstanceName name, CheckDefinition sent) {
    return instances
        .admit(call.requester(), name, List.of(sent.check()))
        .compose(admitted -> index.read(call.requester(), Agent.of(call), Consistency.LINEARIZABLE))
        .compose(found -> freeCheckIds(call, found.ids(), List.of(sent), name))
        .compose(freed -> instances.update(call.requester(), name, own -> withCheck(own, sent)));
  }

  private static Draft withCheck(Draft own, CheckDefinition sent) {
    sent.addTo(own, own.check(sent.id()));
    return ConsulDetails.of(own).withLabels(Map.of(sent.id(), sent.label())).writeTo(own);
  }

  /**
   * A heartbeat names only its check, so a new check takes its id from any other service.
   *
   * @param owner the instance that may keep these ids; null for none
   */
  private Future<?> freeCheckIds(
      Call call, Ids ids, List<CheckDefinition> checks, @Nullable InstanceName owner) {
    List<Future<?>> updates = new ArrayList<>();
    for (CheckDefinition check : checks) {
      InstanceName holder = ids.checks.get(check.id());
      if (holder != null && !holder.equals(owner)) {
        updates.add(instances.update(call.requester(), holder, own -> giveUp(own, check.id())));
      }
    }
    return Future.all(updates);
  }

  /** An instance that loses its only TTL or probe is removed: it would pass for ever. */
  private static @Nullable Draft giveUp(Draft own, String checkId) {
    HealthCheck lost = own.check(checkId);
    if (lost != null && CheckDefinition.isLive(lost) && own.checks().size() == 1) {
      return null;
    }
    return withoutCheck(own, checkId);
  }

  private Future<HttpReply> deregisterCheck(Call call) {
    String id = call.requiredRest("check ID");
    return findCheck(call, id).compose(name -> removeCheck(call, name, id)).map(AGENT_DONE);
  }

  private Future<Boolean> removeCheck(Call call, InstanceName name, String checkId) {
    return instances.update(call.requester(), name, own -> withoutCheck(own, checkId));
  }

  private static Draft withoutCheck(Draft own, String checkId) {
    return ConsulDetails.of(own).writeTo(own.removeCheck(checkId));
  }

  private Future<HttpReply> updateCheck(Call call) {
    Fields body = call.body();
    return heartbeat(call, CheckDefinition.parseState(body.text("Status")), body.text("Output"));
  }

  /** Renews a TTL check. It writes nothing while the state stays, not even a new output. */
  private Future<HttpReply> heartbeat(Call call, State state, String output) {
    String id = call.requiredRest("check ID");
    return findCheck(call, id)
        .compose(name -> instances.renewCheck(call.requester(), name, id, state, output))
        .map(renewed -> renewed ? AGENT_DONE : HttpReply.text(404, unknownCheck(id)));
  }

  // Ids.

  private Future<InstanceName> findService(Call call, String id) {
    return find(call, ids -> ids.services.get(id), "Unknown service ID \"" + id + "\"");
  }

  private Future<InstanceName> findCheck(Call call, String id) {
    return find(call, ids -> ids.checks.get(id), unknownCheck(id));
  }

  /** Some clients register again on the code, and others on the text of older servers. */
  private static String unknownCheck(String id) {
    return "Unknown check ID \"" + id + "\": CheckID \"" + id + "\" does not have associated TTL";
  }

  /** Finds an instance of the caller's node, or fails with 404 and a text. */
  private Future<InstanceName> find(Call call, Lookup lookup, String unknown) {
    Predicate<Ids> hasId = ids -> lookup.in(ids) != null;
    return index
        .find(call.requester(), Agent.of(call), hasId)
        .map(
            found -> {
              InstanceName name = lookup.in(found.ids());
              if (name != null) {
                return name;
              }
              String hint = ". Another address has this id; see --consul-nodes=shared";
              throw Exchange.error(
                  Code.NOT_FOUND, index.anyAgentHas(hasId) ? unknown + hint : unknown);
            });
  }
}
