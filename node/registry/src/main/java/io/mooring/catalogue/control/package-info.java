/**
 * What the catalogue needs of the member's services: the permissions of a caller, the time of
 * leases, and the writes of instances and their control keys.
 *
 * <p>It runs on event loops, and writes only through the KV service.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.catalogue.control;

import org.jspecify.annotations.NullMarked;
