package io.mooring.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.registry.NamespaceKeys;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.registry.web.ApiCall;
import io.mooring.registry.web.HttpTraffic;
import io.mooring.service.inquiry.PeerQueries;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchingStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the clients that watch a service, across all members and read replicas. A Java client that
 * registers a service watches that service's overrides on the same stream, which identifies the
 * application behind the stream. Thread-safe.
 */
public final class ServiceWatchers {

  private static final String TOPIC = "watchers";
  private static final int MAX_ROWS = 200;
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

  private final List<WatchHub> hubs;
  private final HttpTraffic http;
  private final List<Source> sources;

  /**
   * Creates the query for a member.
   *
   * @param hubs one per client event loop; the list may grow later
   */
  public ServiceWatchers(List<WatchHub> hubs, HttpTraffic http, List<Source> sources) {
    this.http = http;
    this.hubs = hubs;
    this.sources =
        sources.stream()
            .filter(source -> !source.prefix().startsWith(NamespaceKeys.RESERVED))
            .toList();
  }

  /**
   * Registers the peer query handler. It accepts any user, because the querying member filters the
   * results by that user's permissions.
   */
  public void addTo(PeerQueries peerQueries) {
    peerQueries.register(
        TOPIC,
        Privilege.USER,
        (context, arguments) ->
            localWatchers(
                context.loop(),
                Namespace.of(arguments.getString("namespace")),
                arguments.getString("service"),
                arguments.getJsonArray("prefixes").stream()
                    .map(text -> prefixRange(text.toString()))
                    .toList()));
  }

  private static KeyRange prefixRange(String prefix) {
    return KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix));
  }

  private Future<JsonObject> localWatchers(
      Loop caller, Namespace namespace, String service, List<KeyRange> keys) {
    List<Future<List<WatchingStream>>> perHub = new ArrayList<>();
    for (WatchHub hub : hubs) {
      Promise<List<WatchingStream>> found = caller.promise();
      perHub.add(found.future());
      hub.loop()
          .execute(() ->
              found.complete(WatchingStream.of(hub, keys, range -> overrideOwner(range) != null)));
    }
    return Future.all(perHub)
        .map(done -> {
          List<WatchingStream> all =
              perHub.stream().flatMap(hubResult -> hubResult.result().stream()).toList();
          List<HttpTraffic.Watcher> overHttp = httpWatchers(new ServiceName(namespace, service));
          List<JsonObject> rows =
              Stream.concat(
                      all.stream().map(stream -> row(stream, namespace, keys)),
                      overHttp.stream()
                          .map(it ->
                              row(it.address(), it.user(), List.of(), it.interest().byName())))
                  .limit(MAX_ROWS)
                  .toList();
          return JsonObject.of(
              "total", all.size() + overHttp.size(), "watchers", new JsonArray(rows));
        });
  }

  private List<HttpTraffic.Watcher> httpWatchers(ServiceName service) {
    return http.watchers().filter(watcher -> watcher.interest().includes().test(service)).toList();
  }

  /** Returns the service whose overrides a range watches, in any namespace, or null. */
  private static @Nullable ServiceName overrideOwner(KeyRange range) {
    String key = new String(range.from(), UTF_8);
    NamespaceKeys keys = NamespaceKeys.ofKey(key);
    return key.startsWith(keys.overrides())
        ? new ServiceName(
            Namespace.of(keys.name()), key.substring(keys.overrides().length()).split("/", 2)[0])
        : null;
  }

  /** An application in another namespace is named {@code NAMESPACE/SERVICE}. */
  private static JsonObject row(WatchingStream stream, Namespace namespace, List<KeyRange> keys) {
    List<String> registeredServices =
        stream.others().stream()
            .flatMap(range -> Stream.ofNullable(overrideOwner(range)))
            .map(it -> (it.namespace().equals(namespace) ? "" : it.namespace() + "/") + it.name())
            .distinct()
            .limit(MAX_ROWS)
            .toList();
    // Some frameworks omit the prefix's trailing slash.
    boolean byName =
        stream.watched().stream()
            .anyMatch(range ->
                keys.stream()
                    .anyMatch(serviceRange ->
                        serviceRange.overlaps(range)
                            && range.from().length >= serviceRange.from().length - 1));
    return row(stream.address(), stream.user(), registeredServices, byName);
  }

  private static JsonObject row(
      String address, String user, List<String> registeredServices, boolean byName) {
    return JsonObject.of(
        "address",
        address,
        "user",
        user,
        "services",
        new JsonArray(registeredServices),
        "byName",
        byName);
  }

  /** Serves a request, which requires read access to the service's keys. */
  Future<JsonObject> query(ApiCall call, CatalogueService catalogue, SharedClusterState cluster) {
    return catalogue
        .authenticateReader(call.context())
        .compose(reader -> queryAllMembers(call, catalogue, cluster, reader));
  }

  private Future<JsonObject> queryAllMembers(
      ApiCall call,
      CatalogueService catalogue,
      SharedClusterState cluster,
      CatalogueService.AuthorizedCaller reader) {
    ServiceName service = call.arguments().service();
    List<String> prefixes =
        sources.stream()
            .filter(source ->
                source.isFollowedIn(service.namespace().keys()) && source.layout() != Layout.SKYDNS)
            .map(service::prefixIn)
            .filter(text -> reader.mayRead(prefixRange(text)))
            .toList();
    if (prefixes.isEmpty()) {
      catalogue.logDeniedRead(
          call.context(), reader, prefixRange(service.prefixIn(Source.SERVING)));
      throw EtcdError.PERMISSION_DENIED.exception();
    }
    JsonObject queryArguments =
        JsonObject.of(
            "namespace",
            service.namespace().name(),
            "service",
            service.name(),
            "prefixes",
            new JsonArray(prefixes));
    int expected = reader.view().members().list().size() + cluster.servingReplicas().size();
    return cluster
        .queryAllMembers(call.context(), reader.view().members(), TOPIC, queryArguments, TIMEOUT_NS)
        .map(responses -> {
          JsonArray rows = new JsonArray();
          for (JsonObject response : responses.values()) {
            response
                .getJsonArray("watchers")
                .forEach(row -> rows.add(redact((JsonObject) row, service.namespace(), reader)));
          }
          return JsonObject.of(
              "watchers",
              rows,
              "total",
              responses.values().stream().mapToInt(it -> it.getInteger("total")).sum(),
              "silentMembers",
              Math.max(0, expected - responses.size()));
        });
  }

  private static KeyRange instancesOf(String application, Namespace namespace) {
    int slash = application.indexOf('/');
    Namespace owner = slash < 0 ? namespace : Namespace.of(application.substring(0, slash));
    return prefixRange(
        NamespaceKeys.prefix(owner.keys().serving(), application.substring(slash + 1)));
  }

  private static JsonObject redact(
      JsonObject row, Namespace namespace, CatalogueService.AuthorizedCaller reader) {
    List<Object> services =
        row.getJsonArray("services").stream()
            .filter(name -> reader.mayRead(instancesOf(name.toString(), namespace)))
            .toList();
    boolean root =
        Authorizer.isRoot(
            reader.view().auth(), new Caller(reader.user(), reader.view().auth().revision()));
    return row.put("services", new JsonArray(services))
        .put("user", root ? row.getString("user") : "");
  }
}
