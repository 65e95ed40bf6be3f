package io.mooring.net.http;

import io.mooring.net.grpc.GrpcHandler;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;
import java.util.Map;

/**
 * The request handlers of one client event loop.
 *
 * @param grpc handles gRPC requests, which use HTTP/2
 * @param http handles all other requests
 * @param dialects the handlers that replace {@code http} on the compatibility APIs' listeners, by
 *     API name
 * @param drain ends waiting requests at shutdown
 */
public record ClientHandlers(
    GrpcHandler grpc,
    Handler<HttpServerRequest> http,
    Map<String, Handler<HttpServerRequest>> dialects,
    Runnable drain) {}
