/**
 * The client listeners: their connections, and all HTTP other than gRPC.
 *
 * <p>Start with {@code ClientVerticle}, the entry point of every request. It runs on a client event
 * loop, and passes gRPC calls to {@code net.grpc} and all other requests to {@link
 * io.mooring.net.http.HttpRouter}. Before that, {@link io.mooring.net.http.ConnectionAcceptor}
 * admits each connection. The health, version and metrics endpoints are read-only.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.http;

import org.jspecify.annotations.NullMarked;
