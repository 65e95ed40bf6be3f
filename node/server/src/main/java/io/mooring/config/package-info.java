/**
 * Member configuration: the flag catalog, and the layers that set flags (command line, environment,
 * file, preset, default). Start with {@link io.mooring.config.NodeConfig}, which validates the
 * values. This code runs once before the member starts, and never touches the data directory or the
 * network.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.config;

import org.jspecify.annotations.NullMarked;
