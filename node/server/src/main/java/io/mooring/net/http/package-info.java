/**
 * The client listeners: their connections, and the HTTP that is not gRPC.
 *
 * <p>{@link io.mooring.net.http.ConnectionAcceptor} admits a connection. {@code ClientVerticle} is
 * the entry point of every request on it, and runs on a client loop: gRPC calls go on to {@code
 * net.grpc}, all other requests to the {@link io.mooring.net.http.HttpRouter}. The pages for
 * health, version and metrics only read.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.http;

import org.jspecify.annotations.NullMarked;
