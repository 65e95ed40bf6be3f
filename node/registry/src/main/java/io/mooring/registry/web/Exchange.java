package io.mooring.registry.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.ParseFailure;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Requester;
import io.mooring.client.internal.JsonText;
import io.mooring.service.call.CallContext;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request as its route gets it: the login is checked, and the body has arrived. Confined to the
 * loop of its connection, except where a method says otherwise.
 */
public final class Exchange {

  private static final int MAX_PARAMETERS = 1_024;

  /** A parameter's name and value, their list, and their entry in the map. */
  private static final int PARAMETER_BYTES = 224;

  private final HttpPipeline.Call call;
  private final HttpServerRequest request;
  private final CallContext context;
  private final Requester requester;
  private final @Nullable Buffer body;
  private @Nullable Map<String, List<String>> parameters;

  Exchange(HttpPipeline.Call call, CallContext context, @Nullable Buffer body) {
    this.call = call;
    this.request = call.routing.request();
    this.context = context;
    this.requester = Requester.of(context);
    this.body = body;
  }

  /** Returns the exception for a request that breaks a rule. */
  public static EtcdException invalid(String rule) {
    return error(Code.INVALID_ARGUMENT, rule);
  }

  /** Returns an exception whose error {@link WebApi#refusal} gets. */
  public static EtcdException error(Code code, String text) {
    return new TransportError(code, text).exception();
  }

  /** Decodes a part of a path, in which a plus sign is no space. */
  public static String decode(String part) {
    return part.indexOf('%') < 0
        ? part
        : QueryStringDecoder.decodeComponent(part.replace("+", "%2B"));
  }

  // The caller.

  /** Returns the caller's credentials and the deadline. */
  public CallContext context() {
    return context;
  }

  /** Returns the caller, for reads and writes of the registry and the store. */
  public Requester requester() {
    return requester;
  }

  /** Returns the IP address of the caller. */
  public String caller() {
    return request.remoteAddress().hostAddress();
  }

  // The head.

  public String method() {
    return request.method().name();
  }

  /** Returns the path as it was sent. */
  public String rawPath() {
    return Objects.requireNonNullElse(request.path(), "");
  }

  /** Returns the decoded value of a parameter in the pattern of the route. */
  public String path(String name) {
    return decode(
        Check.present(call.route, "a request without a route").parameterIn(call.path, name));
  }

  /** Returns the parameters of the query. Names match exactly, and a semicolon separates none. */
  public Map<String, List<String>> parameters() {
    String query = request.query();
    if (query == null) {
      return Map.of();
    }
    if (parameters == null) {
      try {
        parameters = new QueryStringDecoder(query, UTF_8, false, MAX_PARAMETERS, true).parameters();
      } catch (IllegalArgumentException e) {
        throw invalid("invalid percent-encoding in the query string");
      }
      reserve(query.length() + (long) PARAMETER_BYTES * parameters.size());
    }
    return parameters;
  }

  /** Returns the first value of a parameter of the query; empty if there is none. */
  public String parameter(String name) {
    List<String> values = parameters().get(name);
    return values == null ? "" : values.get(0);
  }

  /** Returns the value of a header; empty if there is none. */
  public String header(String name) {
    return Objects.requireNonNullElse(request.getHeader(name), "");
  }

  // The body.

  /** Returns the body; empty unless the route {@linkplain RouteTable.Route#body takes one}. */
  public Buffer body() {
    return body == null ? Buffer.buffer(0) : body;
  }

  /**
   * Parses the body as a JSON object, like {@link #jsonValue}.
   *
   * @throws EtcdException if it is none
   */
  public JsonObject json() {
    if (body().length() > 0 && jsonValue() instanceof JsonObject object) {
      return object;
    }
    throw invalid("the body must be a JSON object");
  }

  /**
   * Parses the body as any value of JSON, and {@linkplain #reserve reserves} what that holds. Each
   * call parses again. Any thread.
   *
   * @throws EtcdException if it is malformed, nested too deeply, or too large when parsed
   */
  public @Nullable Object jsonValue() {
    Buffer text = body();
    JsonShape shape = JsonShape.of(text);
    if (shape.depth() > Limits.JSON_DEPTH) {
      throw invalid("the body is nested more than " + Limits.JSON_DEPTH + " levels deep");
    }
    reserve(shape.heapBytes());
    try {
      return JsonText.value(text.getBytes());
    } catch (DecodeException malformed) {
      throw invalid("the body is not well-formed JSON: " + ParseFailure.describe(malformed));
    }
  }

  // Memory and time.

  /**
   * Counts heap against the member's {@link HttpMemory} until the reply is written. A route calls
   * it before it builds something whose size the caller decides. Any thread.
   *
   * @throws EtcdException "too many requests" if it does not fit now, and {@code OUT_OF_RANGE} if
   *     it never would
   */
  public void reserve(long bytes) {
    if (!call.reservation.couldHold(bytes)) {
      throw error(Code.OUT_OF_RANGE, "the request exceeds the member's per-request memory limit");
    }
    if (!call.reservation.tryReserve(bytes)) {
      throw BackPressure.Reason.HTTP_MEMORY.exception();
    }
  }

  /**
   * Counts a part of a reply that this request keeps while it builds the rest. Parts that requests
   * share count once. Any thread.
   *
   * @throws EtcdException "too many requests" if it does not fit
   */
  public void retain(HttpReply reply) {
    if (!call.reservation.tryRetain(call.holder(), reply.body())) {
      throw BackPressure.Reason.HTTP_MEMORY.exception();
    }
  }

  /**
   * Lets the request wait beyond its deadline. Meanwhile all that it holds counts against the
   * shares of its client and of its namespace.
   *
   * @param kept a reply that stays in memory while it waits
   * @param onDisconnect runs if the caller disconnects before the reply
   * @throws EtcdException "too many requests" if the share is used up
   */
  public void hold(Namespace namespace, HttpReply kept, Runnable onDisconnect) {
    call.hold(namespace.name(), kept, onDisconnect);
  }

  /** Names the services that the request watches if it {@link #hold holds} or {@link #streams}. */
  public void watches(HttpTraffic.Interest services) {
    call.interest = services;
  }

  /** Counts the request as a watcher until the response, which the route has begun, ends. */
  public HttpReply streams() {
    call.streams();
    return HttpReply.WRITTEN_BY_ROUTE;
  }

  /**
   * Lets the route work beyond the deadline. Unlike with {@link #hold}, the request keeps its
   * memory if the caller disconnects, so work that other requests share goes on.
   *
   * @throws EtcdException if the deadline has passed
   */
  public void endDeadline() {
    call.endDeadline();
  }

  /**
   * Returns the means to write the response directly. A route that does so bounds its own memory,
   * and completes with {@link HttpReply#WRITTEN_BY_ROUTE}, which ends the deadline.
   */
  public RoutingContext routing() {
    return call.routing;
  }
}
