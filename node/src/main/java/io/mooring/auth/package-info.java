/**
 * Login: passwords and tokens. The package {@code machine.auth} decides what a user may do.
 *
 * <p>Hashes of passwords and signatures are computed on the threads of {@link LoginPool}, never on
 * an event loop.
 */
@NullMarked
package io.mooring.auth;

import org.jspecify.annotations.NullMarked;
