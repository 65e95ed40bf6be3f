/**
 * The cluster manager's implementation. Start with {@link
 * io.mooring.client.vertx.internal.NodeKeyWriter}, which writes this node's keys, and {@link
 * io.mooring.client.vertx.internal.ClusterView}, which watches those of all nodes.
 *
 * <p>Internal: not a supported API, and may change in any release.
 */
@NullMarked
package io.mooring.client.vertx.internal;

import org.jspecify.annotations.NullMarked;
