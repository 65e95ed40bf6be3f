/**
 * The {@code mooring cluster} and {@code mooring demo} commands, which run a whole cluster on one
 * machine for experimentation. They configure members with flags, as a user would. Start with
 * {@link io.mooring.cli.cluster.LocalCluster}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.cluster;

import org.jspecify.annotations.NullMarked;
