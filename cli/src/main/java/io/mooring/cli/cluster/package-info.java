/**
 * {@code mooring cluster} and {@code mooring demo}, which run a whole cluster on one machine for
 * trying things out. They start members as a user would, with flags. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.cluster;

import org.jspecify.annotations.NullMarked;
