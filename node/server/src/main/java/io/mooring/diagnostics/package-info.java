/**
 * What a member reports to operators about its services: health probes, request counters and
 * durations, the slow request log, and Raft state. Start with {@link
 * io.mooring.diagnostics.ServiceStats} or {@link io.mooring.diagnostics.HealthProbes}.
 *
 * <p>Each class documents which threads may call it. This package never writes to the store.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.diagnostics;

import org.jspecify.annotations.NullMarked;
