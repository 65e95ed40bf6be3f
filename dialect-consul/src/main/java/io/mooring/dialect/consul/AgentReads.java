package io.mooring.dialect.consul;

import io.mooring.catalogue.InstanceName;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Named;
import io.mooring.dialect.RegistryAccess.Reading;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The reads below {@code agent}, which see what the caller's node has registered. */
final class AgentReads {

  private final RegistryAccess registry;
  private final AgentIndex index;

  AgentReads(RegistryAccess registry, AgentIndex index) {
    this.registry = registry;
    this.index = index;
  }

  void addTo(ConsulApi router) {
    router.add("GET", "agent/services", call -> byId(call, "ID", it -> List.of(it.service())));
    router.add("GET", "agent/checks", call -> byId(call, "CheckID", ServiceEntry::checks));
    router.add("GET", "agent/service/", this::service);
    router.add("GET", "agent/health/service/id/", call -> health(call, true));
    router.add("GET", "agent/health/service/name/", call -> health(call, false));
  }

  private Future<List<ServiceEntry>> entries(Call call, Predicate<ServiceEntry> wanted) {
    return index
        .read(call.context(), AgentIndex.Node.of(call), registry.leaderId() != 0)
        .compose(
            found -> {
              Reading reading = found.reading().whole();
              List<InstanceName> names = List.copyOf(found.ids().services.values());
              return registry.offLoop(
                  () ->
                      names.stream()
                          .flatMap(name -> entry(reading, name, call.site()))
                          .filter(wanted)
                          .toList());
            });
  }

  private static Stream<ServiceEntry> entry(
      Reading reading, InstanceName name, ConsulSettings site) {
    return Stream.ofNullable(reading.view().instance(name))
        .filter(reading.selection()::has)
        .map(
            instance -> {
              ServiceEntry entry =
                  ServiceEntry.of(new Named(name.service(), instance), site.datacenter(), false);
              return instance.checks().isEmpty() ? entry.withOnlyMaintenance() : entry;
            });
  }

  private Future<HttpReply> byId(
      Call call, String field, Function<ServiceEntry, List<JsonObject>> shape) {
    Predicate<JsonObject> filter =
        Filter.parse(call.text("filter"), shape.apply(ServiceEntry.SAMPLE).get(0));
    return entries(call, any -> true)
        .map(
            entries -> {
              JsonObject map = new JsonObject();
              entries.stream()
                  .flatMap(entry -> shape.apply(entry).stream())
                  .filter(filter)
                  .forEach(element -> map.put(element.getString(field), element));
              return HttpReply.json(200, map);
            });
  }

  private Future<HttpReply> service(Call call) {
    String id = call.required("service ID");
    if (call.has("hash")) {
      throw Exchange.invalid("Mooring does not block on a hash; use health/service with an index");
    }
    return entries(call, entry -> entry.id().equals(id))
        .map(
            found ->
                found.isEmpty()
                    ? HttpReply.text(404, "unknown service ID: " + id)
                    : HttpReply.json(200, found.get(0).service()));
  }

  private Future<HttpReply> health(Call call, boolean byId) {
    String wanted = call.required(byId ? "service ID" : "service name");
    return entries(
            call,
            entry ->
                byId
                    ? entry.id().equals(wanted)
                    : entry.service().getString("Service").equalsIgnoreCase(wanted))
        .map(
            found -> {
              if (found.isEmpty()) {
                return HttpReply.text(
                    404, (byId ? "ServiceId " : "ServiceName ") + wanted + " Not Found");
              }
              String worst = ServiceEntry.worst(found.stream().map(ServiceEntry::status).toList());
              int code =
                  worst.equals(ServiceEntry.PASSING)
                      ? 200
                      : worst.equals(ServiceEntry.WARNING) ? 429 : 503;
              List<JsonObject> all = found.stream().map(AgentReads::aggregated).toList();
              return call.text("format").equals("text")
                      || call.exchange().header("Accept").equals("text/plain")
                  ? HttpReply.text(code, worst)
                  : HttpReply.json(code, byId ? all.get(0) : new JsonArray(all));
            });
  }

  private static JsonObject aggregated(ServiceEntry entry) {
    return JsonObject.of(
        "AggregatedStatus",
        entry.isInMaintenance() ? "maintenance" : entry.status(),
        "Service",
        entry.service(),
        "Checks",
        new JsonArray(entry.checks()));
  }
}
