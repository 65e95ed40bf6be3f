package io.mooring.registry.web;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;

/**
 * An API over HTTP: its routes, and the little in which the {@link HttpPipeline} differs for it.
 * One for each client loop, and confined to it.
 */
public interface WebApi {

  /** Returns its routes. The pipeline asks once. */
  RouteTable routes();

  /** Finds the login in a request. It may throw an {@code EtcdException}. */
  Login login(HttpServerRequest request);

  /** Returns the time after which a request is refused, unless it {@link Exchange#hold holds}. */
  long timeoutNs();

  /** Returns the reply for what a route has failed with, or for a refusal before the route. */
  HttpReply refusal(WireError error);

  /**
   * Returns the reply to a request that has no route.
   *
   * @param allowedMethods those that have a route for its path, in the order of their routes
   */
  HttpReply unknownRoute(Exchange exchange, List<String> allowedMethods);

  /** Returns the path that is looked up in the routes, for a path as it was sent. */
  default String routedPath(String rawPath) {
    return rawPath;
  }

  /** Returns the error for a body beyond the limit of its route. */
  default WireError tooLarge(int maxBytes) {
    return new TransportError(Code.OUT_OF_RANGE, "the request body exceeds " + maxBytes + " bytes");
  }
}
