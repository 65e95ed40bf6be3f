/**
 * The {@code mooring snapshot} commands, which save, verify and restore backups. Start with {@link
 * io.mooring.cli.snapshot.SaveCommand}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.snapshot;

import org.jspecify.annotations.NullMarked;
