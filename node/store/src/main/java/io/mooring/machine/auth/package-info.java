/**
 * Authorization: what a request accesses, and whether its user may do so. Immutable values, which
 * any thread may use. It never authenticates users; the member that receives a request does that.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine.auth;

import org.jspecify.annotations.NullMarked;
