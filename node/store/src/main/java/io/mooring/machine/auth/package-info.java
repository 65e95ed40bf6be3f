/**
 * Authorization: what a request accesses, and whether its user is allowed to. Start with {@link
 * io.mooring.machine.auth.Authorizer}. The values are immutable, so any thread may use them. This
 * package never authenticates users; the member that receives a request does that.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine.auth;

import org.jspecify.annotations.NullMarked;
