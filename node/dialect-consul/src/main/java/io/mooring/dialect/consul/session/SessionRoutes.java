package io.mooring.dialect.consul.session;

import static io.mooring.registry.web.HttpTraffic.Type.READ;
import static io.mooring.registry.web.HttpTraffic.Type.RENEWAL;

import io.mooring.api.error.EtcdError;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Keys;
import io.mooring.catalogue.store.Requester;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.http.BlockingQueries;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulLimits;
import io.mooring.dialect.consul.http.ConsulRequest;
import io.mooring.dialect.consul.http.IndexedReads;
import io.mooring.dialect.consul.http.IndexedReads.Feed;
import io.mooring.dialect.consul.http.IndexedResult;
import io.mooring.dialect.consul.kv.ConsulKeys;
import io.mooring.dialect.consul.kv.Listing;
import io.mooring.registry.json.Fields;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The routes under {@code session}. A session is visible only in its own namespace, where users can
 * list, renew and destroy their own sessions, and root can access all of them. A session created
 * before authentication was enabled belongs to the user in the request's Consul token ({@code
 * user:password}). A session with no owner can be renewed or destroyed by any user who knows its ID
 * and is allowed to create sessions.
 */
public final class SessionRoutes {

  private final StoreAccess store;
  private final IndexedReads indexedReads;
  private final SessionFeeds feeds;
  private final SessionStore sessions;
  private final SessionChecks checks;

  /** Reads sessions as root. */
  private interface Lookup {
    Future<Listing<ConsulSession>> readAs(Requester root);
  }

  private record Caller(String user, boolean isRoot, String namespace) {

    boolean sharesNamespace(ConsulSession session) {
      return session.owner().namespace().equals(namespace);
    }

    boolean owns(ConsulSession session) {
      return sharesNamespace(session) && (isRoot || session.owner().user().equals(user));
    }
  }

  public SessionRoutes(
      StoreAccess store,
      IndexedReads indexedReads,
      SessionFeeds feeds,
      SessionStore sessions,
      SessionChecks checks) {
    this.checks = checks;
    this.store = store;
    this.indexedReads = indexedReads;
    this.feeds = feeds;
    this.sessions = sessions;
  }

  public void addTo(ConsulApi api) {
    api.add("PUT", "session/create", this::create).body(ConsulLimits.SESSION_BYTES);
    api.add("PUT", "session/renew/", this::renew).countsAs(RENEWAL);
    api.add("PUT", "session/destroy/", this::destroy);
    api.add("GET", "session/info/", this::listOne).countsAs(READ);
    api.add("GET", "session/list", this::listAll).countsAs(READ);
    api.add("GET", "session/node/", this::listForNode).countsAs(READ);
  }

  /**
   * Requires write permission for at least one KV key, because sessions are used only to lock keys.
   */
  private Future<?> requireSessionPermission(ConsulRequest call) {
    return store.requireWriteOfAny(
        call.requester(), Keys.prefix(ConsulKeys.kvRoot(call.namespace())));
  }

  private Future<HttpReply> create(ConsulRequest call) {
    Fields body = call.body();
    String namespace = call.namespace().name();
    indexedReads.requireLeader(call);
    return requireSessionPermission(call)
        .compose(allowed -> store.user(call.requester()))
        .map(user -> new ConsulSession.Owner(user, namespace))
        .map(owner -> ConsulSession.parse(body, ConsulSession.newId(owner), call.node(), owner))
        .compose(session -> checks.create(call, session).map(session.id()))
        .map(id -> HttpReply.json(200, JsonObject.of("ID", id)));
  }

