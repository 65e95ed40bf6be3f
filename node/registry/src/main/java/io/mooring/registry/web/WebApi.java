package io.mooring.registry.web;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;

/**
 * An HTTP API: its routes, and the few hooks through which it customizes the {@link HttpPipeline}.
 * One instance per client event loop, and confined to it.
 */
public interface WebApi {

  /** Returns the routes. The pipeline calls this once. */
  RouteTable routes();

  /** Extracts the credentials from a request. May throw an {@code EtcdException}. */
  PresentedCredentials credentialsOf(HttpServerRequest request);

  /**
   * Returns the request timeout, which does not apply once a request is {@link Exchange#park
   * parked}.
   */
  long timeoutNs();

  /**
   * Returns the response for an error, whether the handler failed or the request was rejected
   * before reaching it.
   */
  HttpReply errorReply(WireError error);

  /**
   * Returns the response to a request that matches no route.
   *
   * @param allowedMethods the methods that have a route for the request's path, in the order in
   *     which the routes were added
   */
  HttpReply unknownRoute(Exchange exchange, List<String> allowedMethods);

  /** Maps a raw request path to the path that is looked up in the route table. */
  default String routedPath(String rawPath) {
    return rawPath;
  }

  /** Returns the error for a body that exceeds its route's size limit. */
  default WireError bodyTooLargeError(int maxBytes) {
    return new TransportError(Code.OUT_OF_RANGE, "the request body exceeds " + maxBytes + " bytes");
  }
}
