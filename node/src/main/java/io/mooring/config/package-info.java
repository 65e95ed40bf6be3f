/**
 * The settings of a member: the catalogue of flags, the layers that set them (command line,
 * environment, file, default), and {@link io.mooring.config.NodeConfig}, which checks the values.
 * Runs once on the main thread, and never touches the data directory or the network.
 */
@NullMarked
package io.mooring.config;

import org.jspecify.annotations.NullMarked;
