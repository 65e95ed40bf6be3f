/**
 * Queries from one member to another, outside the Raft log. They serve the console and confirm
 * health check probes. See {@link io.mooring.service.inquiry.PeerQueries}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.service.inquiry;

import org.jspecify.annotations.NullMarked;
