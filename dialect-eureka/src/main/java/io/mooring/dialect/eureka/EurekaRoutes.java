package io.mooring.dialect.eureka;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.catalogue.InstanceName;
import io.mooring.dialect.Dialect;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.net.grpc.StatusMapper;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.PasswordLogins;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Eureka's routes on one client loop. */
final class EurekaRoutes implements Dialect.Handler {

  /** A call that hangs makes Java's client double its interval, so a refusal comes early. */
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(4);

  /** A member that is cut off for longer sends the clients of deltas to their next URL. */
  private static final long MAX_LEADERLESS_NS = TimeUnit.SECONDS.toNanos(10);

  private static final String ROOT = "/eureka/";
  private static final String ROOT_V2 = ROOT + "v2/";

  private final RegistryAccess registry;
  private final Applications applications;
  private final Deltas deltas;
  private final Instances instances;
  private final List<Peer> peers;

  EurekaRoutes(
      RegistryAccess registry,
      Applications applications,
      Deltas deltas,
      Instances instances,
      List<Peer> peers) {
    this.registry = registry;
    this.applications = applications;
    this.deltas = deltas;
    this.instances = instances;
    this.peers = peers;
  }

  @Override
  public @Nullable String login(HttpServerRequest request) {
    return PasswordLogins.ofBasic(request.getHeader(HttpHeaders.AUTHORIZATION));
  }

  @Override
  public long timeoutNs() {
    return TIMEOUT_NS;
  }

  @Override
  public Future<HttpReply> serve(Exchange request) {
    List<String> path = below(request.rawPath());
    if (path.isEmpty()) {
      return Future.succeededFuture(HttpReply.text(404, "Eureka's routes are below /eureka/\n"));
    }
    String first = path.get(0);
    if (request.method().equals("GET")) {
      return get(request, path);
    } else if (first.equals("apps") && path.size() > 1) {
      return write(request, path);
    } else if (request.method().equals("POST")
        && path.equals(List.of("peerreplication", "batch"))) {
      return new PeerBatch(instances, request.context()).run(request.json());
    }
    return unknownRoute();
  }

  /** Returns the decoded segments after {@code /eureka} or {@code /eureka/v2}; may be empty. */
  private static List<String> below(String rawPath) {
    List<String> path = new ArrayList<>();
    if (rawPath.startsWith(ROOT)) {
      int start = rawPath.startsWith(ROOT_V2) ? ROOT_V2.length() : ROOT.length();
      for (String segment : rawPath.substring(start).split("/")) {
        if (!segment.isEmpty()
            || !path.isEmpty()) { // clients append "/apps" to a URL that ends with "/"
          path.add(Exchange.decode(segment));
        }
      }
    }
    return path;
  }

  private static Future<HttpReply> unknownRoute() {
    return Future.succeededFuture(HttpReply.text(404, "Mooring has no such route of Eureka\n"));
  }

  private Future<HttpReply> get(Exchange request, List<String> path) {
    Format plain = Format.of(request, false);
    Format list = Format.of(request, true);
    String last = path.get(path.size() - 1);
    if (path.equals(List.of("apps", "delta"))) {
      if (registry.leaderlessNs() > MAX_LEADERLESS_NS) {
        throw EtcdError.NO_LEADER.exception();
      }
      String client = request.caller();
      return registry
          .read(request.context(), false)
          .compose(reading -> deltas.delta(registry, reading, client, list));
    }
    return switch (path.get(0) + "/" + (path.size() - 1)) {
      case "apps/0" ->
          registry
              .read(request.context(), false)
              .compose(reading -> applications.all(registry, reading, list));
      case "apps/1" -> read(request, reading -> applications.one(reading, last, plain));
      case "apps/2" ->
          read(request, reading -> applications.instance(reading, path.get(1), last, plain));
      case "instances/1" ->
          read(request, reading -> applications.instance(reading, null, last, plain));
      case "vips/1" ->
          read(request, reading -> applications.withVip(reading, "vipAddress", last, plain));
      case "svips/1" ->
          read(request, reading -> applications.withVip(reading, "secureVipAddress", last, plain));
      default -> unknownRoute();
    };
  }

  private interface Query {
    /** Returns null for something that the reading does not have. */
    @Nullable HttpReply answer(Reading reading);
  }

