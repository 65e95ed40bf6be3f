package io.mooring.registry.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.registry.JsonText;
import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.ParseFailure;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.store.Requester;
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
 * A request as its route handler sees it, after the credentials have been checked and the body has
 * been read. Confined to the connection's event loop, unless a method says otherwise.
 */
public final class Exchange {

  private static final int MAX_PARAMETERS = 1_024;

  /** The heap overhead of a parameter: its name, value, value list and map entry. */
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

  /** Returns the exception for an invalid request. */
  public static EtcdException invalid(String rule) {
    return error(Code.INVALID_ARGUMENT, rule);
  }

  /**
   * Returns an exception that the pipeline turns into a response with {@link WebApi#errorReply}.
   */
  public static EtcdException error(Code code, String text) {
    return new TransportError(code, text).exception();
  }

  /** Percent-decodes part of a path. Unlike in a query, a plus sign does not represent a space. */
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

  /** Returns the requester for registry and store operations on the caller's behalf. */
  public Requester requester() {
    return requester;
  }

  /** Returns the caller's IP address. */
  public String callerAddress() {
    return request.remoteAddress().hostAddress();
  }

  // The request line and headers.

  public String method() {
    return request.method().name();
  }

  /** Returns the undecoded path. */
  public String rawPath() {
    return Objects.requireNonNullElse(request.path(), "");
  }

  /** Returns the decoded value of a path parameter in the route's pattern. */
  public String path(String name) {
    return decode(
        Check.present(call.route, "the request has no route").rawParameter(call.path, name));
  }

  /** Returns the query parameters. Names are case-sensitive, and semicolons are not separators. */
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

  /** Returns the first value of a query parameter, or an empty string if it is absent. */
  public String parameter(String name) {
    List<String> values = parameters().get(name);
    return values == null ? "" : values.get(0);
  }

  /** Returns the value of a header, or an empty string if it is absent. */
  public String header(String name) {
    return Objects.requireNonNullElse(request.getHeader(name), "");
  }

  // The body.

  /**
   * Returns the body, which is empty unless the route {@linkplain RouteTable.Route#body accepts
   * one}.
   */
  public Buffer body() {
    return body == null ? Buffer.buffer(0) : body;
  }

  /**
   * Like {@link #jsonValue}, but requires a JSON object.
   *
   * @throws EtcdException if the body is not a JSON object
   */
  public JsonObject json() {
    if (body().length() > 0 && jsonValue() instanceof JsonObject object) {
      return object;
    }
    throw invalid("the body must be a JSON object");
  }

  /**
   * Parses the body as any JSON value, and {@linkplain #reserve reserves} memory for the result.
   * The result is not cached. May be called from any thread.
   *
   * @throws EtcdException if the body is malformed, nested too deeply, or too large when parsed
   */
  public @Nullable Object jsonValue() {
    Buffer text = body();
    JsonParseCost cost = JsonParseCost.of(text);
    if (cost.depth() > Limits.JSON_DEPTH) {
      throw invalid("the body is nested more than " + Limits.JSON_DEPTH + " levels deep");
    }
    reserve(cost.heapBytes());
    try {
      return JsonText.parseValue(text.getBytes());
    } catch (DecodeException malformed) {
      throw invalid("the body is not well-formed JSON: " + ParseFailure.describe(malformed));
    }
  }

  // Memory and deadlines.

  /**
   * Charges heap to the member's {@link HttpMemory} until the response has been written. A route
   * calls this before it builds anything whose size the client controls. May be called from any
   * thread.
   *
   * @throws EtcdException "too many requests" if the memory is not available now, or {@code
   *     OUT_OF_RANGE} if it never could be
   */
  public void reserve(long bytes) {
    if (!call.reservation.couldEverFit(bytes)) {
      throw error(Code.OUT_OF_RANGE, "the request exceeds the member's per-request memory limit");
    }
    if (!call.reservation.tryReserve(bytes)) {
      throw BackPressure.Reason.HTTP_MEMORY.exception();
    }
  }

  /**
   * Charges a partial response that this request keeps while it builds the rest. Parts that several
   * requests share are charged once. May be called from any thread.
   *
   * @throws EtcdException "too many requests" if it does not fit
   */
  public void retain(HttpReply reply) {
    if (!call.reservation.tryRetain(call.clientIdentity(), reply.body())) {
      throw BackPressure.Reason.HTTP_MEMORY.exception();
    }
  }

  /**
   * Parks the request, so that it can wait past its deadline. While it waits, all of its memory is
   * charged to the shares of its client and its namespace.
   *
   * @param retainedReply a response that stays in memory during the wait
   * @param onDisconnect runs if the client disconnects before the response is sent
   * @throws EtcdException "too many requests" if the share is exhausted
   */
  public void park(Namespace namespace, HttpReply retainedReply, Runnable onDisconnect) {
    call.park(namespace.name(), retainedReply, onDisconnect);
  }

  /**
   * Declares which services the request watches once it calls {@link #park} or {@link
   * #startStreaming}.
   */
  public void setWatchedServices(HttpTraffic.Interest services) {
    call.interest = services;
  }

  /**
   * Counts the request as a watcher until its response ends. The route must already have started
   * that response.
   */
  public HttpReply startStreaming() {
    call.startStreaming();
    return HttpReply.WRITTEN_BY_ROUTE;
  }

  /**
   * Cancels the deadline. Unlike with {@link #park}, the request keeps its memory if the client
   * disconnects, so that work that is shared with other requests continues.
   *
   * @throws EtcdException if the deadline has already passed
   */
  public void cancelDeadline() {
    call.cancelDeadline();
  }

  /**
   * Returns the routing context, for writing the response directly. A route that does so must bound
   * its own memory usage and complete with {@link HttpReply#WRITTEN_BY_ROUTE}, which cancels the
   * deadline.
   */
  public RoutingContext routing() {
    return call.routing;
  }
}
