package io.mooring.net.http;

import io.mooring.net.grpc.GrpcHandler;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;
import java.util.Map;

/**
 * The handlers of one client loop.
 *
 * @param grpc handles gRPC requests, which use HTTP/2
 * @param http handles all other requests
 * @param dialects what the listeners for other protocols serve instead, by their names
 * @param drain ends the requests of those that wait, when the member stops
 */
public record ClientHandlers(
    GrpcHandler grpc,
    Handler<HttpServerRequest> http,
    Map<String, Handler<HttpServerRequest>> dialects,
    Runnable drain) {}
