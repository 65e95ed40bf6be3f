/**
 * Commands that list a key's versions, and revert keys to an earlier state using ordinary writes.
 * Start with {@link io.mooring.cli.revert.RevertCommand}. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.revert;

import org.jspecify.annotations.NullMarked;
