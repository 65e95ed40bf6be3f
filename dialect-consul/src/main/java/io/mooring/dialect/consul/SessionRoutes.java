package io.mooring.dialect.consul;

import io.mooring.api.error.Code;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.consul.Sessions.Session;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The routes below {@code session}. A user sees its own sessions, and root sees all. */
final class SessionRoutes {

  private static final long MIN_TTL_NS = TimeUnit.SECONDS.toNanos(10);
  private static final long MAX_TTL_NS = TimeUnit.DAYS.toNanos(1);
  private static final long DEFAULT_DELAY_NS = TimeUnit.SECONDS.toNanos(15);
  private static final long MAX_DELAY_NS = TimeUnit.SECONDS.toNanos(60);

  /** A smaller number for {@code LockDelay} means seconds. */
  private static final long MIN_DELAY_NS = 1_000;

  private static final int MAX_BODY_BYTES = 4 << 10;
  private static final String NODE_CHECK = "serfHealth";

  private final RegistryAccess registry;
  private final BlockingQueries blocking;
  private final Sessions sessions;

  SessionRoutes(RegistryAccess registry, BlockingQueries blocking, Sessions sessions) {
    this.registry = registry;
    this.blocking = blocking;
    this.sessions = sessions;
  }

  void addTo(ConsulApi router) {
    router.add("PUT", "session/create", this::create);
    router.add("PUT", "session/renew/", this::renew);
    router.add("PUT", "session/destroy/", this::destroy);
    router.add("GET", "session/info/", call -> list(call, call.required("session"), ""));
    router.add("GET", "session/list", call -> list(call, "", ""));
    router.add("GET", "session/node/", call -> list(call, "", call.required("node name")));
  }

  private Future<HttpReply> create(Call call) {
    if (call.exchange().body().length() > MAX_BODY_BYTES) {
      throw Exchange.error(Code.OUT_OF_RANGE, "a session has at most " + MAX_BODY_BYTES + " bytes");
    }
    Fields body = call.body();
    long ttlNs = body.durationNs("TTL");
    if (ttlNs != 0 && (ttlNs < MIN_TTL_NS || ttlNs > MAX_TTL_NS)) {
      throw Exchange.invalid("Invalid Session TTL: it must be between [10s=24h0m0s]");
    }
    String behavior = body.text("Behavior", "release");
    if (!Set.of("release", "delete").contains(behavior)) {
      throw Exchange.invalid("Invalid Behavior setting: it must be release or delete");
    }
    if (body.isSet("ServiceChecks")
        || !Stream.of("Checks", "NodeChecks")
            .flatMap(name -> body.texts(name).stream())
            .allMatch(NODE_CHECK::equals)) {
      throw Exchange.invalid("Mooring ties no session to a check; give it a TTL");
    }
    long delayNs = body.has("LockDelay") ? body.durationNs("LockDelay") : DEFAULT_DELAY_NS;
    JsonObject fields =
        new JsonObject()
            .put("ID", UUID.randomUUID().toString())
            .put("Name", body.text("Name"))
            .put("Node", body.text("Node", call.node()))
            .put(
                "LockDelay",
                Math.min(MAX_DELAY_NS, delayNs < MIN_DELAY_NS ? delayNs * 1_000_000_000 : delayNs))
            .put("Behavior", behavior)
            .put("TTL", ttlNs == 0 ? "" : body.text("TTL"))
            .put(
                "NodeChecks",
                new JsonArray(
                    body.has("NodeChecks") ? body.texts("NodeChecks") : List.of(NODE_CHECK)));
    // Clients renew at half the TTL, and rely on Consul's double time.
    long leaseSeconds = TimeUnit.NANOSECONDS.toSeconds(2 * ttlNs);
    String namespace = call.namespace().name();
    return registry
        .store()
        .user(call.context())
        .compose(
            user ->
                sessions.create(call.context(), new Session(fields, user, namespace), leaseSeconds))
        .map(HttpReply.json(200, JsonObject.of("ID", fields.getString("ID"))));
  }

  /** Lists what a caller may see of one session, or of all for an empty id. */
  private Future<Sessions.Listing> visible(CallContext context, Call call, String id) {
    String namespace = call.namespace().name();
    Future<String> user = registry.store().user(context);
    Future<Boolean> root = user.compose(known -> registry.store().isRoot(context));
    return root.compose(any -> sessions.list(context, id, call.has("stale")))
        .map(
            found ->
                new Sessions.Listing(
                    found.sessions().stream()
                        .filter(it -> it.namespace().equals(namespace))
                        .filter(it -> root.result() || it.user().equals(user.result()))
                        .toList(),
                    found.index(),
                    found.revision()));
  }

  private static HttpReply toJson(Stream<Session> sessions) {
    return HttpReply.json(200, new JsonArray(sessions.map(Session::fields).toList()));
  }

  private Future<HttpReply> list(Call call, String id, String node) {
    Predicate<Session> onNode = it -> node.isEmpty() || node.equals(it.fields().getValue("Node"));
    Function<CallContext, Future<Answer>> read =
        context ->
            visible(context, call, id)
                .map(
                    found ->
                        new Answer(
                            toJson(found.sessions().stream().filter(onNode)),
                            found.index(),
                            found.revision()));
    return registry
        .store()
        .user(call.context())
        .compose(
            user -> {
              BlockingQueries.Source source =
                  new BlockingQueries.Source(
                      user,
                      () -> read.apply(call.later()),
                      Txns.range(Sessions.LAST_CHANGE, false));
              return read.apply(call.context())
                  .compose(first -> blocking.reply(call, first, source));
            });
  }

  private Future<HttpReply> renew(Call call) {
    String id = call.required("session");
    HttpReply unknown = HttpReply.text(404, "Session id '" + id + "' not found");
    return visible(call.context(), call, id)
        .compose(
            found ->
                found.sessions().isEmpty()
                    ? Future.succeededFuture(unknown)
                    : sessions
                        .renew(call.context(), id)
                        .map(alive -> alive ? toJson(found.sessions().stream()) : unknown));
  }

  private Future<HttpReply> destroy(Call call) {
    String id = call.required("session");
    HttpReply done = HttpReply.json(200, true);
    return visible(call.context(), call, id)
        .compose(
            found ->
                found.sessions().isEmpty()
                    ? Future.succeededFuture(done)
                    : sessions.destroy(call.context(), id).map(done));
  }
}
