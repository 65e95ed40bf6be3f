/**
 * Reads the fields of JSON objects, for requests and for stored values. Any thread.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.json;

import org.jspecify.annotations.NullMarked;
