/**
 * The command registry, and the commands that need no package of their own. Start with {@link
 * io.mooring.cli.Commands}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli;

import org.jspecify.annotations.NullMarked;
