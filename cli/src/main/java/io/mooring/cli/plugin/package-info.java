/**
 * Loads storage engines from jars that are not part of the program, and refuses those that would
 * fail later. {@link io.mooring.cli.plugin.Plugins} is the place to start.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.plugin;

import org.jspecify.annotations.NullMarked;
