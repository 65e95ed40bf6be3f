/**
 * The client listeners, and what they serve over HTTP/1.1: health, version and metrics.
 *
 * <p>{@link io.mooring.net.http.ClientVerticle} is the entry point of every client request and runs
 * on a client loop. The HTTP/1.1 pages only read; gRPC requests go on to {@code io.mooring.grpc}.
 */
@NullMarked
package io.mooring.net.http;

import org.jspecify.annotations.NullMarked;
