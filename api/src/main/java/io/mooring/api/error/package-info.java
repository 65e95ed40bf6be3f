/**
 * All errors that a client can receive, with their exact texts, and the exception that carries them
 * through futures. {@link io.mooring.api.error.Secrets} keeps passwords out of the texts.
 *
 * <p>All types are immutable and safe on any thread. This package does not map errors to gRPC or
 * HTTP statuses; {@code io.mooring.net.grpc.StatusMapper} does.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.api.error;

import org.jspecify.annotations.NullMarked;
