/**
 * Commands for the service registry. Start with {@link io.mooring.cli.registry.ServicesCommand}.
 * Internal: not a supported API.
 */
@NullMarked
package io.mooring.cli.registry;

import org.jspecify.annotations.NullMarked;
