package io.mooring.dialect.consul;

import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.StoreAccess;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The routes below {@code session}. In the namespace of its request a user sees its own sessions,
 * and root sees all. What a caller does not see, it can neither renew nor destroy.
 */
final class SessionRoutes {

  private static final int MAX_BODY_BYTES = 4 << 10;

  private final StoreAccess store;
  private final IndexedReads indexed;
  private final Sessions sessions;

  /** Reads sessions as root. */
  private interface Lookup {
    Future<Sessions.Listing> as(Requester root);
  }

  SessionRoutes(StoreAccess store, IndexedReads indexed, Sessions sessions) {
    this.store = store;
    this.indexed = indexed;
    this.sessions = sessions;
  }

  void addTo(ConsulApi api) {
    api.add("PUT", "session/create", this::create).body(MAX_BODY_BYTES);
    api.add("PUT", "session/renew/", this::renew);
    api.add("PUT", "session/destroy/", this::destroy);
    api.add("GET", "session/info/", call -> list(call, named(call), any -> true));
    api.add("GET", "session/list", call -> list(call, all(call), any -> true));
    api.add("GET", "session/node/", this::listOfNode);
  }

  private Future<HttpReply> create(Call call) {
    Fields body = call.body();
    String id = UUID.randomUUID().toString();
    return store
        .user(call.requester())
        .map(user -> new Session.Owner(user, call.namespace().name()))
        .map(owner -> Session.define(body, id, call.node(), owner))
        .compose(session -> sessions.create(store.asRoot(call.requester()), session))
        .map(HttpReply.json(200, JsonObject.of("ID", id)));
  }

  private Future<HttpReply> renew(Call call) {
    String id = call.requiredRest("session");
    HttpReply unknown = HttpReply.text(404, "Session id '" + id + "' not found");
    return visible(call.requester(), call, named(call))
        .compose(
            found -> {
              if (found.sessions().isEmpty()) {
                return Future.succeededFuture(unknown);
              }
              return sessions
                  .renew(store.asRoot(call.requester()), id)
                  .map(live -> live ? toReply(found.sessions()) : unknown);
            });
  }

  /** As in Consul, it succeeds for an unknown session. */
  private Future<HttpReply> destroy(Call call) {
    String id = call.requiredRest("session");
    HttpReply done = HttpReply.json(200, true);
    return visible(call.requester(), call, named(call))
        .compose(
            found -> {
              if (found.sessions().isEmpty()) {
                return Future.succeededFuture(done);
              }
              return sessions.destroy(store.asRoot(call.requester()), id).map(done);
            });
  }

  private Future<HttpReply> listOfNode(Call call) {
    String node = call.requiredRest("node name");
    return list(call, all(call), session -> session.node().equals(node));
  }

  private Future<HttpReply> list(Call call, Lookup lookup, Predicate<Session> selected) {
    Function<Requester, Future<Answer>> read =
        requester ->
            visible(requester, call, lookup)
                .map(found -> found.filter(selected))
                .map(
                    found ->
                        new Answer(toReply(found.sessions()), found.index(), found.revision()));
    BlockingQueries.Source source =
        indexed.ofKeys(Keys.key(OwnKeys.LAST_SESSION), () -> read.apply(call.renewedRequester()));
    return store
        .user(call.requester())
        .compose(
            user ->
                read.apply(call.requester())
                    .compose(first -> indexed.reply(call, user, first, source)));
  }

  private Lookup named(Call call) {
    String id = call.requiredRest("session");
    return root -> sessions.find(root, id, call.mode().ofStore());
  }

  private Lookup all(Call call) {
    return root -> sessions.listAll(root, call.mode().ofStore());
  }

  private Future<Sessions.Listing> visible(Requester requester, Call call, Lookup lookup) {
    return visibility(requester, call.namespace().name())
        .compose(visible -> lookup.as(store.asRoot(requester)).map(found -> found.filter(visible)));
  }

  private Future<Predicate<Session>> visibility(Requester requester, String namespace) {
    return store
        .user(requester)
        .compose(
            user ->
                store
                    .isRoot(requester)
                    .map(
                        isRoot ->
                            session ->
                                session.owner().namespace().equals(namespace)
                                    && (isRoot || session.owner().user().equals(user))));
  }

  private static HttpReply toReply(List<Session> sessions) {
    return HttpReply.json(200, new JsonArray(sessions.stream().map(Session::toJson).toList()));
  }
}
