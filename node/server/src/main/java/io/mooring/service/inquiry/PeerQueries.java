package io.mooring.service.inquiry;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.machine.auth.Caller;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends queries to any member, including this one. A browser, for example, talks to only one member
 * but needs data from the others. The query carries the user, and the responding member's access
 * control checks it.
 *
 * <p>A query is {@code {to, topic, user, authRevision, arguments}}, and its response is either
 * {@code {answer}} or {@code {code, message}}. Members of different releases exchange these, so
 * topics and fields may only be added. Read replicas are not connected to each other, so a member
 * relays the queries between them. Thread-safe.
 */
public final class PeerQueries {

  private static final WireError UNKNOWN_TOPIC =
      new TransportError(Code.UNIMPLEMENTED, "mooring: the member does not support this request");
  private static final WireError NO_RESPONSE =
      new TransportError(Code.UNAVAILABLE, "mooring: the member is not responding");

  /** The transport to other members. */
  @FunctionalInterface
  public interface Network {
    /**
     * Sends a query, without retrying.
     *
     * @return a future that completes on {@code loop}
     */
    Future<String> sendQuery(Loop loop, long memberId, String query, long timeoutNs);
  }

  /** Handles the queries for one topic. Runs and completes on the context's event loop. */
  @FunctionalInterface
  public interface Handler {
    Future<JsonObject> handle(CallContext context, JsonObject arguments);
  }

  private record Topic(Privilege requiredPrivilege, Handler handler) {}

  private final long memberId;
  private final AccessControl access;
  private final Network network;
  private final Map<String, Topic> topics = new ConcurrentHashMap<>();

  /** Creates an instance with no topics. */
  public PeerQueries(long memberId, AccessControl access, Network network) {
    this.memberId = memberId;
    this.access = access;
    this.network = network;
  }

  /**
   * Registers a topic. Its handler runs only for a user who satisfies {@code requiredPrivilege}.
   */
  public void register(String topic, Privilege requiredPrivilege, Handler handler) {
    Check.that(topics.put(topic, new Topic(requiredPrivilege, handler)) == null, "duplicate topic");
  }

  /**
   * Queries a member. The context must have a deadline, which limits the wait for the response.
   *
   * @return the result; fails with the member's own error, with {@code UNIMPLEMENTED} if its
   *     release does not support the topic, or with {@code UNAVAILABLE} if it does not respond
   */
  public Future<JsonObject> query(
      CallContext context, long member, String topic, JsonObject arguments) {
    if (member == memberId) {
      return handleLocally(context, topic, arguments);
    }
    return access
        .authenticate(context)
        .compose(caller ->
            send(
                context,
                member,
                new JsonObject()
                    .put("to", member)
                    .put("topic", topic)
                    .put("user", caller.user())
                    .put("authRevision", caller.authRevision())
                    .put("arguments", arguments)));
  }

  private Future<JsonObject> send(CallContext context, long member, JsonObject query) {
    Loop loop = context.loop();
    return network
        .sendQuery(loop, member, query.encode(), Math.max(1, context.deadlineNs() - loop.nowNs()))
        .map(JsonObject::new)
        .recover(cause -> Future.failedFuture(NO_RESPONSE.exception()))
        .map(PeerQueries::unwrapResponse);
  }

  private static JsonObject unwrapResponse(JsonObject response) {
    JsonObject answer = response.getJsonObject("answer");
    if (answer != null) {
      return answer;
    }
    int number = response.getInteger("code", -1);
    Code code =
        Arrays.stream(Code.values())
            .filter(candidate -> candidate.number() == number)
            .findAny()
            .orElse(Code.UNKNOWN);
    throw new TransportError(code, response.getString("message", "")).exception();
  }

  /**
   * Responds to a query from another member.
   *
   * @param loop the current event loop, whose clock the deadline uses
   * @return the encoded response; fails if the query is malformed
   */
  public Future<String> respond(Loop loop, String query, long deadlineNs) {
    return Future.succeededFuture(query)
        .map(JsonObject::new)
        .compose(request -> {
          long to = request.getLong("to", memberId);
          if (to != memberId) {
            return send(new CallContext(loop, deadlineNs, Credentials.NONE, false), to, request);
          }
          Caller caller =
              new Caller(request.getString("user", ""), request.getLong("authRevision", 0L));
          return handleLocally(
              new CallContext(loop, deadlineNs, Credentials.of(caller), false),
              request.getString("topic", ""),
              request.getJsonObject("arguments", new JsonObject()));
        })
        .map(answer -> new JsonObject().put("answer", answer))
        .recover(cause ->
            cause instanceof EtcdException rejected
                ? Future.succeededFuture(
                    new JsonObject()
                        .put("code", rejected.error().code().number())
                        .put("message", rejected.error().text()))
                : Future.failedFuture(cause))
        .map(JsonObject::encode);
  }

  private Future<JsonObject> handleLocally(CallContext context, String name, JsonObject arguments) {
    Topic topic = topics.get(name);
    if (topic == null) {
      return Future.failedFuture(UNKNOWN_TOPIC.exception());
    }
    return access
        .authorizeLocal(context, () -> Access.need(topic.requiredPrivilege))
        .compose(view -> topic.handler.handle(context, arguments));
  }
}
