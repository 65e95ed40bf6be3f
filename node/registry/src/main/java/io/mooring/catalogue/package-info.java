/**
 * The service catalog: an in-memory index of the services and instances that applications have
 * registered in the store, decoded from each framework's layout into one model.
 *
 * <p>Start with {@link io.mooring.catalogue.Catalogue}. A single thread follows the registry keys
 * and publishes immutable {@link io.mooring.catalogue.CatalogueView}s, which any thread can read
 * without locking. The catalog only reads the store, and never checks permissions.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.catalogue;

import org.jspecify.annotations.NullMarked;
