/**
 * The {@code mooring bench} command, which starts servers, runs workloads against them in turn and
 * writes a report. It sends requests only through the servers' network APIs, so Mooring and etcd
 * are measured the same way. Start with {@link Benchmark}, then {@link Runner} and {@link
 * Workload}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench;

import org.jspecify.annotations.NullMarked;
