/**
 * The JSON gateway: etcd's API over plain HTTP and WebSockets, for clients without gRPC.
 *
 * <p>{@link io.mooring.net.gateway.JsonGateway} finds the RPC of a path. The call itself is the
 * same as for gRPC ({@link io.mooring.net.grpc.Call}); this package only converts its messages
 * between JSON and protobuf.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.gateway;

import org.jspecify.annotations.NullMarked;
