/**
 * The list of the program's commands, and those that need no package of their own. Internal: not a
 * supported API.
 */
@NullMarked
package io.mooring.cli;

import org.jspecify.annotations.NullMarked;
