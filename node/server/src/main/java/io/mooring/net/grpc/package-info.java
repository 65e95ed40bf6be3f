/**
 * The gRPC layer of the client protocol: routing, message encoding, streams with backpressure, and
 * the mapping of errors to statuses.
 *
 * <p>Start with {@link io.mooring.net.grpc.GrpcHandler}, which receives a request and starts a
 * {@link io.mooring.net.grpc.Call}. The call runs on its client event loop until its trailers are
 * sent. The JSON gateway starts the same calls with its own {@link
 * io.mooring.net.grpc.CallTransport}. This package contains no service logic, and a failure in one
 * call never affects another.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.grpc;

import org.jspecify.annotations.NullMarked;
