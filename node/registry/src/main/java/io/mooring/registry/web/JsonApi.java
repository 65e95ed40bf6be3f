package io.mooring.registry.web;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.net.gateway.JsonErrors;
import io.mooring.net.grpc.CallMetadata;
import io.mooring.net.http.BrowserGuard;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The base class of Mooring's own APIs on the client URLs. They authenticate with a token, format
 * errors like etcd's JSON gateway, and reject cross-origin browser requests regardless of {@code
 * --cors}.
 */
public abstract class JsonApi implements WebApi {

  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(15);

  private final String name;
  private final HttpPipeline.Components components;
  private final WireError crossOriginError;
  private final RouteTable routes = new RouteTable();
  private @Nullable HttpPipeline pipeline;

  /**
   * Creates an API without routes.
   *
   * @param name identifies the API in error messages and metrics, such as {@code console}
   */
  protected JsonApi(String name, HttpPipeline.Components components) {
    this.name = name;
    this.components = components;
    this.crossOriginError =
        HttpErrors.of(
            Code.PERMISSION_DENIED, "cross-origin requests to the " + name + " are not allowed");
  }

  /** Serves a request under the API's path. */
  public final void handle(RoutingContext routing) {
    routing
        .response()
        .putHeader(HttpHeaders.CACHE_CONTROL, "no-store")
        .putHeader("X-Content-Type-Options", "nosniff");
    if (BrowserGuard.isCrossSite(routing)) {
      sendError(routing.response(), crossOriginError);
      return;
    }
    if (pipeline == null) {
      pipeline = new HttpPipeline(name, components, this, (request, status, error) -> {});
    }
    pipeline.handle(routing);
  }

  /**
   * Sends an error response, for a route that writes its own response and has not started it yet.
   */
  public final void sendError(HttpServerResponse response, WireError error) {
    if (!response.closed() && !response.headWritten()) {
      ReplyWriter.writeSmall(response, errorReply(error));
    }
  }

  @Override
  public final RouteTable routes() {
    return routes;
  }

  @Override
  public PresentedCredentials credentialsOf(HttpServerRequest request) {
    return PresentedCredentials.token(CallMetadata.of(request::getHeader).token());
  }

  @Override
  public final long timeoutNs() {
    return TIMEOUT_NS;
  }

  @Override
  public final HttpReply errorReply(WireError error) {
    int status = statusOf(error);
    HttpReply reply = reply(status, JsonErrors.ofUnary(error));
    return status == 401 ? reply.with("WWW-Authenticate", "Bearer") : reply;
  }

  /**
   * Returns the status code for an error. The default matches the JSON gateway's, except that
   * overload is 429.
   */
  protected int statusOf(WireError error) {
    return error == EtcdError.TOO_MANY_REQUESTS
        ? HttpErrors.status(error)
        : JsonErrors.httpStatus(error.code());
  }

  /** Returns a response with a JSON body. */
  protected HttpReply reply(int status, Buffer json) {
    return HttpReply.of(status, HttpReply.JSON, List.of(json.getBytes()));
  }

  /** Returns a request's query parameters, rewording any validation error in this API's style. */
  protected static Map<String, List<String>> queryOf(Exchange exchange) {
    try {
      return exchange.parameters();
    } catch (EtcdException rejected) {
      throw reword(rejected);
    }
  }

  /** Returns a request's JSON body, rewording any validation error in this API's style. */
  protected static JsonObject bodyOf(Exchange exchange) {
    try {
      return exchange.json();
    } catch (EtcdException rejected) {
      throw reword(rejected);
    }
  }

  private static EtcdException reword(EtcdException rejected) {
    return rejected.error().code() == Code.INVALID_ARGUMENT
        ? Arguments.invalid(rejected.error().text())
        : rejected;
  }
}
