/**
 * One class for each of etcd's services: it validates a request, checks permissions, and sends the
 * request to consensus ({@link io.mooring.service.Proposer}), to a reader or to the leader.
 *
 * <p>Each client loop has its own instances, which {@link io.mooring.service.ServiceFactory} wires,
 * and runs them. This package never reads the engine and never sees HTTP or gRPC.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.service;

import org.jspecify.annotations.NullMarked;
