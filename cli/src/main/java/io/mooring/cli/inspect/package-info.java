/**
 * Read-only commands that report the state of a running cluster. Start with {@link
 * io.mooring.cli.inspect.StatusCommand}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.inspect;

import org.jspecify.annotations.NullMarked;