  private Future<HttpReply> renew(ConsulRequest call) {
    String id = call.requiredPathSuffix("session");
    HttpReply notFoundReply = HttpReply.text(404, "Session id '" + id + "' not found");
    // Session records are immutable, so only a miss needs to contact the leader.
    return findOwned(call, root -> sessions.find(root, id, Consistency.LOCAL))
        .compose(localResult ->
            localResult.isPresent()
                ? Future.succeededFuture(localResult)
                : findOwned(call, lookupById(call)))
        .compose(found -> {
          if (found.isEmpty()) {
            return Future.succeededFuture(notFoundReply);
          }
          HttpReply renewed = HttpReply.json(200, JsonArray.of(found.get().toJson()));
          return sessions
              .renew(store.asRoot(call.requester()), id)
              .map(live -> live ? renewed : notFoundReply);
        });
  }

  /** Destroys a session. As in Consul, this succeeds if the session does not exist. */
  private Future<HttpReply> destroy(ConsulRequest call) {
    HttpReply done = HttpReply.json(200, true);
    return findOwned(call, lookupById(call))
        .compose(found -> {
          if (found.isEmpty()) {
            return Future.succeededFuture(done);
          }
          return sessions.destroy(store.asRoot(call.requester()), found.get().id()).map(done);
        });
  }

  /** Finds the session that a write targets. Fails if it belongs to another user. */
  private Future<Optional<ConsulSession>> findOwned(ConsulRequest call, Lookup lookup) {
    indexedReads.requireLeader(call);
    return callerOf(call.requester(), call)
        .compose(caller ->
            lookup
                .readAs(store.asRoot(call.requester()))
                .compose(found -> requireOwnership(call, caller, found.first().items())));
  }

  private Future<Optional<ConsulSession>> requireOwnership(
      ConsulRequest call, Caller caller, List<ConsulSession> found) {
    Optional<ConsulSession> session = found.stream().filter(caller::sharesNamespace).findAny();
    if (session.isEmpty() || caller.owns(session.get())) {
      return Future.succeededFuture(session);
    }
    return session.get().owner().user().isEmpty()
        ? requireSessionPermission(call).map(session)
        : store.deny(call.requester(), "use another user's session", EtcdError.PERMISSION_DENIED);
  }

  private Future<HttpReply> listOne(ConsulRequest call) {
    Feed feed = feeds.ofSession(call.requiredPathSuffix("session"));
    return list(call, feed, lookupById(call), any -> true);
  }

  private Future<HttpReply> listAll(ConsulRequest call) {
    return list(call, feeds.ofNamespace(call.namespace()), lookupAll(call), any -> true);
  }

  private Future<HttpReply> listForNode(ConsulRequest call) {
    String node = call.requiredPathSuffix("node name");
    Feed feed = feeds.ofNode(call.namespace(), node);
    return list(call, feed, lookupAll(call), session -> session.node().equals(node));
  }

  private Future<HttpReply> list(
      ConsulRequest call, Feed feed, Lookup lookup, Predicate<ConsulSession> selected) {
    Function<Requester, Future<IndexedResult>> read =
        requester ->
            callerOf(requester, call)
                .compose(caller ->
                    lookup
                        .readAs(store.asRoot(requester))
                        .map(found -> encode(found, selected.and(caller::owns))));
    BlockingQueries.Source source =
        indexedReads.ofStore(feed, () -> read.apply(call.requesterWithNewDeadline()));
    indexedReads.requireLeader(call);
    return read.apply(call.requester()).compose(first -> indexedReads.reply(call, first, source));
  }

  private static IndexedResult encode(
      Listing<ConsulSession> found, Predicate<ConsulSession> shown) {
    return found
        .map(page -> page.stream().filter(shown).map(ConsulSession::toJson).toList())
        .asArray();
  }

  private Lookup lookupById(ConsulRequest call) {
    String id = call.requiredPathSuffix("session");
    return root -> sessions.find(root, id, call.mode().storeConsistency());
  }

  private Lookup lookupAll(ConsulRequest call) {
    return root -> sessions.listAll(root, call.mode().storeConsistency());
  }

  private Future<Caller> callerOf(Requester requester, ConsulRequest call) {
    String namespace = call.namespace().name();
    return store
        .user(requester)
        .compose(
            user -> store.isRoot(requester).map(isRoot -> new Caller(user, isRoot, namespace)));
  }
}
