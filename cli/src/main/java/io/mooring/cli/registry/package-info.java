/** The commands for the service registry. Internal: not a supported API. */
@NullMarked
package io.mooring.cli.registry;

import org.jspecify.annotations.NullMarked;