  /** Answers from this member's state, but says "unknown" only with the leader's word. */
  private Future<HttpReply> read(Exchange request, Query query) {
    return read(request, query, false)
        .compose(
            found -> found.isPresent() ? Future.succeededFuture(found) : read(request, query, true))
        .map(found -> found.orElse(HttpReply.empty(404)));
  }

  private Future<Optional<HttpReply>> read(Exchange request, Query query, boolean sure) {
    return registry
        .read(request.context(), sure)
        .compose(reading -> registry.offLoop(() -> Optional.ofNullable(query.answer(reading))));
  }

  private Future<HttpReply> write(Exchange request, List<String> path) {
    CallContext context = request.context();
    if (path.size() == 2) {
      return request.method().equals("POST") ? register(request, path.get(1)) : unknownRoute();
    }
    InstanceName name = instances.nameOf(path.get(1), path.get(2));
    boolean fromPeer = isFromPeer(request);
    Map<String, List<String>> parameters = request.parameters();
    Future<Integer> code =
        switch (request.method() + " " + String.join("/", path.subList(3, path.size()))) {
          case "PUT " -> instances.heartbeat(context, name, heartbeat(parameters, fromPeer));
          case "DELETE " -> instances.cancel(context, name, fromPeer);
          case "PUT status" -> instances.override(context, name, status(parameters));
          case "DELETE status" -> instances.override(context, name, InstanceStatus.UNKNOWN);
          case "PUT metadata" -> instances.merge(context, name, parameters);
          default -> Future.succeededFuture(405);
        };
    return code.map(
        status -> {
          JsonObject stored = status == Instances.OUTDATED ? instances.document(name) : null;
          // Netflix's client reads any body of a heartbeat's reply as an instance.
          return stored == null
              ? HttpReply.empty(status)
              : Format.of(request, false).instance(status, stored);
        });
  }

  private static boolean isFromPeer(Exchange request) {
    return request.header("x-netflix-discovery-replication").equals("true");
  }

  private static String first(Map<String, List<String>> parameters, String name) {
    return parameters.getOrDefault(name, List.of("")).get(0);
  }

  private static Instances.Heartbeat heartbeat(
      Map<String, List<String>> parameters, boolean fromPeer) {
    String name = "lastDirtyTimestamp";
    return new Instances.Heartbeat(
        Registration.number(name, first(parameters, name), 0, Long.MAX_VALUE),
        InstanceStatus.named(first(parameters, "status")),
        fromPeer);
  }

  private static InstanceStatus status(Map<String, List<String>> parameters) {
    InstanceStatus status = InstanceStatus.named(first(parameters, "value"));
    if (status == null) {
      throw Exchange.invalid("value must be one of " + List.of(InstanceStatus.values()));
    }
    return status;
  }

  private Future<HttpReply> register(Exchange request, String app) {
    String type = request.header("Content-Type");
    if (!type.contains("json") && !type.contains("xml")) {
      return Future.succeededFuture(HttpReply.empty(415));
    }
    JsonObject body =
        type.contains("json") ? request.json() : XmlReader.read(request.body().getBytes());
    if (!(body.getValue("instance") instanceof JsonObject document)) {
      throw Exchange.invalid("Missing instance");
    }
    Registration sent = Registration.parse(document);
    if (!sent.app().equalsIgnoreCase(app)) {
      throw Exchange.invalid("Mismatched appName: the path and the document differ");
    }
    return instances
        .register(request.context(), sent, isFromPeer(request))
        .map(HttpReply.empty(204));
  }

  @Override
  public HttpReply refusal(WireError error) {
    if (error == EtcdError.AUTH_FAILED || error == EtcdError.USER_EMPTY) {
      return HttpReply.empty(401).with("WWW-Authenticate", "Basic realm=\"Mooring\"");
    }
    if (error.code() == Code.PERMISSION_DENIED) {
      return HttpReply.empty(403);
    }
    if (error instanceof TransportError && error.code() == Code.INVALID_ARGUMENT) {
      return HttpReply.text(400, error.text() + "\n");
    }
    if (error instanceof TransportError && error.code() == Code.OUT_OF_RANGE) {
      return HttpReply.empty(413);
    }
    // 503 sends a client to its next URL, and makes a peer repeat its batch.
    return HttpReply.empty(503).with("X-Mooring-Error", StatusMapper.percentEncode(error.text()));
  }

  @Override
  public void drain() {
    peers.forEach(Peer::close);
  }
}
