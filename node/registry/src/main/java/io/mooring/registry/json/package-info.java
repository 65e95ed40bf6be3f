/**
 * Typed access to the fields of JSON objects, for both requests and stored values. See {@link
 * io.mooring.registry.json.Fields}, which is not tied to any particular thread.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.json;

import org.jspecify.annotations.NullMarked;
