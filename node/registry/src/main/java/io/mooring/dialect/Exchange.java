package io.mooring.dialect;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.catalogue.store.Requester;
import io.mooring.eventloop.Loop;
import io.mooring.service.call.CallContext;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A request whose body has arrived. On the loop of its connection. */
public final class Exchange {

  private final HttpServerRequest request;
  private final CallContext context;
  private final Buffer body;
  private final Loop.Timer deadline;
  private Runnable onClose = () -> {};

  Exchange(HttpServerRequest request, CallContext context, Buffer body, Loop.Timer deadline) {
    this.request = request;
    this.context = context;
    this.body = body;
    this.deadline = deadline;
  }

  /** Returns the exception for a request that breaks a rule. */
  public static EtcdException invalid(String rule) {
    return error(Code.INVALID_ARGUMENT, rule);
  }

  /** Returns an exception that {@link Dialect.Handler#refusal} gets. */
  public static EtcdException error(Code code, String text) {
    return new TransportError(code, text).exception();
  }

  /** Returns the caller's credentials and the deadline. */
  public CallContext context() {
    return context;
  }

  public Requester requester() {
    return Requester.of(context);
  }

  public String method() {
    return request.method().name();
  }

  /** Returns the path as it was sent; see {@link #decode}. */
  public String rawPath() {
    return Objects.requireNonNullElse(request.path(), "");
  }

  /** Decodes a part of a path, in which a plus sign is no space. */
  public static String decode(String part) {
    return QueryStringDecoder.decodeComponent(part.replace("+", "%2B"));
  }

  /** Returns the parameters of the query, whose names match exactly. */
  public Map<String, List<String>> parameters() {
    String query = request.query();
    try {
      return query == null
          ? Map.of()
          : new QueryStringDecoder(query, UTF_8, false, 1_024, true).parameters();
    } catch (IllegalArgumentException e) {
      throw invalid("the query has a malformed escape");
    }
  }

  /** Returns the value of a header; empty if there is none. */
  public String header(String name) {
    return Objects.requireNonNullElse(request.getHeader(name), "");
  }

  /** Returns the IP address of the caller. */
  public String caller() {
    return request.remoteAddress().hostAddress();
  }

  public Buffer body() {
    return body;
  }

  /**
   * Returns the body as a JSON object.
   *
   * @throws EtcdException if it is none
   */
  public JsonObject json() {
    try {
      if (Json.decodeValue(body) instanceof JsonObject object) {
        return object;
      }
    } catch (DecodeException malformed) {
      throw invalid("the body is not well-formed JSON");
    }
    throw invalid("the body must be a JSON object");
  }

  /**
   * Lets the request wait beyond its deadline.
   *
   * @param gone runs if the caller disconnects before the reply
   */
  public void hold(Runnable gone) {
    deadline.cancel();
    onClose = gone;
    if (request.response().closed()) {
      gone.run();
    }
  }

  void closed() {
    context.abandon();
    onClose.run();
  }
}
