/**
 * The JSON gateway: etcd's API over plain HTTP and WebSockets, for clients without gRPC.
 *
 * <p>Start with {@link io.mooring.net.gateway.JsonGateway}, which maps a path to its RPC. The call
 * itself is the same {@link io.mooring.net.grpc.Call} as for gRPC; this package only converts its
 * messages between JSON and protobuf.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.gateway;

import org.jspecify.annotations.NullMarked;
