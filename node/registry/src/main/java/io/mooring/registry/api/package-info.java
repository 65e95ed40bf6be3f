/**
 * The JSON API of the catalogue of services, below {@code /catalogue/v1/}. Its routes and their
 * JSON are a promise, see docs/reference/catalogue.md.
 *
 * <p>Requests are handled on their client loop. Lists are made on a reader thread, since a filter
 * looks at every instance.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.api;

import org.jspecify.annotations.NullMarked;
