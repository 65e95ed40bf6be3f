/**
 * Minimal gRPC and HTTP/1.1 clients that use as little of the load generator's CPU as possible.
 * Start with {@link GrpcConnection}, which writes HTTP/2 frames directly into one buffer per
 * connection. It is confined to one event loop, where all of its methods and callbacks run.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.client;

import org.jspecify.annotations.NullMarked;
