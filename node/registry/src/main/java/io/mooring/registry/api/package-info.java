/**
 * The service catalog's JSON API, under {@code /catalogue/v1/}. Its routes and their JSON are a
 * stable interface; see docs/reference/catalogue.md. Start with {@link
 * io.mooring.registry.api.CatalogueRoutes}.
 *
 * <p>Requests are handled on their client event loop. Lists are built on a reader thread, because a
 * filter examines every instance.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.api;

import org.jspecify.annotations.NullMarked;
