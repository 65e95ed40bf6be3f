/** The commands for users, roles and permissions. Internal: not a supported API. */
@NullMarked
package io.mooring.cli.auth;

import org.jspecify.annotations.NullMarked;
