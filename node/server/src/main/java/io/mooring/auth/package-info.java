/**
 * Authentication: passwords and tokens, which {@link io.mooring.auth.Logins} holds for a member.
 * The package {@code machine.auth} decides what a user may do.
 *
 * <p>Hashes of passwords and signatures are computed on the threads of {@link LoginPool}, never on
 * an event loop.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.auth;

import org.jspecify.annotations.NullMarked;
