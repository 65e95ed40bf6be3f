/**
 * Commands for users, roles and permissions. Start with {@link io.mooring.cli.auth.AuthCommand}.
 * Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.auth;

import org.jspecify.annotations.NullMarked;
