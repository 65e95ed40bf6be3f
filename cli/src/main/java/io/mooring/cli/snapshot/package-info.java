/** {@code mooring snapshot}, which saves, checks and restores backups. Internal. */
@NullMarked
package io.mooring.cli.snapshot;

import org.jspecify.annotations.NullMarked;
