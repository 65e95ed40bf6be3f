/**
 * The metrics page. This package defines the names, types, labels and help texts of all metrics. A
 * metric that etcd also has keeps etcd's name, and all others have the {@code mooring_} prefix.
 * Start with {@link io.mooring.metrics.MetricsRegistrar}.
 *
 * <p>Each component counts in its own meter. At startup, {@code member.MemberCore} or {@code
 * member.ClientApi} calls one class per area here, which registers those meters' metrics with the
 * registrar. The meters are read when the page is scraped; nothing here runs while a client call is
 * being processed.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.metrics;

import org.jspecify.annotations.NullMarked;
