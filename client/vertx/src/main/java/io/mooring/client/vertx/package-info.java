/**
 * Vert.x integration: {@link io.mooring.client.vertx.MooringAddressResolver} resolves services for
 * the HTTP and gRPC clients, and {@link io.mooring.client.vertx.MooringClusterManager} is a cluster
 * manager.
 */
@NullMarked
package io.mooring.client.vertx;

import org.jspecify.annotations.NullMarked;
