/**
 * The {@code mooring import} command, which replicates a live cluster to a new one. Start with
 * {@link io.mooring.cli.importing.ImportCommand}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.importing;

import org.jspecify.annotations.NullMarked;
