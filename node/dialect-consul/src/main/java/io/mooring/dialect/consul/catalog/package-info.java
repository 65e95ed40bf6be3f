/**
 * The {@code catalog} and {@code health} routes, which read and modify all nodes rather than only
 * the caller's. Start with {@code CatalogRoutes}. {@code NodeEffectsReconciler} and {@code
 * IdleNodeCollector} are background tasks that run on one member of the cluster.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.dialect.consul.catalog;

import org.jspecify.annotations.NullMarked;
