/**
 * The settings of a member: the catalogue of flags, the layers that set them (command line,
 * environment, file, default), and {@link io.mooring.config.NodeConfig}, which checks the values.
 * Runs once before the member starts, and never touches the data directory or the network.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.config;

import org.jspecify.annotations.NullMarked;
