/** Mooring in Vert.x: an address resolver for its HTTP and gRPC clients, and a cluster manager. */
@NullMarked
package io.mooring.client.vertx;

import org.jspecify.annotations.NullMarked;
