/**
 * The metrics page. This package defines the names, types, labels and help texts of all metrics. It
 * uses etcd's where etcd has the metric, and the {@code mooring_} prefix for all others. Start with
 * {@link io.mooring.metrics.MetricsRegistrar}.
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
