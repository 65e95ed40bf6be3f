package io.mooring.net.http;

import io.mooring.net.grpc.GrpcHandler;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;

/**
 * The handlers of one client loop.
 *
 * @param grpc handles gRPC requests, which use HTTP/2
 * @param http handles all other requests
 */
public record ClientHandlers(GrpcHandler grpc, Handler<HttpServerRequest> http) {}
