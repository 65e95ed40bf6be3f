/**
 * The gRPC side of the client protocol: routes, message encoding, streams with back-pressure, and
 * the mapping of errors to statuses.
 *
 * <p>{@link io.mooring.net.grpc.GrpcHandler} receives a request and starts a {@link
 * io.mooring.net.grpc.Call}, which runs on its client loop until its trailers are sent. The JSON
 * gateway starts the same calls with a {@link io.mooring.net.grpc.CallTransport} of its own. This
 * package contains no logic of any service, and a failure in one call never affects another.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.grpc;

import org.jspecify.annotations.NullMarked;
