package io.mooring.dialect.consul;

import io.mooring.api.error.Code;
import io.mooring.catalogue.Draft;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.InstanceName;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Registrations, their checks, and maintenance. Confined to its loop. */
final class AgentWrites {

  private static final HttpReply DONE = HttpReply.empty(200);
  private static final String DEFAULT_REASON =
      "Maintenance mode is enabled for this service, but no reason was provided.";

  private final RegistryAccess registry;
  private final AgentIndex index;

  AgentWrites(RegistryAccess registry, AgentIndex index) {
    this.registry = registry;
    this.index = index;
  }

  void addTo(ConsulApi router) {
    router.add("PUT", "agent/service/register", this::register);
    router.add("PUT", "agent/service/deregister/", this::deregister);
    router.add("PUT", "agent/service/maintenance/", this::maintenance);
    router.add("PUT", "agent/check/register", this::registerCheck);
    router.add("PUT", "agent/check/deregister/", this::deregisterCheck);
    Map.of(
            "pass",
            ServiceEntry.PASSING,
            "warn",
            ServiceEntry.WARNING,
            "fail",
            ServiceEntry.CRITICAL)
        .forEach(
            (verb, status) -> {
              ConsulApi.Route route = call -> report(call, status, call.text("note"));
              router.add("PUT", "agent/check/" + verb + "/", route);
            });
    router.add(
        "PUT",
        "agent/check/update/",
        call -> report(call, call.body().text("Status"), call.body().text("Output")));
    router.add("PUT", "catalog/register", this::registerInCatalog);
    router.add("PUT", "catalog/deregister", this::deregisterInCatalog);
  }

  /** Turns a broken rule of the catalogue into an error for the caller. */
  static <T> T checked(Supplier<T> parse) {
    try {
      return parse.get();
    } catch (IllegalArgumentException e) {
      throw Exchange.invalid(String.valueOf(e.getMessage()));
    }
  }

  private Future<HttpReply> register(Call call) {
    ServiceDefinition sent =
        checked(
            () -> ServiceDefinition.ofAgent(call.body(), call.node(), call.exchange().caller()));
    return store(call, sent, !call.isTrue("replace-existing-checks")).map(DONE);
  }

  private Future<HttpReply> registerInCatalog(Call call) {
    Fields body = call.body();
    call.inScope(body.object("Service"));
    return store(call, checked(() -> ServiceDefinition.ofCatalog(body)), true)
        .map(HttpReply.json(200, true));
  }

  /** An id that had another service's name leaves that service. */
  private Future<?> store(Call call, ServiceDefinition sent, boolean keepChecks) {
    CallContext context = call.context();
    InstanceName name = sent.kept().nameIn(call.namespace());
    AgentIndex.Node node = new AgentIndex.Node(call.namespace(), sent.kept().node());
    return registry
        .admit(context, name, sent.checks().stream().map(CheckDefinition::check).toList())
        .compose(admitted -> index.read(context, node, true))
        .compose(
            found -> {
              InstanceName before = found.ids().services.get(sent.kept().id());
              Future<?> taken = takeOver(call, found.ids(), sent.checks(), before);
              // First, since a repeated request would no longer find the old one.
              Future<?> left =
                  before == null || before.equals(name)
                      ? Future.succeededFuture()
                      : change(call, before, (draft, kept) -> null);
              return Future.all(taken, left)
                  .compose(
                      done ->
                          registry.edit(
                              context, name, stored -> sent.replace(name, stored, keepChecks)));
            });
  }

  /** A heartbeat names only its check, so a new check takes its id from any other service. */
  private Future<?> takeOver(
      Call call, AgentIndex.Ids ids, List<CheckDefinition> checks, @Nullable InstanceName owner) {
    List<Future<?>> all = new ArrayList<>();
    for (CheckDefinition sent : checks) {
      String id = sent.check().id();
      InstanceName holder = ids.checks.get(id);
      if (holder != null && !holder.equals(owner)) {
        all.add(change(call, holder, (draft, kept) -> without(id, draft, kept)));
      }
    }
    return Future.all(all);
  }

  /** An instance that loses its only TTL or probe is removed: it would pass for ever. */
  private static @Nullable Draft without(String checkId, Draft draft, ConsulDetails kept) {
    HealthCheck lost = draft.check(checkId);
    boolean watched = lost != null && (lost.ttlSeconds() > 0 || lost.probe() != null);
    return watched && draft.checks().size() == 1 ? null : kept.into(draft.removeCheck(checkId));
  }

  private interface Update {
    @Nullable Draft apply(Draft stored, ConsulDetails kept);
  }

  private Future<Boolean> change(Call call, InstanceName name, Update update) {
    return registry.edit(
        call.context(),
        name,
        stored -> {
          ConsulDetails kept = ConsulDetails.of(stored);
          return stored == null || kept == null ? stored : update.apply(stored, kept);
        });
  }

