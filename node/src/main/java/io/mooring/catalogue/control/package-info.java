/**
 * What the catalogue needs of the member's services: the permissions of a caller, the time of
 * leases, and the writes that drain an instance or change its weight.
 *
 * <p>It runs on client loops, and writes only through the KV service.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.catalogue.control;

import org.jspecify.annotations.NullMarked;
