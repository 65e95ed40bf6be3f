/**
 * One class for each of etcd's services. A service validates a request, checks permissions, and
 * passes the request to consensus ({@link io.mooring.service.Proposer}), a reader or the leader.
 * Start with {@link io.mooring.service.KvService}.
 *
 * <p>Each client event loop runs its own instances, which {@link io.mooring.service.ServiceFactory}
 * wires together. This package never reads the engine directly, and knows nothing of HTTP or gRPC.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.service;

import org.jspecify.annotations.NullMarked;
