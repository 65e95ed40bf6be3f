/** The commands for keys, leases, locks and elections. Internal: not a supported API. */
@NullMarked
package io.mooring.cli.keys;

import org.jspecify.annotations.NullMarked;
