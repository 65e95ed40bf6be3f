/**
 * The command that puts keys back to an earlier state, by ordinary writes. Internal: not a
 * supported API.
 */
@NullMarked
package io.mooring.cli.revert;

import org.jspecify.annotations.NullMarked;
