/**
 * Connects the catalog to the member's services: it checks callers' permissions, looks up remaining
 * lease times, and writes instances and their overrides.
 *
 * <p>Start with {@link io.mooring.catalogue.control.InstanceRegistrar}, which all instance writes
 * go through. The package runs on event loops, and writes only through the KV service.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.catalogue.control;

import org.jspecify.annotations.NullMarked;
