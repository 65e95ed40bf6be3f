package io.mooring.console;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.net.gateway.JsonErrors;
import io.mooring.net.grpc.CallMetadata;
import io.mooring.net.grpc.StatusMapper;
import io.mooring.net.http.BrowserGuard;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The routes below {@code /console/api/} of one client loop. No handler runs before the access
 * control has checked the {@link Need} of its route. Errors look like those of the gateway.
 */
final class ApiRoutes {

  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(15);

  /** Enough for two keys of the largest default size, in base64. */
  private static final int MAX_BODY_BYTES = 4 << 20;

  /** For all bodies together that have not ended yet. */
  private static final int MAX_ARRIVING_BYTES = 2 * MAX_BODY_BYTES;

  private static final WireError OTHER_SITE =
      new TransportError(Code.PERMISSION_DENIED, "mooring: other sites may not call the console");

  private record Route(Need need, BiFunction<ApiCall, HttpServerResponse, Future<?>> handler) {}

  private final Console.Parts parts;
  private final Map<String, Route> routes = new TreeMap<>();
  private int arrivingBytes;

  ApiRoutes(Console.Parts parts) {
    this.parts = parts;
  }

  /**
   * Adds a route that only reads.
   *
   * @param path below {@code /console/api/}
   * @param handler runs on the loop, and completes there; may throw an {@code EtcdException}
   */
  void get(String path, Need need, Function<ApiCall, Future<JsonObject>> handler) {
    add("GET " + path, jsonRoute(need, handler));
  }

  /**
   * Adds a route that changes something, or whose arguments need a body; otherwise as {@link #get}.
   */
  void post(String path, Need need, Function<ApiCall, Future<JsonObject>> handler) {
    add("POST " + path, jsonRoute(need, handler));
  }

  /**
   * Adds a route that a browser reaches by a link, which carries no token. Its handler must have
   * the user checked, writes the response itself, and has no deadline.
   */
  void download(String path, BiConsumer<ApiCall, HttpServerResponse> handler) {
    add(
        "GET " + path,
        new Route(
            Need.NOTHING,
            (call, response) -> {
              handler.accept(call, response);
              return Future.succeededFuture();
            }));
  }

  private static Route jsonRoute(Need need, Function<ApiCall, Future<JsonObject>> handler) {
    return new Route(
        need,
        (call, response) ->
            handler
                .apply(call)
                .map(JsonObject::toBuffer)
                .onSuccess(body -> respond(response, 200, body)));
  }

  private void add(String name, Route route) {
    Check.that(routes.put(name, route) == null, "a path with two routes");
  }

  void handle(RoutingContext context, String path) {
    HttpServerRequest request = context.request();
    Route route = routes.get(request.method().name() + " " + path);
    if (BrowserGuard.isFromOtherSite(request)) {
      refuse(context.response(), OTHER_SITE);
    } else if (route == null) {
      String text = "mooring: no such route; the console has " + String.join(", ", routes.keySet());
      refuse(context.response(), new TransportError(Code.NOT_FOUND, text));
    } else {
      run(context, route);
    }
  }

  private void run(RoutingContext routing, Route route) {
    HttpServerRequest request = routing.request();
    HttpServerResponse response = routing.response();
    Loop loop = parts.loop();
    // As in the gateway, a certificate is no user: a browser sends it for the pages of any site.
    Credentials credentials = Credentials.of(CallMetadata.of(request::getHeader).token(), null);
    CallContext context = new CallContext(loop, loop.nowNs() + TIMEOUT_NS, credentials, false);
    Loop.Timer deadline =
        loop.timer(
            TIMEOUT_NS,
            () -> {
              context.abandon();
              refuse(response, EtcdError.DEADLINE_EXCEEDED);
            });
    routing.addEndHandler(
        end -> {
          if (end.failed()) {
            context.abandon();
          }
        });
    request.pause(); // no body takes memory before its sender is known
    parts
        .access()
        .local(context, route.need()::access)
        .compose(view -> body(request))
        .onComplete(readOrRefused -> request.resume())
        .compose(body -> route.handler().apply(new ApiCall(request, body, context), response))
        .onComplete(done -> deadline.cancel())
        .onFailure(cause -> refuse(response, StatusMapper.errorOf(cause, request.path())));
  }

  private Future<Buffer> body(HttpServerRequest request) {
    Buffer body = Buffer.buffer();
    if (!request.method().equals(HttpMethod.POST)) {
      return Future.succeededFuture(body);
    }
    Promise<Buffer> read = Promise.promise();
    Runnable incomplete = () -> read.tryFail(ApiCall.invalid("the request is incomplete"));
    Loop.Timer stalled = parts.loop().timer(TIMEOUT_NS, incomplete);
    request
        .handler(
            part -> {
              if (body.length() + part.length() > MAX_BODY_BYTES) {
                read.tryFail(ApiCall.invalid("the request is too large"));
              } else if (arrivingBytes + part.length() > MAX_ARRIVING_BYTES) {
                read.tryFail(EtcdError.TOO_MANY_REQUESTS.exception());
              } else {
                arrivingBytes += part.length();
                body.appendBuffer(part);
              }
            })
        .endHandler(end -> read.tryComplete(body))
        .exceptionHandler(lost -> incomplete.run())
        .resume();
    return read.future()
        .andThen(
            ended -> {
              request.handler(null);
              stalled.cancel();
              arrivingBytes -= body.length();
            });
  }

  static void refuse(HttpServerResponse response, WireError error) {
    respond(response, JsonErrors.httpStatus(error.code()), JsonErrors.ofUnary(error));
  }

  private static void respond(HttpServerResponse response, int status, Buffer body) {
    if (!response.closed() && !response.ended()) {
      response
          .setStatusCode(status)
          .putHeader(HttpHeaders.CONTENT_TYPE, "application/json")
          .putHeader(HttpHeaders.CACHE_CONTROL, "no-store")
          .end(body);
    }
  }
}
