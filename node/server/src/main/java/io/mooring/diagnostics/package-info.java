/**
 * What a member tells an operator about its services: health checks, counters and durations of
 * requests, the log of slow requests, and the state of Raft.
 *
 * <p>Each class states which threads may call it. This package never writes to the store.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.diagnostics;

import org.jspecify.annotations.NullMarked;
