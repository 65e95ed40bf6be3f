package io.mooring.dialect.consul.agent;

import io.mooring.catalogue.HealthCheck.State;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.store.Consistency;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.consul.agent.AgentTable.LocalId;
import io.mooring.dialect.consul.agent.AgentTable.NodeKey;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.dialect.consul.http.Filter;
import io.mooring.dialect.consul.http.JsonParts;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The read routes under {@code agent}, which cover only what is registered on the caller's node.
 */
public final class AgentReads {

  private final RegistryAccess registry;
  private final DialectLoop loop;
  private final AgentIndex index;
  private final JsonParts json;
  private final CheckOutputCache checkOutputs;

  public AgentReads(
      RegistryAccess registry,
      DialectLoop loop,
      AgentIndex index,
      JsonParts json,
      CheckOutputCache checkOutputs) {
    this.registry = registry;
    this.loop = loop;
    this.index = index;
    this.json = json;
    this.checkOutputs = checkOutputs;
  }

  public void addTo(ConsulApi api) {
    api.add("GET", "agent/services", this::services);
    api.add("GET", "agent/checks", this::checks);
    api.add("GET", "agent/service/", this::service);
    api.add("GET", "agent/health/service/id/", this::healthById);
    api.add("GET", "agent/health/service/name/", this::healthByName);
  }

  /**
   * Selected instances on the caller's node. They are converted to entries again on every call to
   * {@link #stream}.
   */
  private record Entries(
      CatalogReading reading,
      List<InstanceName> names,
      ConsulRequest call,
      CheckOutputCache checkOutputs) {

    NodeEntry node() {
      InstanceName key = NodeRecord.keyOf(NodeKey.of(call));
      return NodeEntry.ofCaller(call, reading)
          .withChecks(check -> checkOutputs.withLatestOutput(reading.view(), key, check));
    }

    Stream<ServiceEntry> stream() {
      return names.stream().flatMap(name -> Stream.ofNullable(entryOf(name)));
    }

    private @Nullable ServiceEntry entryOf(InstanceName name) {
      Instance instance = reading.view().instance(name);
      if (instance == null || !reading.filter().matches(instance)) {
        return null;
      }
      return ServiceEntry.of(
              new NamedInstance(name.service(), instance), reading, call.settings().datacenter())
          .withRegisteredMeta(instance)
          .withChecks(check -> checkOutputs.withLatestOutput(reading.view(), name, check));
    }
  }

  /** Selects instances on the caller's node, and encodes the response off the event loop. */
  private Future<HttpReply> serve(
      ConsulRequest call,
      Function<NodeKey, List<InstanceName>> select,
      Function<Entries, HttpReply> encode) {
    // A Consul agent can serve these reads without a leader, so read locally if there is none.
    Consistency consistency =
        registry.leaderId() == 0 ? Consistency.LOCAL : Consistency.LINEARIZABLE;
    return index
        .read(call.requester(), consistency)
        .map(reading -> new Entries(reading, select.apply(NodeKey.of(call)), call, checkOutputs))
        .compose(entries -> loop.offLoop(() -> encode.apply(entries)));
  }

  private Future<HttpReply> serveOne(
      ConsulRequest call,
      String id,
      HttpReply notFoundReply,
      Function<ServiceEntry, HttpReply> encode) {
    return serve(
        call,
        nodeKey -> index.table().find(nodeKey, LocalId.ofService(id)),
        entries -> entries.stream().findAny().map(encode).orElse(notFoundReply));
  }

  private Future<HttpReply> services(ConsulRequest call) {
    return serveMapById(
        "ID",
        call,
        ServiceEntry.SAMPLE.serviceJson(),
        entries -> entries.stream().map(ServiceEntry::serviceJson));
  }

