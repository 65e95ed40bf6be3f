/**
 * {@code mooring snapshot}, which saves, checks and restores backups. Internal: not a supported
 * API.
 */
@NullMarked
package io.mooring.cli.snapshot;

import org.jspecify.annotations.NullMarked;
