/**
 * The commands that list the versions of a key, and put keys back to an earlier state by ordinary
 * writes. Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.revert;

import org.jspecify.annotations.NullMarked;
