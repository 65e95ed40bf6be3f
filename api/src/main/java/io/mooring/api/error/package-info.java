/**
 * Defines every error that a client can receive, with its exact text, and the exception that
 * carries it through futures. Start with {@link io.mooring.api.error.WireError}. {@link
 * io.mooring.api.error.Secrets} keeps passwords out of error messages.
 *
 * <p>All types are immutable and thread-safe. The mapping to gRPC and HTTP statuses is in {@code
 * io.mooring.net.grpc.StatusMapper}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.api.error;

import org.jspecify.annotations.NullMarked;
