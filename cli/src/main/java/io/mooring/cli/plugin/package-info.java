/**
 * Loads storage engines from external jars, and rejects those that would fail later. Start with
 * {@link io.mooring.cli.plugin.Plugins}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.plugin;

import org.jspecify.annotations.NullMarked;
