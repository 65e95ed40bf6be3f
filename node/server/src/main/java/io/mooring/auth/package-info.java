/**
 * Authentication: passwords and tokens. Start with {@link io.mooring.auth.Logins}, which holds both
 * for a member. Authorization is in the package {@code machine.auth}.
 *
 * <p>Password hashes and signatures are computed on {@link LoginPool} threads, never on an event
 * loop.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.auth;

import org.jspecify.annotations.NullMarked;
