package io.mooring.console;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.eventloop.ClientTraffic;
import io.mooring.eventloop.ClientTraffic.Client;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.read.ReaderPool;
import io.mooring.registry.web.Arguments;
import io.mooring.registry.web.HttpTraffic;
import io.mooring.service.call.CallContext;
import io.mooring.service.inquiry.PeerQueries;
import io.mooring.watch.WatchHub;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Lists the busiest clients of the cluster. Each member and read replica reports its own busiest
 * clients, and the member that received the request sums the reports. Thread-safe.
 */
public final class BusiestClients {

  private static final String TOPIC = "clients";
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);
  private static final int DEFAULT_LIMIT = 20;

  /** The maximum number of clients in a member's report and in a response. */
  private static final int MAX_CLIENTS = 1_000;

  private static final Map<String, ToDoubleFunction<Load>> SORT_KEYS =
      Map.of(
          "bytes",
          load -> load.receivedBytes + load.sentBytes,
          "requests",
          Load::requests,
          "watchers",
          Load::watchers,
          "connections",
          Load::connections,
          "rejections",
          Load::rejections);

  /** A client's open watchers and connections, and its rates per second. */
  private record Load(
      double requests,
      double receivedBytes,
      double sentBytes,
      long watchers,
      double rejections,
      long connections) {

    static Load ofWatchers(long count) {
      return new Load(0, 0, 0, count, 0, 0);
    }

    static Load ofConnections(long count) {
      return new Load(0, 0, 0, 0, 0, count);
    }

    static Load of(ClientTraffic.Totals totals, double seconds) {
      return new Load(
          totals.requests() / seconds,
          totals.receivedBytes() / seconds,
          totals.sentBytes() / seconds,
          0,
          totals.rejections() / seconds,
          0);
    }

    static Load of(JsonObject row) {
      return new Load(
          row.getDouble("requests_per_second"),
          row.getDouble("received_bytes_per_second"),
          row.getDouble("sent_bytes_per_second"),
          row.getLong("watchers"),
          row.getDouble("rejections_per_second"),
          row.getLong("connections", 0L));
    }

    Load plus(Load other) {
      return new Load(
          requests + other.requests,
          receivedBytes + other.receivedBytes,
          sentBytes + other.sentBytes,
          watchers + other.watchers,
          rejections + other.rejections,
          connections + other.connections);
    }

    JsonObject toJson(Client client) {
      return JsonObject.of("user", client.user(), "address", client.address())
          .put("requests_per_second", rounded(requests))
          .put("received_bytes_per_second", rounded(receivedBytes))
          .put("sent_bytes_per_second", rounded(sentBytes))
          .put("watchers", watchers)
          .put("rejections_per_second", rounded(rejections))
          .put("connections", connections);
    }

    private static double rounded(double rate) {
      return Math.rint(100 * rate) / 100;
    }
  }

  /** A member or read replica that is asked for its clients. */
  private record Source(long id, String name, String suffix) {}

  private final PeerQueries peerQueries;
  private final ClientTraffic traffic;
  private final Supplier<Map<String, Long>> connections;
  private final List<WatchHub> hubs;
  private final HttpTraffic http;
  private final ReaderPool readers;

  /**
   * Creates the list.
   *
   * @param connections counts the open connections by address
   * @param hubs one for each client loop; hubs may be added later
   */
  public BusiestClients(
      PeerQueries peerQueries,
      ClientTraffic traffic,
      Supplier<Map<String, Long>> connections,
      List<WatchHub> hubs,
      HttpTraffic http,
      ReaderPool readers) {
    this.peerQueries = peerQueries;
    this.traffic = traffic;
    this.connections = connections;
    this.hubs = hubs;
    this.http = http;
    this.readers = readers;
  }

  /** Registers the peer query handler. */
  void registerQueryHandler() {
    peerQueries.register(
        TOPIC,
        Privilege.ROOT,
        (context, query) -> buildLocalReport(context.loop(), query.getString("sort")));
  }

  /**
   * Returns the busiest {@code clients}, and the members that are {@code missing} from the sums.
   */
  Future<JsonObject> queryCluster(
      CallContext call, Arguments arguments, List<Member> members, List<ReplicaStatus> replicas) {
    List<Source> sources =
        Stream.concat(
                members.stream().map(it -> new Source(it.getID(), it.getName(), "")),
                replicas.stream()
                    .map(it -> new Source(it.getId(), it.getName(), " (read replica)")))
            .toList();
    String sort = arguments.text("sort", "bytes");
    Comparator<Map.Entry<Client, Load>> order = comparatorFor(sort);
    long limit = arguments.number("limit", 1, MAX_CLIENTS, DEFAULT_LIMIT);
    CallContext context = call.derive(call.loop().nowNs() + TIMEOUT_NS, call.credentials());
    List<Future<JsonObject>> reports =
        sources.stream()
            .map(it -> peerQueries.query(context, it.id(), TOPIC, JsonObject.of("sort", sort)))
            .toList();
    return Future.join(reports)
        .otherwiseEmpty()
        .map(done -> {
          Map<Client, Load> loads = new HashMap<>();
          JsonArray missing = new JsonArray();
          for (int i = 0; i < sources.size(); i++) {
            if (reports.get(i).succeeded()) {
              mergeReport(reports.get(i).result(), loads);
            } else {
              missing.add(describeMissing(sources.get(i), reports.get(i).cause()));
            }
          }
          return busiest(loads, order, limit).put("missing", missing);
        });
  }

  private static void mergeReport(JsonObject report, Map<Client, Load> loads) {
    JsonArray rows = report.getJsonArray("clients");
    for (int i = 0; i < rows.size(); i++) {
      JsonObject row = rows.getJsonObject(i);
      Client client = new Client(row.getString("user"), row.getString("address"));
      loads.merge(client, Load.of(row), Load::plus);
    }
  }

  private static JsonObject describeMissing(Source source, Throwable cause) {
    Code code =
        cause instanceof EtcdException etcdException ? etcdException.error().code() : Code.UNKNOWN;
    String reason =
        switch (code) {
          case UNAVAILABLE, DEADLINE_EXCEEDED -> "did not respond";
          default -> "failed (" + cause.getMessage() + ")";
        };
    String name = source.name.isEmpty() ? Long.toHexString(source.id) : source.name;
    return JsonObject.of("member", name + source.suffix, "reason", reason);
  }

  private Future<JsonObject> buildLocalReport(Loop loop, String sort) {
    Comparator<Map.Entry<Client, Load>> order = comparatorFor(sort);
    List<Future<Map<Client, Load>>> watchers =
        hubs.stream().map(hub -> watchersOf(hub, loop)).toList();
    return Future.all(watchers)
        .compose(all ->
            readers.submit(
                loop,
                () -> busiest(loads(all.list()), order, MAX_CLIENTS),
                EtcdError.TOO_MANY_REQUESTS));
  }

  private static Future<Map<Client, Load>> watchersOf(WatchHub hub, Loop caller) {
    Promise<Map<Client, Load>> counted = caller.promise();
    hub.loop()
        .execute(() -> {
          Map<Client, Load> loads = new HashMap<>();
          hub.forEachClient((it, count) ->
              loads.merge(new Client(it.user(), it.address()), Load.ofWatchers(count), Load::plus));
          counted.complete(loads);
        });
    return counted.future();
  }

  private Map<Client, Load> loads(List<Map<Client, Load>> watchersByHub) {
    ClientTraffic.Report report = traffic.report();
    double seconds = Math.max(1, report.durationNs() / 1e9);
    Map<Client, Load> loads = new HashMap<>();
    report.clients().forEach((client, totals) -> loads.put(client, Load.of(totals, seconds)));
    for (Map<Client, Load> watchers : watchersByHub) {
      watchers.forEach((client, load) -> loads.merge(client, load, Load::plus));
    }
    http.watchers()
        .forEach(
            it -> loads.merge(new Client(it.user(), it.address()), Load.ofWatchers(1), Load::plus));
    // A connection has no user, because each request carries its own credentials.
    connections
        .get()
        .forEach((address, count) ->
            loads.merge(new Client("", address), Load.ofConnections(count), Load::plus));
    return loads;
  }

  private static Comparator<Map.Entry<Client, Load>> comparatorFor(String sort) {
    ToDoubleFunction<Load> key = SORT_KEYS.get(sort);
    if (key == null) {
      throw Arguments.invalid("sort must be bytes, requests, watchers, rejections or connections");
    }
    return Map.Entry.<Client, Load>comparingByValue(
            Comparator.comparingDouble(key)
                .thenComparingDouble(Load::requests)
                .thenComparingLong(Load::connections)
                .reversed())
        .thenComparing(entry -> entry.getKey().user())
        .thenComparing(entry -> entry.getKey().address());
  }

  private static JsonObject busiest(
      Map<Client, Load> loads, Comparator<Map.Entry<Client, Load>> order, long limit) {
    JsonArray rows = new JsonArray();
    loads.entrySet().stream()
        .sorted(order)
        .limit(limit)
        .forEach(entry -> rows.add(entry.getValue().toJson(entry.getKey())));
    return JsonObject.of("clients", rows);
  }
}
