/**
 * The catalogue: the services and instances that programs have registered in the store, decoded
 * from the layouts of their frameworks into one model.
 *
 * <p>One thread follows the keys and publishes immutable {@link
 * io.mooring.catalogue.CatalogueView}s, which any thread reads without a lock. The catalogue only
 * reads the store, and never checks permissions.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.catalogue;

import org.jspecify.annotations.NullMarked;
