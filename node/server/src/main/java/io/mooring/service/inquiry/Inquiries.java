package io.mooring.service.inquiry;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Access.Need;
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
 * Questions to any member, this one included: a browser, for example, talks to one member only. The
 * user travels with the question, and the access control of the member that answers checks it.
 *
 * <p>A question is {@code {topic, user, authRevision, arguments}}, and its response {@code
 * {answer}} or {@code {code, message}}. Members of different releases exchange these, so topics and
 * fields are only ever added. Any thread.
 */
public final class Inquiries {

  private static final WireError UNKNOWN_TOPIC =
      new TransportError(Code.UNIMPLEMENTED, "mooring: the member does not support this request");
  private static final WireError NO_ANSWER =
      new TransportError(Code.UNAVAILABLE, "mooring: the member is not responding");

  /** The way to the other members. */
  @FunctionalInterface
  public interface Network {
    /**
     * Sends a question once.
     *
     * @return completes on the loop
     */
    Future<String> inquire(Loop loop, long memberId, String question, long timeoutNs);
  }

  /** Answers the questions of a topic, on the loop of the context, and completes there. */
  @FunctionalInterface
  public interface Handler {
    Future<JsonObject> answer(CallContext context, JsonObject arguments);
  }

  private record Topic(Need need, Handler handler) {}

  private final long memberId;
  private final AccessControl access;
  private final Network network;
  private final Map<String, Topic> topics = new ConcurrentHashMap<>();

  /** Creates the inquiries of a member, without any topic. */
  public Inquiries(long memberId, AccessControl access, Network network) {
    this.memberId = memberId;
    this.access = access;
    this.network = network;
  }

  /** Adds a topic; its handler runs only for a user who has what it needs. */
  public void answer(String topic, Need need, Handler handler) {
    Check.that(topics.put(topic, new Topic(need, handler)) == null, "a topic with two handlers");
  }

  /**
   * Asks a member, until the deadline of the context, which must have one.
   *
   * @return fails with the member's own error; with {@code UNIMPLEMENTED} if its release lacks the
   *     topic; with {@code UNAVAILABLE} without an answer
   */
  public Future<JsonObject> ask(
      CallContext context, long member, String topic, JsonObject arguments) {
    if (member == memberId) {
      return answerHere(context, topic, arguments);
    }
    return access
        .authenticate(context)
        .compose(
            caller ->
                send(
                    context,
                    member,
                    new JsonObject()
                        .put("topic", topic)
                        .put("user", caller.user())
                        .put("authRevision", caller.authRevision())
                        .put("arguments", arguments)));
  }

  private Future<JsonObject> send(CallContext context, long member, JsonObject question) {
    Loop loop = context.loop();
    return network
        .inquire(loop, member, question.encode(), Math.max(1, context.deadlineNs() - loop.nowNs()))
        .map(JsonObject::new)
        .recover(cause -> Future.failedFuture(NO_ANSWER.exception()))
        .map(Inquiries::answerIn);
  }

  private static JsonObject answerIn(JsonObject response) {
    JsonObject answer = response.getJsonObject("answer");
    if (answer != null) {
      return answer;
    }
    int number = response.getInteger("code", -1);
    Code code =
        Arrays.stream(Code.values())
            .filter(known -> known.number() == number)
            .findAny()
            .orElse(Code.UNKNOWN);
    throw new TransportError(code, response.getString("message", "")).exception();
  }

  /**
   * Responds to the question of another member.
   *
   * @param loop the present loop, on whose clock the deadline is
   * @return fails if the question is malformed
   */
  public Future<String> respond(Loop loop, String question, long deadlineNs) {
    return Future.succeededFuture(question)
        .map(JsonObject::new)
        .compose(
            asked -> {
              Caller caller =
                  new Caller(asked.getString("user", ""), asked.getLong("authRevision", 0L));
              return answerHere(
                  new CallContext(loop, deadlineNs, Credentials.of(caller), false),
                  asked.getString("topic", ""),
                  asked.getJsonObject("arguments", new JsonObject()));
            })
        .map(answer -> new JsonObject().put("answer", answer))
        .recover(
            cause ->
                cause instanceof EtcdException refused
                    ? Future.succeededFuture(
                        new JsonObject()
                            .put("code", refused.error().code().number())
                            .put("message", refused.error().text()))
                    : Future.failedFuture(cause))
        .map(JsonObject::encode);
  }

  private Future<JsonObject> answerHere(CallContext context, String name, JsonObject arguments) {
    Topic topic = topics.get(name);
    if (topic == null) {
      return Future.failedFuture(UNKNOWN_TOPIC.exception());
    }
    return access
        .local(context, () -> Access.need(topic.need))
        .compose(view -> topic.handler.answer(context, arguments));
  }
}