  private Future<InstanceName> withService(Call call, String id) {
    return find(call, ids -> ids.services.get(id), "Unknown service ID \"" + id + "\"");
  }

  /** Some clients register again on the code, and others on the text of older servers. */
  private static String unknownCheck(String id) {
    return "Unknown check ID \"%s\": CheckID \"%s\" does not have associated TTL".formatted(id, id);
  }

  private interface Lookup {
    @Nullable InstanceName in(AgentIndex.Ids ids);
  }

  private Future<InstanceName> find(Call call, Lookup lookup, String unknown) {
    Predicate<AgentIndex.Ids> has = ids -> lookup.in(ids) != null;
    return index
        .find(call.context(), AgentIndex.Node.of(call), has)
        .map(
            found -> {
              InstanceName name = lookup.in(found.ids());
              if (name == null) {
                var unused = found.reading().whole();
                String hint = ". Another address has this id; see --consul-nodes=shared";
                throw Exchange.error(Code.NOT_FOUND, unknown + (index.anyNodeHas(has) ? hint : ""));
              }
              return name;
            });
  }

  private Future<HttpReply> deregister(Call call) {
    return withService(call, call.required("service ID"))
        .compose(name -> change(call, name, (draft, kept) -> null))
        .map(DONE);
  }

  private Future<HttpReply> maintenance(Call call) {
    if (call.text("enable").isEmpty()) {
      throw Exchange.invalid("Missing value for enable");
    }
    String given = call.text("reason").isEmpty() ? DEFAULT_REASON : call.text("reason");
    String reason = call.isTrue("enable") ? given : "";
    return withService(call, call.required("service ID"))
        .compose(
            name -> change(call, name, (draft, kept) -> kept.inMaintenance(reason).into(draft)))
        .map(DONE);
  }

  private Future<HttpReply> registerCheck(Call call) {
    Fields body = call.body();
    if (!body.isSet("Name") || !body.isSet("ServiceID")) {
      throw Exchange.invalid(
          "A check needs a Name and a ServiceID: Mooring has no checks of nodes");
    }
    String id = body.text("ID", body.text("CheckID", body.text("Name")));
    CheckDefinition sent = checked(() -> CheckDefinition.parse(body, id, call.exchange().caller()));
    Update add =
        (draft, kept) -> {
          sent.into(draft, draft.check(id));
          kept.checks().put(id, sent.names());
          return kept.into(draft);
        };
    return withService(call, body.text("ServiceID"))
        .compose(
            name ->
                registry
                    .admit(call.context(), name, List.of(sent.check()))
                    .compose(admitted -> index.read(call.context(), AgentIndex.Node.of(call), true))
                    .compose(found -> takeOver(call, found.ids(), List.of(sent), name))
                    .compose(taken -> change(call, name, add)))
        .map(DONE);
  }

  private Future<HttpReply> deregisterCheck(Call call) {
    String id = call.required("check ID");
    return find(call, ids -> ids.checks.get(id), unknownCheck(id))
        .compose(name -> removeCheck(call, name, id))
        .map(DONE);
  }

  private Future<Boolean> removeCheck(Call call, InstanceName name, String id) {
    return change(call, name, (draft, kept) -> kept.into(draft.removeCheck(id)));
  }

  /** A heartbeat. It writes nothing while the status stays. */
  private Future<HttpReply> report(Call call, String status, String output) {
    String id = call.required("check ID");
    HealthCheck.State state = CheckDefinition.state(status);
    return find(call, ids -> ids.checks.get(id), unknownCheck(id))
        .compose(
            name ->
                registry
                    .registrar()
                    .renewCheck(
                        call.context(), name, registry.view().instance(name), id, state, output))
        .compose(registry::published)
        .map(found -> found ? DONE : HttpReply.text(404, unknownCheck(id)));
  }

  private Future<HttpReply> deregisterInCatalog(Call call) {
    Fields body = call.body();
    if (!body.isSet("Node")) {
      throw Exchange.invalid("Must provide node");
    }
    String service = body.text("ServiceID");
    String check = service.isEmpty() ? body.text("CheckID") : "";
    return index
        .read(call.context(), new AgentIndex.Node(call.namespace(), body.text("Node")), true)
        .compose(
            found -> {
              AgentIndex.Ids ids = found.ids();
              List<InstanceName> names =
                  service.isEmpty() && check.isEmpty()
                      ? List.copyOf(ids.services.values())
                      : Stream.ofNullable(
                              check.isEmpty() ? ids.services.get(service) : ids.checks.get(check))
                          .toList();
              return Future.all(
                  names.stream()
                      .map(
                          name ->
                              check.isEmpty()
                                  ? change(call, name, (draft, kept) -> null)
                                  : removeCheck(call, name, check))
                      .toList());
            })
        .map(HttpReply.json(200, true));
  }
}