  private Future<HttpReply> checks(ConsulRequest call) {
    return serveMapById(
        "CheckID",
        call,
        ServiceEntry.SAMPLE.checksJson().findFirst().orElseThrow(),
        entries ->
            Stream.concat(
                entries.node().registeredChecksJson(),
                entries.stream().flatMap(ServiceEntry::checksJson)));
  }

  private Future<HttpReply> serveMapById(
      String idField,
      ConsulRequest call,
      JsonObject sample,
      Function<Entries, Stream<JsonObject>> render) {
    Predicate<JsonObject> filter =
        Filter.parse(call.text("filter"), sample, call.exchange()::reserve);
    return serve(
        call,
        index.table()::instancesOf,
        entries ->
            JsonParts.object(
                List.of(json.fieldsBy(idField, render.apply(entries).filter(filter)))));
  }

  private Future<HttpReply> service(ConsulRequest call) {
    String id = call.requiredPathSuffix("service ID");
    if (call.has("hash")) {
      throw Exchange.invalid(
          "hash-based blocking queries are not supported; use health/service with an index");
    }
    return serveOne(
        call,
        id,
        HttpReply.text(404, "unknown service ID: " + id),
        entry -> {
          JsonObject service = entry.serviceJson();
          String hash = HexFormat.of().toHexDigits(service.encode().hashCode());
          return HttpReply.json(200, service.put("ContentHash", hash));
        });
  }

  private Future<HttpReply> healthById(ConsulRequest call) {
    String id = call.requiredPathSuffix("service ID");
    boolean asText = wantsPlainText(call);
    return serveOne(
        call,
        id,
        HttpReply.text(404, "ServiceId " + id + " Not Found"),
        entry ->
            asText
                ? healthText(entry.state(), entry.isInMaintenance())
                : HttpReply.json(statusOf(entry.state()), aggregatedHealthJson(entry)));
  }

  private Future<HttpReply> healthByName(ConsulRequest call) {
    String name = call.requiredPathSuffix("service name");
    boolean asText = wantsPlainText(call);
    String segment = RegistryAccess.escapeSegment(name);
    return serve(
        call,
        nodeKey ->
            index.table().instancesOf(nodeKey).stream()
                .filter(instance -> instance.service().name().equalsIgnoreCase(segment))
                .toList(),
        entries -> {
          List<State> states = entries.stream().map(ServiceEntry::state).toList();
          if (states.isEmpty()) {
            return HttpReply.text(404, "ServiceName " + name + " Not Found");
          }
          State worst = ServiceEntry.worst(states);
          return asText
              ? healthText(worst, entries.stream().anyMatch(ServiceEntry::isInMaintenance))
              : healthList(worst, entries);
        });
  }

  private static boolean wantsPlainText(ConsulRequest call) {
    return call.text("format").equals("text")
        || call.exchange().header("Accept").equals("text/plain");
  }

  private static HttpReply healthText(State state, boolean inMaintenance) {
    return HttpReply.text(statusOf(state), inMaintenance ? "maintenance" : state.text());
  }

  private HttpReply healthList(State worst, Entries entries) {
    byte[] elements = json.elements(entries.stream().map(AgentReads::aggregatedHealthJson));
    return HttpReply.of(statusOf(worst), HttpReply.JSON, JsonParts.array(List.of(elements)).body());
  }

  /**
   * Maps a health state to an HTTP status. Load balancers use these routes as health checks and
   * rely on the status code.
   */
  private static int statusOf(State state) {
    return switch (state) {
      case PASSING -> 200;
      case WARNING -> 429;
      case PENDING, CRITICAL -> 503;
    };
  }

  private static JsonObject aggregatedHealthJson(ServiceEntry entry) {
    Stream<JsonObject> checks =
        Stream.concat(entry.node().registeredChecksJson(), entry.checksJson());
    return new JsonObject()
        .put("AggregatedStatus", entry.isInMaintenance() ? "maintenance" : entry.state().text())
        .put("Service", entry.serviceJson())
        .put("Checks", new JsonArray(checks.toList()));
  }
}
