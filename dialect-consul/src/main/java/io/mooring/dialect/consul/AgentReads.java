package io.mooring.dialect.consul;

import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/** The reads below {@code agent}, which see what the caller's node has registered. */
final class AgentReads {

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final AgentIndex index;

  AgentReads(RegistryAccess registry, DialectLoop loop, AgentIndex index) {
    this.registry = registry;
    this.loop = loop;
    this.index = index;
  }

  void addTo(ConsulApi api) {
    api.add("GET", "agent/services", call -> mapBy("ID", call, it -> List.of(it.serviceJson())));
    api.add("GET", "agent/checks", call -> mapBy("CheckID", call, ServiceEntry::checksJson));
    api.add("GET", "agent/service/", this::service);
    api.add("GET", "agent/health/service/id/", this::healthById);
    api.add("GET", "agent/health/service/name/", this::healthByName);
  }

  /** Makes a reply from the entries of the caller's node. It does so off the loop. */
  private Future<HttpReply> serve(Call call, Function<List<ServiceEntry>, HttpReply> encode) {
    // An agent answers without a leader, and so does a member.
    Consistency consistency =
        registry.leaderId() == 0 ? Consistency.LOCAL : Consistency.LINEARIZABLE;
    return index
        .read(call.requester(), AgentIndex.Agent.of(call), consistency)
        .compose(
            found -> {
              Reading reading = found.reading();
              List<InstanceName> names = List.copyOf(found.ids().services.values());
              return loop.offLoop(() -> encode.apply(entries(reading, names, call.settings())));
            });
  }

  /** An agent lists only the checks that were registered. */
  private static List<ServiceEntry> entries(
      Reading reading, List<InstanceName> names, ConsulSettings settings) {
    List<ServiceEntry> entries = new ArrayList<>();
    for (InstanceName name : names) {
      Instance instance = reading.view().instance(name);
      if (instance != null && reading.selection().has(instance)) {
        ServiceEntry entry =
            ServiceEntry.of(new Named(name.service(), instance), settings.datacenter(), false);
        entries.add(instance.checks().isEmpty() ? entry.withOnlyMaintenance() : entry);
      }
    }
    return entries;
  }

  private Future<HttpReply> mapBy(
      String idField, Call call, Function<ServiceEntry, List<JsonObject>> shape) {
    Predicate<JsonObject> filter =
        Filter.parse(call.text("filter"), shape.apply(ServiceEntry.SAMPLE).get(0));
    return serve(
        call,
        entries -> {
          JsonObject map = new JsonObject();
          entries.stream()
              .flatMap(entry -> shape.apply(entry).stream())
              .filter(filter)
              .forEach(element -> map.put(element.getString(idField), element));
          return HttpReply.json(200, map);
        });
  }

  private Future<HttpReply> service(Call call) {
    String id = call.requiredRest("service ID");
    if (call.has("hash")) {
      throw Exchange.invalid("Mooring does not block on a hash; use health/service with an index");
    }
    return serve(
        call,
        entries -> {
          List<ServiceEntry> found = withId(entries, id);
          if (found.isEmpty()) {
            return HttpReply.text(404, "unknown service ID: " + id);
          }
          return HttpReply.json(200, found.get(0).serviceJson());
        });
  }

  private static List<ServiceEntry> withId(List<ServiceEntry> entries, String id) {
    return entries.stream().filter(entry -> entry.service().id().equals(id)).toList();
  }

  private Future<HttpReply> healthById(Call call) {
    String id = call.requiredRest("service ID");
    boolean asText = wantsText(call);
    return serve(
        call,
        entries -> {
          List<ServiceEntry> found = withId(entries, id);
          if (found.isEmpty()) {
            return HttpReply.text(404, "ServiceId " + id + " Not Found");
          }
          return asText ? healthText(found) : healthJson(found, aggregated(found.get(0)));
        });
  }

  private Future<HttpReply> healthByName(Call call) {
    String name = call.requiredRest("service name");
    boolean asText = wantsText(call);
    return serve(
        call,
        entries -> {
          List<ServiceEntry> found =
              entries.stream().filter(it -> it.service().name().equalsIgnoreCase(name)).toList();
          if (found.isEmpty()) {
            return HttpReply.text(404, "ServiceName " + name + " Not Found");
          }
          JsonArray all = new JsonArray(found.stream().map(AgentReads::aggregated).toList());
          return asText ? healthText(found) : healthJson(found, all);
        });
  }

  private static boolean wantsText(Call call) {
    return call.text("format").equals("text")
        || call.exchange().header("Accept").equals("text/plain");
  }

  private static HttpReply healthText(List<ServiceEntry> entries) {
    return HttpReply.text(statusOf(entries), worst(entries).text());
  }

  private static HttpReply healthJson(List<ServiceEntry> entries, Object json) {
    return HttpReply.json(statusOf(entries), json);
  }

  /** Load balancers use these routes as their own checks, and go by the status. */
  private static int statusOf(List<ServiceEntry> entries) {
    return switch (worst(entries)) {
      case PASSING -> 200;
      case WARNING -> 429;
      case PENDING, CRITICAL -> 503;
    };
  }

  private static State worst(List<ServiceEntry> entries) {
    return ServiceEntry.worst(entries.stream().map(ServiceEntry::state).toList());
  }

  private static JsonObject aggregated(ServiceEntry entry) {
    return new JsonObject()
        .put("AggregatedStatus", entry.isInMaintenance() ? "maintenance" : entry.state().text())
        .put("Service", entry.serviceJson())
        .put("Checks", new JsonArray(entry.checksJson()));
  }
}
