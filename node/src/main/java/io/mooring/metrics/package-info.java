/**
 * The metrics page. This package owns the names, types, labels and help texts of all metrics:
 * etcd's where etcd has the metric, and names with the prefix {@code mooring_} for all others.
 *
 * <p>Each component counts in a meter of its own. One class for each area here registers the
 * metrics of those meters with {@link io.mooring.metrics.Registrar}, called by {@code
 * member.MemberCore} or {@code member.ClientApi} when the member starts. The meters are read when
 * the page is requested; nothing here runs while a client's call is processed.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.metrics;

import org.jspecify.annotations.NullMarked;
