package io.mooring.registry.web;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.machine.auth.Access;
import io.mooring.net.gateway.JsonErrors;
import io.mooring.net.grpc.CallMetadata;
import io.mooring.net.grpc.StatusMapper;
import io.mooring.net.http.BrowserGuard;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An API of JSON over HTTP on one client loop. A request passes these steps:
 *
 * <ol>
 *   <li>a page of another site is refused, whatever {@code --cors} says;
 *   <li>the route is found, and the deadline begins;
 *   <li>the access control checks that the caller has what the route needs;
 *   <li>the body of a POST is read, within a limit;
 *   <li>the handler gets the arguments. What it throws or fails with becomes the response.
 * </ol>
 *
 * <p>A subclass adds the routes, and supplies what APIs do differently: the form of arguments, and
 * the response to an unknown route. Errors look like those of the gateway unless it overrides
 * {@link #refuse}.
 */
public abstract class WebApi {

  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(15);

  /** For all bodies together that have not ended yet. */
  private static final int MAX_ARRIVING_BYTES = 8 << 20;

  private record Route(Access.Need need, Function<ApiCall, Future<@Nullable Buffer>> handler) {}

  private final Loop loop;
  private final AccessControl access;
  private final WireError otherSite;
  private final RequestBodies bodies;
  private final Map<String, Route> routes = new TreeMap<>();

  /**
   * Creates an API without routes.
   *
   * @param name as a refusal calls it, such as {@code console}
   * @param tooLarge the error for a body of more than {@code maxBodyBytes}
   */
  protected WebApi(
      String name, Loop loop, AccessControl access, int maxBodyBytes, WireError tooLarge) {
    this.loop = loop;
    this.access = access;
    this.otherSite = error(Code.PERMISSION_DENIED, "other sites may not call the " + name);
    this.bodies = new RequestBodies(maxBodyBytes, tooLarge, MAX_ARRIVING_BYTES);
  }

  /** Returns an error that etcd does not have. */
  public static WireError error(Code code, String text) {
    return new TransportError(code, "mooring: " + text);
  }

  /**
   * Adds a route.
   *
   * @param route the method and the path, such as {@code GET members}
   * @param need the least that the caller must have while authentication is on. A handler that
   *     reads keys has them checked, too
   * @param handler runs on the loop, and may throw an {@code EtcdException}. It completes there
   *     with the JSON of the response, or with null if it writes the response itself, which then
   *     has no deadline
   */
  public final void add(
      String route, Access.Need need, Function<ApiCall, Future<@Nullable Buffer>> handler) {
    Check.that(routes.put(route, new Route(need, handler)) == null, "a route with two handlers");
  }

  /** The routes as they were added, sorted. */
  protected final Set<String> routes() {
    return Collections.unmodifiableSet(routes.keySet());
  }

  /** Responds to a request that has no route. */
  protected abstract void refuseUnknown(HttpServerRequest request);

  /**
   * Reads the arguments of a request; may throw an {@code EtcdException}.
   *
   * @param body empty unless the request is a POST
   */
  protected abstract Arguments arguments(HttpServerRequest request, Buffer body);

  /**
   * Serves a request.
   *
   * @param path as the routes have it
   */
  public final void handle(RoutingContext routing, String path) {
    HttpServerRequest request = routing.request();
    routing
        .response()
        .putHeader(HttpHeaders.CACHE_CONTROL, "no-store")
        .putHeader("X-Content-Type-Options", "nosniff");
    Route route = routes.get(request.method().name() + " " + path);
    if (BrowserGuard.isFromOtherSite(routing)) {
      refuse(routing.response(), otherSite);
    } else if (route == null) {
      refuseUnknown(request);
    } else {
      request.pause(); // no body takes memory before its sender is known
      credentials(request, loop.nowNs() + TIMEOUT_NS)
          .onSuccess(credentials -> run(routing, route, credentials))
          .onFailure(
              cause -> {
                request.resume();
                refuse(routing.response(), StatusMapper.errorOf(cause, request.path()));
              });
    }
  }

  /** Returns what a request proves its user with; by default a token. */
  protected Future<Credentials> credentials(HttpServerRequest request, long deadlineNs) {
    // As in the gateway, a certificate is no user: a browser sends it for the pages of any site.
    return Future.succeededFuture(
        Credentials.of(CallMetadata.of(request::getHeader).token(), null));
  }

  private void run(RoutingContext routing, Route route, Credentials credentials) {
    HttpServerRequest request = routing.request();
    HttpServerResponse response = routing.response();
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
    access
        .local(context, () -> Access.need(route.need))
        .compose(view -> body(request))
        .onComplete(readOrRefused -> request.resume())
        .compose(
            body -> route.handler.apply(new ApiCall(context, arguments(request, body), routing)))
        .onComplete(done -> deadline.cancel())
        .onSuccess(
            json -> {
              if (json != null) {
                respond(response, 200, json);
              }
            })
        .onFailure(cause -> refuse(response, StatusMapper.errorOf(cause, request.path())));
  }

  private Future<Buffer> body(HttpServerRequest request) {
    if (!request.method().equals(HttpMethod.POST)) {
      return Future.succeededFuture(Buffer.buffer());
    }
    Promise<Void> timeout = Promise.promise();
    Loop.Timer stalled = loop.timer(TIMEOUT_NS, timeout::complete);
    return bodies.read(request, timeout.future()).andThen(ended -> stalled.cancel());
  }

  /** Responds with an error, unless the response has begun. */
  public void refuse(HttpServerResponse response, WireError error) {
    respond(response, JsonErrors.httpStatus(error.code()), JsonErrors.ofUnary(error));
  }

  /** Responds with JSON, unless the response has begun. */
  protected void respond(HttpServerResponse response, int status, Buffer json) {
    if (response.closed() || response.headWritten()) {
      return;
    }
    if (status == 401) {
      response.putHeader("WWW-Authenticate", "Bearer");
    }
    response
        .setStatusCode(status)
        .putHeader(HttpHeaders.CONTENT_TYPE, "application/json")
        .end(json);
  }
}
